// ListPieces: the elements of a list that several sites change at the same time, including those
// that are removed. It counts through them as any author saw them.
//
// Vocabulary   A *piece* is a run of elements that the same writes have added and removed. The
//              *viewer* is the author of the current write. The *open* piece holds the elements
//              that are at rest, until a write reveals their number. A *lapse* is a removal by an
//              expiry, which a revival can undo (expiry.h).
// How it works The pieces are the leaves of a tree. Each node knows the first and the last write of
//              each writer below it, so it can answer at once for a viewer that had seen all of
//              them or none. For other viewers it caches the count that it computed last.
// Cost         An operation takes logarithmic time for each piece that it changes. A viewer that
//              has seen more than before also pays for the pieces that this makes visible.
// Threads      None.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include "protocols/active/journal/progress.h"

namespace banyan::active {

class ListPieces {
 public:
  enum class End : std::uint8_t { none, head, tail };
  struct Lapse {
    Dot expiry;
    Dot revival{};  // the time is 0 if there is none; each further revival has its own Lapse
  };
  struct Piece {
    Dot added{};  // the time is 0 if the addition is at rest
    std::size_t count = 0;
    End pushed = End::none;  // set only in the first piece of a push
    bool is_open = false;
    bool is_shown = true;  // the keyspace has these elements
    std::vector<Dot> removed{};
    Dot replaced{};               // the LSET that has replaced the element
    std::vector<Bytes> values{};  // the values that the keyspace lacks
    std::vector<Lapse> lapses{};

    bool is_in(const Seen& view) const { return is_kept_in(view) && !has_lapsed_in(view); }
    bool is_kept_in(const Seen& view) const;  // disregards the lapses
    // Disregards the lapse that `but` has caused.
    bool has_lapsed_in(const Seen& view, const Dot& but = {}) const;
    bool is_present() const;  // for a viewer that has seen all writes
  };
  using Visit = std::function<void(Piece&)>;
  using Read = std::function<void(const Piece&)>;
  using Garbage = std::vector<std::shared_ptr<void>>;

  explicit ListPieces(std::vector<Piece> pieces);

  std::size_t size() const { return root_.totals.pieces; }
  std::size_t shown_length() const { return root_.totals.shown; }
  bool has_new_elements() const { return root_.totals.has_new; }
  bool has_lapses() const { return root_.totals.has_lapse; }
  void for_each(const Read& read) const { for_each(root_, read); }

  // ---- Operations of the current write.
  void begin_write(const Dot& dot, const Seen& had);
  const Seen& viewer() const { return viewer_; }
  std::size_t length() { return visible(root_); }
  // A push goes to its end of the list, where pushes are ordered by time. Any other piece goes
  // after the first `index` elements, and after later pieces that were inserted at that place.
  void insert(Piece piece, std::size_t index);
  // Visits the pieces that hold `count` elements from `index` on. A piece that holds other elements
  // too is split first.
  void change(std::size_t index, std::size_t count, const Visit& visit);
  // These also visit pieces that the viewer had not seen.
  void change_open(const Visit& visit);
  void change_lapsed(const Visit& visit);
  void change_added(const Dot& after, const Dot& last, const Visit& visit);

  // ---- Operations between writes.
  // Gives the open piece this many elements, if `is_meant` returns true for it.
  void close(std::size_t count, const std::function<bool(const Piece&)>& is_meant);
  // Goes through the list in order. It visits the pieces in which the keyspace differs, and some of
  // their neighbours. For all others, it calls `pass` with the number of elements that the keyspace
  // has.
  void show(const Visit& visit, const std::function<void(std::size_t)>& pass);
  void hide();  // the keyspace has none of the elements
  // Joins the pieces whose writes are all in `seen`. If it has taken large parts out of the tree,
  // it adds them to `garbage`.
  void rest(const Seen& seen, Garbage& garbage) { rest(root_, seen, garbage); }

 private:
  // The first and the last of some writes, for each of their writers.
  class Bounds {
   public:
    void add(const Dot& dot) { add({dot, dot}); }
    void add(const Bounds& other) {
      for (const Span& span : other.spans_) add(span);
    }
    bool are_all_in(const Seen& seen) const;
    bool is_none_in(const Seen& seen) const;

   private:
    struct Span {
      Dot first, last;
    };
    void add(const Span& span);
    std::vector<Span> spans_;
  };
  // The number of elements that any viewer finds who had seen all of `seen` and none of `unseen`.
  struct View {
    Writer found_by = 0;
    Bounds seen{}, unseen{};
    std::size_t count = 0;
  };
  struct Totals {
    std::size_t pieces = 0;
    // The elements that no write has removed, and the elements that the keyspace has.
    std::size_t present = 0, shown = 0;
    Dot earliest{.time = UINT64_MAX}, latest{}, latest_at_tail{};  // of the additions
    bool has_new = false, has_open = false, has_values = false, has_lapse = false;
    bool differs = false;  // some piece differs from the keyspace

    static Totals of(const Piece& piece);
    void add(const Totals& other);
  };
  // A leaf has pieces, and any other node has children. Leaves may lie at different depths.
  struct Node {
    std::vector<Piece> pieces{};
    std::vector<Node> children{};
    Totals totals{};
    Bounds writes{};
    std::vector<View> views{};     // empty in a leaf
    std::uint64_t counted_in = 0;  // the period in which `visible` is valid
    std::size_t visible = 0;

    bool is_leaf() const { return children.empty(); }
    void sum_up();
    void rebuild();  // also recomputes `writes`
    Node split_off();
    void adopt(Node child);
  };

  std::size_t visible(Node& node);
  std::size_t count_visible(Node& node);
  const View& view_of(Node& node);
  void add_view(Node& node, View& view);
  template <class Enter, class VisitLeaf>
  void walk(std::span<const Dot> writes, const Enter& enter, const VisitLeaf& visit_leaf);
  template <class Enter, class VisitLeaf>
  void walk(Node& node, bool is_last, std::span<const Dot> writes, const Enter& enter,
            const VisitLeaf& visit_leaf);
  template <class Wants>
  void visit_leaves(std::span<const Dot> writes, const Wants& wants, const Visit& visit);
  static void for_each(const Node& node, const Read& read);
  static void rest(Node& node, const Seen& seen, Garbage& garbage);

  Node root_;
  Dot write_;
  Seen had_, viewer_;  // viewer_ also includes all writes of the viewer's own writer
  // A period ends when the viewer changes, and after a number of writes.
  std::uint64_t period_ = 1;
  unsigned writes_in_period_ = 0;
};

}  // namespace banyan::active
