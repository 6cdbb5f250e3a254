// ListHistory: the order of a list's elements while sites change it at the same time.
//
// How it works Elements have no names. A write says which places it changed in the list as its
//              author saw it. The history knows which write added, and which removed, each *piece*,
//              a run of elements; so it can count through the list as any author saw it. What is at
//              rest is one piece. Pushes stand in the order of their times; an inserted element
//              stands behind the one before it, and behind later ones that were inserted there.
// Cost         A write at an end is O(1) after one of the same author. Otherwise it is O(pieces),
//              as show() is. So pieces that the recent authors have all seen are *folded* into one,
//              until an author comes that has not.
// Threads      None.
// Failure      Places that the list does not have are passed over.
#pragma once

#include <deque>
#include <list>

#include "protocols/active/data.h"
#include "protocols/active/journal.h"

namespace banyan::active {

class ListHistory {
 public:
  ListHistory() { pieces_.push_back({.is_open = true}); }
  ListHistory(const ListHistory&) = delete;

  // False: it has taken this write before. Otherwise the write that comes next is that one.
  // `is_shown`: the list in the keyspace has had it already.
  bool begin(const Author& by, bool is_shown);
  // `beaten_by`: writes that remove at once what it adds. Returns how many of the elements that it
  // removes another site had removed, too.
  std::size_t take(const Write& write, const Author& by, std::span<const Dot> beaten_by);
  void remove_seen(const Author& by);
  void remove_if(const Author& by, const std::function<bool(const Dot& added)>& is_removed);

  bool has_new_elements() const;
  const Seen& taken() const { return taken_; }
  std::size_t memory_bytes() const { return piece_count_ * (sizeof(Piece) + 48); }
  // Makes the list in the keyspace, or its absence, what the history says.
  void show(unsigned database, Bytes key, Block& out);
  void hide();  // the key has another type

  // All writes that will still come have seen these. False: nothing is left that is not at rest.
  bool rest(const Seen& seen);
  void pack(Packer& out) const;
  void unpack(Unpacker& in);

 private:
  enum class End : std::uint8_t { none, head, tail };
  struct Piece {
    Dot added{};  // time 0: at rest
    std::size_t count = 0;
    End pushed = End::none;  // for the first piece of a push
    bool is_open = false;    // at rest, and no write has told its count yet
    std::vector<Dot> removed{};
    Dot replaced{};               // by LSET
    bool is_shown = true;         // the keyspace has it
    std::vector<Bytes> values{};  // that the keyspace lacks
    // All of them are gone, and its count is 0; or none is, and they share what happens to it.
    std::unique_ptr<std::list<Piece>> folded{};

    bool is_in(const Seen& view) const;
    Piece split_off(std::size_t kept);
  };
  using Place = std::list<Piece>::iterator;

  void make_view(std::optional<std::size_t> length);
  std::size_t split_view(std::size_t index);
  void add(Piece piece, std::size_t index, std::span<const Dot> beaten_by);
  Place place_at_head(const Dot& dot);
  Place place_at_tail(const Dot& dot);
  std::size_t remove(std::size_t index, std::size_t count, const Dot& dot);
  void remove(Piece& piece, const Dot& dot) const;
  void close(std::size_t length);
  void change_viewer(const Seen& viewer);
  void fold(const Seen& seen);
  void unfold();
  void move_out(Place piece, std::list<Piece>& to, Place before);
  void forget_places();

  std::list<Piece> pieces_;
  std::size_t piece_count_ = 1;  // with the folded ones
  Seen taken_;
  Seen folded_, recent_;    // what all authors have seen since the last fold
  unsigned viewers_ = 0;    // since then
  bool is_shown_ = true;    // the present write
  bool is_hidden_ = false;  // all pieces are
  // The pieces that the last author saw, how many elements these have, and what it had of taken_.
  std::deque<Place> view_;
  std::size_t view_length_ = 0;
  Seen viewer_;
  bool has_view_ = false;
  std::optional<Place> last_head_, last_tail_;  // the pushes taken last
};

}  // namespace banyan::active
