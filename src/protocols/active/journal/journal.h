// Journal: the sections that are not at rest, from this site and from others, in the order in which
// this site received them. An index finds the writes to a key in them.
//
// Vocabulary   Sections have *numbers*, which do not change when the front is trimmed. A *ref* is
//              the number of a write in the index. A write has one ref for each of its keys.
//              Local expiries (expiry.h) are not among the writes to a key. Those that park data
//              form a chain of their own.
// Cost         The index is built on first use, so writes without concurrent writes from other
//              sites never enter it. It takes 24 bytes for each write, and 11 to 21 for each key.
//              The part for the keys stays in memory. The rest can be moved to disk (shelf.h).
//              Adding a write reads the disk only if it is merged with writes that are there.
// Threads      None.
#pragma once

#include <algorithm>
#include <deque>
#include <map>

#include "base/hash.h"
#include "protocols/active/journal/section_list.h"

namespace banyan::active {

// The origin of a write, and what its writer had seen.
struct Author {
  Bytes site;
  std::shared_ptr<const Seen> had;  // what the writer had seen in the slot of the key
  Dot dot;

  // These are valid only for writes that precede this one in the journal.
  bool has_seen(const Dot& other) const { return other.writer == dot.writer || had->has(other); }
  bool has_seen(const Seen& all) const {
    return std::ranges::all_of(all.dots(), [&](const Dot& each) { return has_seen(each); });
  }
};

class Journal {
 public:
  using Number = SectionList::Number;
  using Ref = std::uint64_t;  // 0: none

  Journal(const HashSecret& secret, std::shared_ptr<Shelf> shelf)
      : secret_(secret), shelf_(std::move(shelf)) {}

  Number first() const { return sections_.first(); }
  Number end() const { return sections_.end(); }
  bool empty() const { return sections_.empty(); }
  Section at(Number number) const { return sections_.at(number); }
  Section last() const { return at(end() - 1); }
  const SectionList& sections() const { return sections_; }
  Shelf& shelf() const { return *shelf_; }
  std::size_t section_bytes() const { return sections_.section_bytes(); }
  std::size_t index_bytes() const {
    return (places_.end() - places_.first()) * sizeof(Place) + bucket_bytes_;
  }
  // Returns the memory that the journal uses outside the shelf.
  std::size_t heap_bytes() const;

  void append(const Section& section);
  // Shortens the last section so that it ends with this write.
  void cut_last(const Write& write);
  void drop_last();  // the section must not be in the index
  void trim_front();
  // Removes these slots from all sections, without reading them. The index no longer finds their
  // writes, but these take space until their sections are trimmed.
  void forget(const Slots& slots);

  // Returns true if `seen` has a write that a section here covers, but lacks that section.
  bool has_cover_of(const Progress& seen) const;

  // The part of the journal that is relevant to the merge of its last section. Earlier sections are
  // treated as if they were at rest.
  struct Window {
    Number unseen;  // the author had seen all sections before this one
    // The first section that is concurrent with an unseen one, directly or through one more
    // section.
    Number context;
  };
  // `has` holds all writes before the last section.
  Window window(const Progress& has) const;
  // Returns the time of the writer's first section beyond this position, or UINT64_MAX.
  Time time_after(Writer writer, Position position) const {
    const Number number = first_beyond(writer, position);
    return number < end() ? sections_.header(number).time : UINT64_MAX;
  }
  // Returns the last section that has one of these dots in `slot`, or an earlier section.
  Number last_with(const Seen& dots, Slot slot) const;

  // Indexes about `bytes` bytes of the sections up to `end`. Returns true if all are indexed.
  bool index(Number end, std::size_t bytes = SIZE_MAX);
  // Returns how much older the first unindexed section is than the last section.
  Time unindexed_time() const;
  // Declares that the caller will index the writes of the last section itself, in order. All
  // earlier sections must be indexed. The section's author had seen those before `unseen`.
  void take_over_last(Number unseen);
  Ref add(const Write& write, Bytes key) { return add(end() - 1, write, key); }
  void mark_has_seen_all() { places_.pushed().has_seen_all = 1; }  // marks the last ref
  Ref add_keyless(const Write& write) { return add_keyless(end() - 1, write); }

  // Prefetches what add() reads for these keys, and their last writes in the sections starting at
  // `from`. Returns false if no key has more than a few writes.
  bool prefetch(const SomeKeys& keys, Number from) const;
  // With kParked added to the database, this finds the expiries that park data of the key.
  Ref last_of(unsigned database, Bytes key) const;
  static constexpr unsigned kParked = 1 << 16;
  // The sections that may park data, in ascending order. They need no index.
  const std::deque<Number>& parkings() const { return parkings_; }
  bool has_writes(unsigned database, Bytes key) const {
    return last_of(database, key) != 0 || !flushes_.empty();
  }
  bool is_kept(Ref ref) const { return ref >= places_.first(); }
  // If the flush at `ref` repeats the previous flush, returns the section of the previous one.
  std::optional<Number> repeated_flush(Ref ref) const;
  const std::deque<Ref>& functions() const { return functions_; }  // FUNCTION commands

  // The following functions examine the writes to one key up to `last`, in the sections starting at
  // `from`. In rare hash collisions, some of those writes are to another key.
  bool has_many(Ref last, Number from) const;
  enum class Unseen : std::uint8_t { none, commuting, other };
  // Classifies those of the writes and flushes that the author of `write` had not seen.
  Unseen unseen_by(const Write& write, const Author& by, Ref last, Number from) const;
  // A search for the writes between `after` and `end`, and for the flushes among them.
  struct Chain {
    Ref last, after, end;
    Number from;
    unsigned database;
  };
  // Appends up to `most` results of the search, the latest first, and returns false if more are
  // left. A flush is omitted if its neighbours repeat it.
  bool follow(Chain& chain, std::size_t most, std::vector<Ref>& refs) const;
  // If all the writes are plain SETs, returns a few of them, including the latest. Otherwise the
  // result is empty. A flush other than `flush` counts as a write that is not a SET.
  std::vector<Ref> rival_sets(Ref last, Number from, unsigned database, Ref flush = 0) const;
  Ref before(Ref ref) const { return place(ref).previous != 0 ? ref - place(ref).previous : 0; }

  Number number_of(Ref ref) const { return number_of(place(ref)); }
  Write write_at(Ref ref, unsigned database) const;

 private:
  struct Place {
    std::uint32_t section, offset;
    std::uint32_t begin;  // the position of the write, relative to the section's `from`
    // `previous` is the distance back to the previous write to this key, or 0 if there is none. All
    // writes between this one and the one at distance `other` have the same writer.
    std::uint32_t previous, other;
    // Writes of kind 0 have nothing in common. All writes to this key in the last `alike` sections,
    // including this one, are of this kind. `alike` is 0 if an earlier write in this section is
    // not.
    std::uint32_t kind : 3, alike : 28;
    // 1 if the author is known to have seen all earlier writes to this key.
    std::uint32_t has_seen_all : 1;
  };
  struct Bucket {
    std::uint32_t tag : 29 = 0;
    std::uint32_t kind : 3 = 0;  // the kind of all writes to the key; 0 if they differ
    std::uint32_t ref = 0;
  };
  struct Shard {
    std::vector<Bucket> buckets;
    std::size_t used = 0;
    std::size_t find(std::uint32_t tag) const;
  };
  struct Flush {
    Ref ref;
    std::optional<unsigned> database;  // nullopt: all databases
    // Consecutive flushes form a *run* if they have the same databases and the same writer, and
    // that writer had seen the same writes of others. This is the ref of the first flush of the
    // run.
    Ref run;
    bool empties(unsigned number) const { return database.value_or(number) == number; }
  };
  // A section of some writer, with the furthest position that the writer has reached up to it.
  struct End {
    Position position;
    Number number;
  };
  static constexpr std::size_t kShards = 1024;  // the index grows by one shard at a time

  void add_lacked(const Section& section, const Progress& has, std::vector<Number>& numbers) const;
  Number first_beyond(Writer writer, Position position) const;  // end() if there is none
  bool is_on_disk_before(Ref ref, Number from) const;
  bool is_within(Ref ref, Number from) const {
    return is_kept(ref) && !is_on_disk_before(ref, from) && number_of(ref) >= from;
  }
  Ref add(Number number, const Write& write, Bytes key);
  Ref add_keyless(Number number, const Write& write);  // a flush or a FUNCTION command
  template <class Visit>
  bool any_last_of_runs(Number from, unsigned database, const Visit& visit) const;
  void add_flushes(Ref after, Ref before, Number from, unsigned database,
                   std::vector<Ref>& refs) const;
  Ref add_place(Number number, const Write& write, const Bucket& earlier);
  const Place& place(Ref ref) const { return places_[ref]; }
  Number number_of(const Place& place) const {
    return first() + static_cast<std::uint32_t>(place.section - first());
  }
  Dot dot_of(Ref ref) const;
  Ref ref_in(const Bucket& bucket) const;
  std::pair<std::size_t, std::uint32_t> hash_of(unsigned database, Bytes key) const;
  void grow(Shard& shard);
  void drop_index();

  HashSecret secret_;
  const std::shared_ptr<Shelf> shelf_;
  Appender section_room_{*shelf_}, index_room_{*shelf_};
  SectionList sections_;
  Slots slots_;  // includes the slots of all sections
  std::map<Writer, ShelvedQueue<End, 256>> by_writer_;
  std::map<Number, Progress> covers_;
  std::deque<Number> parkings_;
  Number indexed_ = 0;
  Number linked_from_ = 0;  // add() does not read the disk for sections before this one
  ShelvedQueue<Place, 512> places_{1};
  std::vector<Shard> shards_;
  // For each slot, how often it was forgotten while the index existed; empty if none was. The
  // number is part of the hash of a key, so that the key begins a new chain of writes.
  std::vector<std::uint32_t> generations_;
  std::size_t bucket_bytes_ = 0;
  std::deque<Flush> flushes_;
  std::deque<Ref> functions_;
};

}  // namespace banyan::active
