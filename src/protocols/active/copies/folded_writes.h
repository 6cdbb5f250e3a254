// FoldedWrites: the writes to one key that a site will replay (replay.h), reduced to as few as have
// the same effect.
//
// The rule     A write is dropped if a later one undoes it: the removal of the key, a put or
//              removal of the same cell, a longer lifetime, the trim of a stream, or the pop of the
//              same element. Increments of a cell are added up, and pushes and new cells are
//              joined. A write that stands for several cannot be divided, which a Fold records.
// Cost         Constant for each write, on average. Writes remain for each cell or element that
//              has changed, and for each write that none of the rules covers.
// Threads      None.
#pragma once

#include <list>
#include <unordered_map>

#include "protocols/active/copies/replayed_key.h"

namespace banyan::active {

class FoldedWrites {
 public:
  using Step = ReplayedKey::Step;

  // `has_rivals` means that the other site has changed the key too, so each put must keep its time.
  explicit FoldedWrites(bool has_rivals) : has_rivals_(has_rivals), joins_puts_(!has_rivals) {}

  // Writes must come in the order of the journal. Unless `may_fold` is set, the write is kept as it
  // is until the key is removed. Returns false if the write belongs between two that were combined
  // before it arrived, which makes this object unusable.
  bool add(const Step& step, const Write& write, const Edit& edit, bool may_fold);
  void add(const Fold& fold);  // of an earlier replay
  void on_emptied(const Dot& dot);
  // The steps that `key` gets hold views of this object.
  void pass_to(Bytes name, ReplayedKey& key);

 private:
  enum class Role : std::uint8_t { other, expiry, removal, sum, field_deadline };
  struct Kept {
    Step step;
    std::string command;
    Role role = Role::other;
    // The number of cells or elements for which the write is still needed.
    std::size_t uses = 0;
    long double sum = 0;
    bool is_stale = false;  // `command` does not show the sum yet
    // If writes can be joined with this one, the arguments of all; nullopt for a popped element.
    std::vector<std::optional<std::string>> arguments{};
  };
  using Place = std::list<Kept>::iterator;
  struct Cell {
    std::vector<Place> writes;
    Dot barrier;   // no increment is moved across this write
    Dot combined;  // the last write that was combined with another
    Change change = Change::other;
  };
  struct Element {
    Place push;
    std::size_t argument;
  };
  // The kept writes that later ones may still change.
  struct Open {
    std::unordered_map<std::string, Cell> cells;
    std::optional<Change> string_change;
    std::optional<Place> joined, trim;
    std::uint64_t joined_name = 0;
    std::size_t joined_bytes = 0;
    Writer pusher = 0;
    std::int64_t pushes = 0;
    // The elements that the kept writes have pushed, by their hashes and their order in the list.
    std::map<std::pair<std::uint64_t, std::int64_t>, Element> elements;
    std::map<values::StreamId, Place> entries;
    values::StreamId trimmed_below;
  };

  Place keep(const Step& step, Role role = Role::other);
  void keep_closed(const Step& step, Role role = Role::other);
  void drop(Place place);
  void release(Place place);
  void combine(const Step& first, const Step& last);
  Open& open();

  bool remove_key(const Step& step, Role role);
  void set_deadline(const Step& step, UnixMs deadline);
  bool change_string(const Step& step, const Write& write, const Edit& edit);
  bool change_cells(const Step& step, const Edit& edit);
  bool join_put(const Step& step, const Write& write, const Edit& edit);
  void supersede(Cell& cell, const Dot& dot, bool is_removal);
  void add_sum(const Step& step, const Edit& edit);
  Cell& cell_of(Type type, Bytes name);
  Place join(const Step& step, const Write& write, std::size_t uses);
  void change_list(const Step& step, const Write& write);
  void pop(const Step& step, const Write& write);
  void change_stream(const Step& step, const Edit& edit);

  std::list<Kept> kept_;
  std::unique_ptr<Open> open_;
  std::vector<std::pair<Place, UnixMs>> deadlines_;  // each is earlier than the one before it
  std::vector<Fold> folds_;
  // The last removal of the key, the last write that left it empty, the last one that is not open,
  // and the last one that was combined with another.
  Dot removed_, emptied_, closed_, combined_;
  Writer writer_ = 0;  // of the last write
  bool has_rivals_, joins_puts_, is_folded_ = false, has_groups_ = false;
};

}  // namespace banyan::active
