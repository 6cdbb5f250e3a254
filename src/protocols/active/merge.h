// Merge: runs the writes of other sites. One that meets no write to its keys which its author had
// not seen runs as on a replica. For any other, the history of the key is read from the journal
// (key_history.h), and says what to run instead.
//
// Invariants   Histories can be made anew from the journal at any time. Only those of lists that
//              had concurrent writes cannot: they last until all their writes are at rest, and
//              replicas keep them, too.
// Threads      None.
#pragma once

#include <tuple>

#include "protocols/active/key_history.h"

namespace banyan::active {

using KeyName = std::pair<unsigned, std::string>;

// What a merge knows beside the journal.
struct MergeState {
  struct Repair {
    KeyName key;
    std::optional<std::string> cell;  // none: the deadline
    friend auto operator<=>(const Repair&, const Repair&) = default;
  };
  std::map<KeyName, ListHistory> lists;
  std::set<Repair> repairs;  // that this site has still to write

  void pack(Packer& out, const Slots& slots) const;
  static MergeState unpack(Unpacker& in);
};

class Merge {
 public:
  Merge(std::string site, Journal& journal) : site_(std::move(site)), journal_(journal) {}

  // Commands that this site must write as its own, before it takes more.
  using Answers = std::vector<std::pair<unsigned, std::string>>;
  struct Taken {
    bool is_verbatim = true;  // all of it has run as it is; `out` has nothing of it
    unsigned last_database = 0;
    Answers answers{};  // then the section was cut behind the write that needs them
  };
  // The last section of the journal. `had`: what this site had before it, in all its slots.
  // Without `out`, as on a replica, nothing is run.
  Taken take_last(const Progress& had, Block* out);
  // Shows what has waited for more writes.
  void finish(Block& out, Answers& answers);
  // The length of the histories that wait.
  std::size_t waiting_size() const;
  std::size_t memory_bytes() const { return history_bytes_ + state_.repairs.size() * 128; }

  // Writes some of the repairs, about so many bytes.
  void write_repairs(Data& data, std::size_t bytes);
  MergeState& state() { return state_; }
  const MergeState& state() const { return state_; }

  void before_trim();
  void after_trim(const Progress& trimmed);
  void replace(const Slots& slots, MergeState state);

 private:
  struct Kept {
    KeyHistory history;
    Journal::Ref first = 0, last = 0;
    std::size_t writes = 0, bytes = 0;
    bool knows_keyspace = false;
    Dot last_dot{};  // a write has a ref for each time that it names the key
  };
  struct Run {
    const Section& section;
    Block* out;
    std::vector<Writer> writers;  // of which its author lacks writes
    Taken taken{};
  };

  bool take(const Write& write, Run& run);
  void merge(const Write& write, const Edit& edit, Journal::Ref ref, Run& run);
  void take_flush(const Write& write, Journal::Ref ref, bool has_all_slots, Run& run);
  void take_function(const Write& write, Run& run);
  void count(Kept& kept, Journal::Ref ref, const Write& write);
  void drop(const KeyName& name);
  std::set<KeyName> unseen_keys(const Write& flush, const Section& section) const;
  Kept& history_of(const KeyName& name, Journal::Ref before, bool needs_list, Block* out);
  void show(const KeyName& name, KeyHistory& history, Block& out, Answers& answers);
  void note(const KeyName& name, Findings& found, Block* out, Answers& answers);

  const std::string site_;
  Journal& journal_;
  MergeState state_;
  std::map<KeyName, Kept> histories_;
  std::size_t history_bytes_ = 0;
  std::set<KeyName> waiting_;
  SomeKeys some_keys_;              // of the present section
  std::vector<Journal::Ref> refs_;  // of the present write
};

}  // namespace banyan::active
