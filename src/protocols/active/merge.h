// Merge: runs the writes of other sites. One that meets no write to its keys which its author had
// not seen runs as on a replica; so does one that commutes with all of those. For any other, the
// history of the key (histories.h) says what to run instead.
//
// Threads      None.
#pragma once

#include "protocols/active/histories.h"

namespace banyan::active {

// What a merge knows beside the journal.
struct MergeState {
  struct Repair {
    KeyName key;
    std::optional<std::string> cell;  // none: the deadline
    friend auto operator<=>(const Repair&, const Repair&) = default;
    void pack(Packer& out) const;
    static std::optional<Repair> unpack(Unpacker& in);  // none at the end of a list
  };
  Lists lists;
  std::set<Repair> repairs;  // that this site has still to write

  static MergeState unpack(Unpacker& in);
};

class Merge {
 public:
  Merge(std::string site, Journal& journal)
      : journal_(journal), histories_(std::move(site), journal) {}

  // Commands that this site must write as its own, before it takes more.
  using Answers = std::vector<std::pair<unsigned, std::string>>;
  struct Taken {
    bool is_busy = false;     // nothing of it is taken: some of a long history was read instead
    bool is_verbatim = true;  // all of it has run as it is; `out` has nothing of it
    unsigned last_database = 0;
    Answers answers{};  // then the section was cut behind the write that needs them
  };
  // The last section of the journal. `had`: what this site had before it, in all its slots.
  // Without `out`, as on a replica, nothing is run.
  Taken take_last(const Progress& had, Block* out, bool may_be_busy);
  // Shows what has waited for more writes.
  void finish(Block& out, Answers& answers);
  // About how many bytes of commands finish() may have to run, however few writes were taken.
  std::size_t waiting_bytes() const { return waiting_bytes_; }
  std::size_t memory_bytes() const { return histories_.memory_bytes() + repairs_.size() * 128; }

  // Writes some of the repairs, about so many bytes.
  void write_repairs(Data& data, std::size_t bytes);
  Histories::Garbage take_garbage() { return histories_.take_garbage(); }
  void add_repair(MergeState::Repair repair) { repairs_.insert(std::move(repair)); }
  bool has_repairs() const { return !repairs_.empty(); }

  void after_trim(const Progress& trimmed);
  void pack(Packer& out, const Slots& slots) const;  // a MergeState
  void replace(const Slots& slots, MergeState state);

 private:
  struct Run {
    const Section& section;
    Block* out;
    Journal::Window window;
    bool lacks;  // its author, some of the journal
    Taken taken{};
  };
  enum class Way : std::uint8_t { done, as_it_is, as_it_is_or_merged };
  struct LatestSet {
    Dot dot;
    Bytes value, site;
  };

  std::string answer_to_early_expiry(const Write& write, const Run& run) const;
  bool read_ahead(const Run& run);
  Way take(const Write& write, Run& run);
  // Returns nothing unless there are rivals, and all of them are plain SETs of this key.
  std::optional<LatestSet> latest_set(std::span<const Journal::Ref> rivals, unsigned database,
                                      Bytes key) const;
  std::optional<bool> is_latest_set(const Write& write, Journal::Ref ref, const Run& run);
  void merge(const Write& write, Run& run);
  void merge(const Write& write, const Edit& edit, Journal::Ref ref, Run& run);
  void take_flush(const Write& write, Journal::Ref ref, bool has_all_slots, Run& run);
  void flush_key(const Write& flush, Bytes key, Journal::Ref ref, Run& run);
  void take_function(const Write& write, Run& run);
  void repeat_flush(const Write& write, Journal::Ref ref, Journal::Number earlier, Run& run);
  std::set<KeyName> unseen_keys(const Write& flush, const Run& run) const;
  void wait(const KeyName& name, const store::Entry* entry);
  void show(const KeyName& name, Block& out, Answers& answers);
  void note(const KeyName& name, Findings& found, Block* out, Answers& answers);

  Journal& journal_;
  Histories histories_;
  std::set<MergeState::Repair> repairs_;
  std::map<KeyName, std::size_t> waiting_;  // with the share of each in waiting_bytes_
  std::size_t waiting_bytes_ = 0;
  bool may_read_ahead_ = true;      // unless trims keep undoing that
  SomeKeys some_keys_;              // of the present section
  std::vector<Journal::Ref> refs_;  // of the present write
};

}  // namespace banyan::active
