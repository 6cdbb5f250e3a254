// Progress: how far a copy has come, in the form in which it is stored. There is one line for each
// shard of the source:
//
//   <replication id> <offset> <database> [sent=4901] [shard=a1b2c3d4] [slots=0-99,512-512]
//   none [shard=...] [slots=...]                       the shard has no complete snapshot yet
//
// The first line also has filter=CHECKSUM if there is a filter. On a target server, it has
// expiring=none|keys|fields, differs=yes after a difference, strays=yes while the target may have
// keys that the source lacks, and writer=TOKEN. There, a line also has after=RUN,RUN if other
// relays have written to the shard (see upstream_relays.h).
//
// Vocabulary   A change is *settled* when it has reached the target, and every key that it may have
//              left different there has been copied again. A restart resumes after the settled
//              changes, but does not apply again those that were already *sent*.
// Threads      None; values.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "changes/change.h"

namespace banyan::changes {

// The first and the last slot of each run, in ascending order.
using SlotRuns = std::vector<std::pair<std::uint32_t, std::uint32_t>>;
using SlotSet = std::vector<bool>;

SlotRuns runs_of(const SlotSet& slots);
// Slots with the number `count` or higher are omitted.
SlotSet set_of(const SlotRuns& runs, std::uint32_t count);

struct ShardProgress {
  std::string name{};  // empty if the source is one group or one shard
  std::optional<StreamPosition> settled{};
  std::int64_t sent = 0;            // zero unless it is beyond `settled`
  std::optional<SlotRuns> slots{};  // the slots that the shard owned at `settled`
  std::vector<std::string> after{};
  bool operator==(const ShardProgress&) const = default;
};

// What can expire on a target. Each value includes the ones before it.
enum class Expiring : std::uint8_t { none, keys, fields };

struct Progress {
  std::vector<ShardProgress> shards{};
  std::optional<Expiring> expiring{};
  std::string filter{};  // Filter::checksum()
  bool differs = false;  // the target differs from the source until the next snapshot
  bool has_strays = false;
  std::string writer{};  // a token that differs for each write
  // The target may have an unknown number of lines beyond `settled`. This flag is not part of the
  // text form.
  bool may_be_ahead = false;
  bool operator==(const Progress&) const = default;
};

std::string to_text(const Progress& progress);
std::optional<Progress> parse_progress(Bytes text);

}  // namespace banyan::changes
