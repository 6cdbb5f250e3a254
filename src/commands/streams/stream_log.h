// How what consumer groups do is logged: as commands that bring a replica's group to the same
// state, whatever consumer asked for what and when.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "commands/effect_batch.h"
#include "data/values/stream.h"

namespace banyan::streams {

using commands::Call;

// A group of a key, with the names that the log needs.
struct GroupName {
  const store::Key& key;
  Bytes group;
};

// The consumer, made (and logged, with its event) when there is none; it was seen now.
values::StreamConsumer& seen_consumer(Call& call, const GroupName& name, values::StreamGroup& group,
                                      Bytes consumer);

// Logs what happens to pending entries. Consecutive entries with the same state can share a command
// (effect_batch.h), except on an active site, whose peers expect one entry in each.
class PendingLog {
 public:
  PendingLog(Call& call, const GroupName& name, const values::StreamGroup& group)
      : call_(call), name_(name), group_(group), ids_(call.effects()) {}

  // XCLAIM with the entry's present state. If the entry is gone from the stream, that command makes
  // it no longer pending.
  void claim(const values::StreamPending& pending);
  void release(const values::StreamPending& pending);  // XNACK
  void acknowledge(values::StreamId id);               // XACK
  // Call this after the last entry.
  void flush();

 private:
  struct State {
    enum class Verb : std::uint8_t { claim, release, acknowledge };
    Verb verb = Verb::claim;
    const values::StreamConsumer* consumer = nullptr;
    UnixMs delivered = 0;
    std::uint64_t deliveries = 0;

    bool operator==(const State&) const = default;
  };

  void add(const State& state, values::StreamId id);

  Call& call_;
  GroupName name_;
  const values::StreamGroup& group_;
  State state_;  // of the entries in the batch
  commands::EffectBatch ids_;
};

// XGROUP SETID: what was delivered last, and how many entries were read.
void log_group_id(Call& call, const GroupName& name, const values::StreamGroup& group);

}  // namespace banyan::streams
