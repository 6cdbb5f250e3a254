// ListHistory: the order of a list's elements while sites change it at the same time.
//
// How it works Elements have no names. A write says which places it changed in the list as its
//              author saw it. The history knows which write added, and which removed, each element
//              (list_pieces.h), so it can count through the list as any author saw it. Pushes stand
//              in the order of their times; an inserted element stands behind the one before it,
//              and behind later ones that were inserted there.
// Cost         A write takes logarithmic time for each piece that it changes. show() also writes
//              the elements again that lie between a change and the nearer end of the list.
// Threads      None.
// Failure      Places that the list does not have are passed over.
#pragma once

#include "protocols/active/data.h"
#include "protocols/active/journal/journal.h"
#include "protocols/active/list_pieces.h"

namespace banyan::active {

class ListHistory {
 public:
  ListHistory() = default;
  ListHistory(const ListHistory&) = delete;

  // False: it has taken this write before. Otherwise the write that comes next is that one.
  // `is_shown`: the list in the keyspace has had it already.
  bool begin(const Author& by, bool is_shown);
  // `beaten_by`: writes that remove at once what it adds. Returns how many of the elements that it
  // removes another site had removed, too.
  std::size_t take(const Write& write, const Author& by, std::span<const Dot> beaten_by);
  void remove_seen(const Author& by);
  void remove_if(const Author& by, const std::function<bool(const Dot& added)>& is_removed);

  bool has_new_elements() const { return pieces_.has_new_elements(); }
  const Seen& taken() const { return taken_; }
  std::size_t memory_bytes() const { return pieces_.size() * (sizeof(Piece) + 88); }
  // Makes the list in the keyspace, or its absence, what the history says.
  void show(unsigned database, Bytes key, Block& out);
  void hide() { pieces_.hide(); }  // the key has another type

  // All writes that will still come have seen these. False: nothing is left that is not at rest.
  bool rest(const Seen& seen, std::vector<std::shared_ptr<void>>& garbage);
  void pack(Packer& out) const;
  void unpack(Unpacker& in);

 private:
  using End = ListPieces::End;
  using Piece = ListPieces::Piece;

  void add(Piece piece, std::size_t index, std::span<const Dot> beaten_by);
  std::size_t remove(std::size_t index, std::size_t count, const Dot& dot);
  void remove(Piece& piece, const Dot& dot) const;

  ListPieces pieces_{{Piece{.is_open = true}}};
  Seen taken_;
  bool is_shown_ = true;  // the present write
};

}  // namespace banyan::active
