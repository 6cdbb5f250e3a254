// What a replay (replay.h) knows of one key, and how its writes run again on the copied value. If a
// write fails, or may overwrite a change that it had not seen, the value in question is set aside.
//
// Threads   The caller is alone on the node. The values hold views of the journals.
#pragma once

#include "protocols/active/data.h"
#include "protocols/active/traces.h"

namespace banyan::active {

struct ReplayedKey {
  struct Step {
    Dot dot, origin;
    Bytes command;
    std::size_t word;  // the index of the key; 0 for a flush
    Bytes site;
    bool is_ours;
    Edit edit() const {
      return word == 0 ? Edit{Action::remove_key} : read_edit(Writes(command).first(), word);
    }
  };
  std::string value;  // ours, as whole_commands()
  bool exists = false;
  UnixMs deadline = kNoExpiry;
  Time our_time = 0, their_time = 0;   // of the last writes that the other side lacked; 0 if none
  bool is_whole = false;               // the key is written as a whole
  bool is_revived = false;             // our value is not the sum of our writes (expiry.h)
  std::vector<Step> ours{}, theirs{};  // those of these writes that are still in the journals
  bool has_trimmed_rival = false;      // some of theirs are not
  Time untraced_until = 0;             // until then they may have changed the key without a trace
  bool is_foreign = false;             // and we have never had any of their data
  std::function<Traces::Times(Bytes cell)> their_times{};
  // One of our removals or deadlines is concurrent with another write that we have merged.
  bool has_concurrent_limit = false;
  // If `ours` were folded (folded_writes.h): the writes that were combined, and the last write that
  // left our key empty.
  bool is_folded = false;
  std::vector<Fold> folds{};
  Dot emptied{};

  bool is_contested() const { return their_time != 0 || untraced_until != 0 || !theirs.empty(); }
};

// The elements that a write has removed from a list or replaced, if its Note::list names them.
struct Popped {
  std::vector<std::uint64_t> hashes{};
  bool is_at_tail = false;
};
Popped popped_by(const Write& write);

// The commands of a replay, both as the writes that other sites merge and as their outcome here.
struct Replayed {
  bool write(unsigned number, const Command& words);  // returns false if the command fails
  void run_all(unsigned number, Bytes commands, Time written);  // for a whole key
  void add_write(unsigned number, Bytes commands);              // without an outcome
  // Saves a value, which is given as whole_commands(), and reports the conflict.
  void set_aside(unsigned number, Bytes value);

  Block outcome;
  std::string writes{};
  unsigned database = 0;
  Dot origin{};  // of the following writes
};

// Returns false, without having changed the key, if its writes cannot run again. It sets `is_whole`
// if it writes our value as a whole.
bool replay_key(unsigned database, Bytes name, ReplayedKey& key, Replayed& out);

}  // namespace banyan::active
