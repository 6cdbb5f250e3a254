// Journal: the sections that are not at rest, own ones and others, in the order in which this site
// got them; and an index that finds the writes to a key in them.
//
// Vocabulary   Sections have *numbers*, which go on when the front is trimmed. A *ref* numbers a
//              write in the index, once for each of its keys.
// Cost         The index is made when it is first asked, so writes that no other site is concurrent
//              with never enter it. It takes 24 bytes a write, and 11 to 21 a key. The part for the
//              keys stays in memory. The rest can be moved to disk (shelf.h), and adding a write
//              reads the disk only for a merge with what lies there.
// Threads      None.
#pragma once

#include <algorithm>
#include <deque>
#include <map>

#include "base/hash.h"
#include "protocols/active/journal/section_list.h"

namespace banyan::active {

// A write as the merge meets it.
struct Author {
  Bytes site;
  std::shared_ptr<const Seen> had;  // in the slot of the key
  Dot dot;

  // Of writes before this one in the journal.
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
  // What it takes beside the shelf.
  std::size_t heap_bytes() const;

  void append(const Section& section);
  // The last section ends with this write.
  void cut_last(const Write& write);
  void drop_last();  // the index must not have it
  void trim_front();
  // Sections say nothing more of these slots. All refs and views end.
  void forget(const Slots& slots);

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
  Time unindexed_time() const;
  // The caller indexes the last section itself, in order: all before it must be done. Its author
  // had seen the sections before `unseen`.
  void take_over_last(Number unseen);
  Ref add(const Write& write, Bytes key) { return add(end() - 1, write, key); }
  void mark_has_seen_all() { places_.pushed().has_seen_all = 1; }  // of the last ref
  Ref add_flush(const Write& write) { return add_flush(end() - 1, write); }
  void add_function(const Write& write) { functions_.push_back(add_place(end() - 1, write, {})); }

  // What add() reads for these keys, and their last writes in the sections `from` on. False if none
  // has more than a few.
  bool prefetch(const SomeKeys& keys, Number from) const;
  Ref last_of(unsigned database, Bytes key) const;
  bool has_writes(unsigned database, Bytes key) const {
    return last_of(database, key) != 0 || !flushes_.empty();
  }
  bool is_kept(Ref ref) const { return ref >= places_.first(); }
  // If the flush at `ref` repeats the flush before it, the section of that one.
  std::optional<Number> repeated_flush(Ref ref) const;
  const std::deque<Ref>& functions() const { return functions_; }  // FUNCTION commands

  // These look at the writes to one key up to `last`, in the sections `from` on. Rarely, some are
  // to another key.
  bool has_many(Ref last, Number from) const;
  enum class Unseen : std::uint8_t { none, commuting, other };
  // What the author of `write` had not seen of them, and of the flushes.
  Unseen unseen_by(const Write& write, const Author& by, Ref last, Number from) const;
  // A search for those behind `after` and before `end`, and for the flushes between them.
  struct Chain {
    Ref last, after, end;
    Number from;
    unsigned database;
  };
  // Appends up to `most` of them, the latest first, and returns false if more are left. A flush is
  // left out if its neighbours repeat it.
  bool follow(Chain& chain, std::size_t most, std::vector<Ref>& refs) const;
  // If all are plain SETs, a few of them, among which the latest one is. Otherwise it is empty.
  // A flush counts as another write, unless it is `flush`.
  std::vector<Ref> rival_sets(Ref last, Number from, unsigned database, Ref flush = 0) const;
  Ref before(Ref ref) const { return place(ref).previous != 0 ? ref - place(ref).previous : 0; }

  Number number_of(Ref ref) const { return number_of(place(ref)); }
  Writes writes_from(Ref ref, unsigned database) const;

 private:
  struct Place {
    std::uint32_t section, offset;
    std::uint32_t begin;  // its position, less `from` of the section
    // How far back the write before it to its key is; 0: none. All writes between this one and
    // `other` are of the same writer.
    std::uint32_t previous, other;
    // Kind 0 has nothing in common. All writes to its key in so many sections up to its own are of
    // its kind; 0: an earlier one in its own section is not.
    std::uint32_t kind : 3, alike : 28;
    std::uint32_t has_seen_all : 1;  // the earlier writes to its key; 0 if that is not known
  };
  struct Bucket {
    std::uint32_t tag : 29 = 0;
    std::uint32_t kind : 3 = 0;  // of all writes to the key; 0 if they differ
    std::uint32_t ref = 0;
  };
  struct Shard {
    std::vector<Bucket> buckets;
    std::size_t used = 0;
  };
  struct Flush {
    Ref ref;
    std::optional<unsigned> database;  // none: all
    // Flushes that follow each other form a *run* if they are of the same databases and writer, and
    // that had seen the same of the others. This is the ref of the first one.
    Ref run;
    bool empties(unsigned number) const { return database.value_or(number) == number; }
  };
  // A section of some writer, with the furthest position of that writer up to there.
  struct End {
    Position position;
    Number number;
  };
  static constexpr std::size_t kShards = 1024;  // one of them grows at a time

  void add_lacked(const Section& section, const Progress& has, std::vector<Number>& numbers) const;
  Number first_beyond(Writer writer, Position position) const;
  bool is_on_disk_before(Ref ref, Number from) const;
  bool is_within(Ref ref, Number from) const {
    return is_kept(ref) && !is_on_disk_before(ref, from) && number_of(ref) >= from;
  }
  Ref add(Number number, const Write& write, Bytes key);
  Ref add_flush(Number number, const Write& write);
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
  Slots slots_;  // of all sections, and perhaps more
  std::map<Writer, ShelvedQueue<End, 256>> by_writer_;
  Number indexed_ = 0;
  Number linked_from_ = 0;  // add() does not read the disk for sections before this one
  ShelvedQueue<Place, 512> places_{1};
  std::vector<Shard> shards_;
  std::size_t bucket_bytes_ = 0;
  std::deque<Flush> flushes_;
  std::deque<Ref> functions_;
};

}  // namespace banyan::active
