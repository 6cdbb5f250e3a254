// Merge: applies the writes of other sites. A write runs unchanged, as on a replica, if its author
// had seen all other writes to its keys, or if it commutes with those that were not seen. For any
// other write, the history of the key (histories.h) determines what to run instead.
//
// Threads      None.
#pragma once

#include "protocols/active/histories.h"
#include "protocols/active/parked_data.h"

namespace banyan::active {

// The state of a merge that is not in the journal.
struct MergeState {
  struct Repair {
    KeyName key;
    std::optional<std::string> cell;  // nullopt if the repair is for the deadline
    friend auto operator<=>(const Repair&, const Repair&) = default;
    void pack(Packer& out) const;
    static std::optional<Repair> unpack(Unpacker& in);  // returns nullopt at the end of a list
  };
  Lists lists;
  std::set<Repair> repairs;  // the repairs that this site has still to write

  static MergeState unpack(Unpacker& in);
};

class Merge {
 public:
  Merge(std::string site, Journal& journal)
      : journal_(journal), histories_(site, journal), parked_(std::move(site), journal) {}

  // Commands that this site must log as its own writes before it merges any more.
  using Answers = std::vector<std::pair<unsigned, std::string>>;
  struct Taken {
    // Nothing was merged, because a part of a long history or the answers must come first.
    bool is_busy = false;
    // The whole section ran unchanged, and nothing was added to `out`.
    bool is_verbatim = true;
    unsigned last_database = 0;
    // If there are answers, the section was truncated after the write that needs them.
    Answers answers{};
  };
  // Merges the last section of the journal. `had` is what this site had before that section, in all
  // its slots. If `out` is null, as on a replica, no commands are run. `may_answer` says that
  // answers run before further merges, which revivals require (expiry.h).
  Taken take_last(const Progress& had, Block* out, bool may_be_busy, bool may_answer = false);
  ParkedData& parked() { return parked_; }
  // Applies to the keyspace the outcomes that were postponed until more writes had arrived.
  void finish(Block& out, Answers& answers);
  // Call this for answers that run only after further writes, whose data they must not remove.
  static void defuse(Answers& answers, Data& data);
  // Estimates how many bytes of commands finish() may have to run, however few writes were merged.
  std::size_t waiting_bytes() const { return waiting_bytes_; }
  std::size_t memory_bytes() const { return histories_.memory_bytes() + repairs_.size() * 128; }

  // Writes about `bytes` bytes of the pending repairs. Returns true if some are left.
  bool write_repairs(Data& data, std::size_t bytes);
  Histories::Garbage take_garbage() { return histories_.take_garbage(); }
  void add_repair(MergeState::Repair repair) { repairs_.insert(std::move(repair)); }
  bool has_repairs() const { return !repairs_.empty(); }
  // Grows whenever a merge needs the repair of a cell, even if that is pending already.
  std::uint64_t repair_demands() const { return repair_demands_; }

  void after_trim(const Progress& trimmed);
  void pack(Packer& out, const Slots& slots) const;  // writes a MergeState
  void replace(const Slots& slots, MergeState state);

 private:
  struct Run {
    const Section& section;
    Block* out;
    Journal::Window window;
    bool lacks;  // the section's author had not seen all of the journal
    std::optional<Cover> cover{};
    bool may_answer = false;
    Taken taken{};
  };
  enum class Handling : std::uint8_t { done, as_it_is, as_it_is_or_merged };
  struct LatestSet {
    Dot dot;
    Bytes value, site;
  };

  bool read_ahead(const Run& run);
  Handling take(const Write& write, Run& run);
  // *Rivals* are other writes to the key (Journal::rival_sets()). Returns the latest of them, or
  // nullopt unless there are rivals and all of them are plain SETs of this key.
  std::optional<LatestSet> latest_set(std::span<const Journal::Ref> rivals, unsigned database,
                                      Bytes key) const;
  std::optional<bool> is_latest_set(const Write& write, Journal::Ref ref, const Run& run);
  void merge(const Write& write, Run& run);
  void merge(const Write& write, const Edit& edit, Journal::Ref ref, Run& run);
  // merge_expiry.cc
  std::string expiries_before(const Write& write, const Run& run);
  bool revive(const Write& write, const Edit& edit, const KeyName& name, Run& run);
  bool has_seen_all(const Write& write, Bytes key, const Run& run) const;
  Handling take_local(const Write& write, Run& run);
  static Handling begin_anew(const Write& write, const Run& run, Handling otherwise);

  void take_flush(const Write& write, Journal::Ref ref, bool has_all_slots, Run& run);
  void flush_key(const Write& flush, Bytes key, Journal::Ref ref, Run& run);
  void take_function(const Write& write, Run& run);
  void wait(const KeyName& name, const store::Entry* entry);
  bool waits(const Write& write, Bytes key) const {
    return !waiting_.empty() && waiting_.contains({write.database, std::string(key)});
  }
  void show(const KeyName& name, Block& out, Answers& answers);
  void note(const KeyName& name, Findings& found, Block* out, Answers& answers);

  Journal& journal_;
  Histories histories_;
  ParkedData parked_;
  std::set<MergeState::Repair> repairs_;
  std::uint64_t repair_demands_ = 0;
  // The keys whose outcome is postponed, each with its share of waiting_bytes_.
  std::map<KeyName, std::size_t> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool may_read_ahead_ = true;      // false if trims keep discarding what was read ahead
  SomeKeys some_keys_;              // the keys of the current section
  std::vector<Journal::Ref> refs_;  // the refs of the current write
};

}  // namespace banyan::active
