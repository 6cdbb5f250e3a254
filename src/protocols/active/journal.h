// Journal: the sections that are not at rest, own ones and others, in the order in which this site
// got them; and an index that finds the writes to a key in them.
//
// Vocabulary   Sections have *numbers*, which go on when the front is trimmed. A *ref* numbers a
//              write in the index, once for each of its keys.
// Cost         The index is made when it is first asked, so writes that no other site is concurrent
//              with never enter it. It takes 24 bytes a write, and 8 to 21 a key.
// Threads      None.
#pragma once

#include <algorithm>
#include <array>
#include <deque>
#include <map>

#include "base/hash.h"
#include "data/store/transfer_memory.h"
#include "protocols/active/section.h"

namespace banyan::active {

// A write as the merge meets it.
struct Author {
  const Section* section;
  const Seen* had;  // in the slot of the key
  Dot dot;

  // Of writes before this one in the journal.
  bool has_seen(const Dot& other) const { return other.writer == dot.writer || had->has(other); }
  bool has_seen(const Seen& all) const {
    return std::ranges::all_of(all.dots(), [&](const Dot& each) { return has_seen(each); });
  }
};

class Journal;

// The sections that a journal had at one moment. They stay in the journal, and are copied here only
// if it is about to lose them.
class JournalCut {
 public:
  JournalCut(const Journal& journal, std::shared_ptr<store::TransferMemory> memory);

  std::size_t size() const { return size_; }
  const Section& at(std::size_t index) const;

 private:
  friend class Journal;
  void keep_before(std::uint64_t number);

  const Journal& journal_;  // not used any more when all sections are kept
  const std::uint64_t first_;
  const std::size_t size_;
  std::deque<Section> kept_;
  store::Charge charge_;
};

class Journal {
 public:
  using Number = std::uint64_t;
  using Ref = std::uint64_t;  // 0: none

  explicit Journal(const HashSecret& secret) : secret_(secret) {}
  ~Journal() { give_to_cuts(end()); }
  Journal(const Journal&) = delete;

  Number first() const { return first_; }
  Number end() const { return first_ + sections_.size(); }
  bool empty() const { return sections_.empty(); }
  const Section& at(Number number) const { return sections_[number - first_]; }
  const std::deque<Section>& sections() const { return sections_; }
  std::size_t section_bytes() const { return bytes_; }
  std::size_t index_bytes() const { return chunks_.size() * sizeof(Chunk) + bucket_bytes_; }
  // Both, with what the allocator adds.
  std::size_t memory_bytes() const { return heap_bytes_ + index_bytes() * 9 / 8; }

  const Section& append(Section section);
  // The last section ends with this write.
  void cut_last(const Write& write);
  void drop_last();  // the index must not have it
  void trim_front();
  // Sections say nothing more of these slots. All refs and views end.
  void forget(const Slots& slots);

  // `memory` is charged for the sections that only the cut still needs.
  std::shared_ptr<const JournalCut> cut(std::shared_ptr<store::TransferMemory> memory);

  // From where on the journal matters to its last section. What comes before counts as if at rest.
  struct Window {
    Number unseen;   // its author had seen all sections before this one
    Number context;  // the first that is concurrent with an unseen one, or with one of those
  };
  // `has`: all writes before that section.
  Window window(const Progress& has) const;
  // The last section that has one of these dots in that slot, or one before it.
  Number last_with(const Seen& dots, Slot slot) const;

  // Indexes sections up to `end`, until about `bytes` of them are done; true if all are.
  bool index(Number end, std::size_t bytes = SIZE_MAX);
  // How much older than the last section the first one is that the index lacks.
  Time unindexed_time() const {
    const Number next = std::max(indexed_, first_);
    return next < end() ? sections_.back().time - std::min(at(next).time, sections_.back().time)
                        : 0;
  }
  // The caller indexes the last section itself, in order: all before it must be done.
  void take_over_last() { indexed_ = end(); }
  Ref add(const Write& write, Bytes key) { return add(end() - 1, write, key); }
  void mark_has_seen_all(Ref ref) { place(ref).has_seen_all = 1; }
  Ref add_flush(const Write& write) { return add_flush(end() - 1, write); }

  // What add() reads for these keys, and if so wanted their last writes. True if one has many.
  bool prefetch(const SomeKeys& keys, bool with_writes) const;
  Ref last_of(unsigned database, Bytes key) const;
  bool has_writes(unsigned database, Bytes key) const {
    return last_of(database, key) != 0 || !flushes_.empty();
  }
  bool is_kept(Ref ref) const { return ref >= first_ref_; }

  // These look at the writes to one key up to `last`, in the sections `from` on. Rarely, some are
  // to another key.
  bool has_many(Ref last, std::size_t many = 256) const;
  enum class Unseen : std::uint8_t { none, commuting, other };
  // What the author of `write` had not seen of them, and of the flushes.
  Unseen unseen_by(const Write& write, const Author& by, Ref last, Number from) const;
  // Those behind `after`, and the flushes between them, the latest first.
  std::vector<Ref> chain(Ref last, Ref after, Number from, unsigned database) const;

  Number number_of(Ref ref) const;
  Writes writes_from(Ref ref, unsigned database) const;

 private:
  struct Place {
    std::uint32_t section, offset;
    std::uint32_t begin;  // its position, less `from` of the section
    // How far back the write before it to its key is, and the last one of another writer; 0: none.
    std::uint32_t previous, other;
    // Writes of one kind but 0 commute. All to its key in so many sections up to its own are of
    // its kind; 0: an earlier one in its own section is not.
    std::uint32_t kind : 2, alike : 29;
    std::uint32_t has_seen_all : 1;  // the earlier writes to its key; 0 if that is not known
  };
  static constexpr std::size_t kChunkPlaces = 512;
  using Chunk = std::array<Place, kChunkPlaces>;  // those of a deque are too small to stay cached
  struct Bucket {
    std::uint32_t tag = 0, ref = 0;
  };
  struct Shard {
    std::vector<Bucket> buckets;
    std::size_t used = 0;
  };
  struct Flush {
    Ref ref;
    std::optional<unsigned> database;  // none: all
    bool empties(unsigned number) const { return database.value_or(number) == number; }
  };
  static constexpr std::size_t kShards = 1024;  // one of them grows at a time

  void give_to_cuts(Number end);
  void add_lacked(const Section& section, const Progress& has, std::vector<Number>& numbers) const;
  Number first_beyond(Writer writer, Position position) const;
  bool is_within(Ref ref, Number from) const { return is_kept(ref) && number_of(ref) >= from; }
  Ref add(Number number, const Write& write, Bytes key);
  Ref add_flush(Number number, const Write& write);
  Ref add_place(Number number, const Write& write, Ref previous);
  void push_place(const Place& added);
  Place& place(Ref ref) const {
    return (*chunks_[ref / kChunkPlaces - first_ref_ / kChunkPlaces])[ref % kChunkPlaces];
  }
  Dot dot_of(Ref ref) const;
  Ref ref_in(const Bucket& bucket) const;
  std::pair<std::size_t, std::uint32_t> hash_of(unsigned database, Bytes key) const;
  void grow(Shard& shard);
  void drop_index();

  HashSecret secret_;
  std::deque<Section> sections_;
  // The sections of each writer, with the furthest position of all up to there.
  std::map<Writer, std::deque<std::pair<Position, Number>>> by_writer_;
  Number first_ = 0, indexed_ = 0;
  std::size_t bytes_ = 0, heap_bytes_ = 0, bucket_bytes_ = 0;
  std::deque<std::unique_ptr<Chunk>> chunks_;
  Ref first_ref_ = 1, end_ref_ = 1;
  std::vector<Shard> shards_;
  std::deque<Flush> flushes_;
  std::vector<std::weak_ptr<JournalCut>> cuts_;
};

}  // namespace banyan::active
