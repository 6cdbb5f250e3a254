// ListHistory: the order of a list's elements while sites change it at the same time.
//
// How it works Elements have no names. A write states which indexes it changed in the list as its
//              author saw it. The history knows which write added each element and which removed it
//              (list_pieces.h), so it can count through the list as any author saw it. Pushes are
//              ordered by their times. An inserted element comes after its predecessor, and after
//              later elements that were inserted at the same place.
// Cost         A write takes logarithmic time for each piece that it changes. show() also rewrites
//              the elements between a change and the nearer end of the list.
// Threads      None.
// Failure      Indexes that are outside the list are ignored.
#pragma once

#include "protocols/active/data.h"
#include "protocols/active/journal/journal.h"
#include "protocols/active/list_pieces.h"

namespace banyan::active {

class ListHistory {
 public:
  ListHistory() = default;
  ListHistory(const ListHistory&) = delete;

  // Begins a write, to which the following calls refer. Returns false if the history has already
  // taken it. `is_shown` means that it has already been applied to the list in the keyspace.
  bool begin(const Author& by, bool is_shown);
  // `beaten_by` holds the writes that immediately remove what this write adds. Returns how many of
  // the elements that this write removes were also removed by another site.
  std::size_t take(const Write& write, const Author& by, std::span<const Dot> beaten_by);
  // Removes the list as the author saw it. For an expiry, that is a lapse.
  void remove_seen(const Author& by, bool is_expiry);
  // Removes for good what the author did not see only because it had expired.
  void remove_lapsed(const Author& by);
  // Undoes an expiry. `elements` are the list as the author of the revival saw it, and
  // `replacements` has the values of the LSETs that it may not have seen.
  void revive(const Author& by, const Dot& expiry, std::span<const Bytes> elements,
              const std::map<Dot, Bytes>& replacements);
  // Removes the additions between these dots that the author had not seen.
  void remove_unseen(const Author& by, const Dot& after = {}, const Dot& last = {UINT64_MAX});

  bool has_new_elements() const { return pieces_.has_new_elements(); }
  bool has_lapses() const { return pieces_.has_lapses(); }
  const Seen& taken() const { return taken_; }
  std::size_t memory_bytes() const { return pieces_.size() * (sizeof(Piece) + 88); }
  // Updates, creates or deletes the list in the keyspace so that it matches the history.
  void show(unsigned database, Bytes key, Block& out);
  void hide() { pieces_.hide(); }  // for a key that now has another type

  // Puts the writes in `seen` to rest, which requires that all future writes have seen them.
  // Returns false if the whole history is then at rest.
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
  bool is_shown_ = true;  // refers to the current write
};

}  // namespace banyan::active
