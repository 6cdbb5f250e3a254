// Recognizes the changes that come from a relay's own target.
//
// Relays have ids of their own because replication ids change with each restart and failover. A
// relay that finds itself in a circle stops without exiting. Otherwise a supervisor would restart
// it, and the two relays would overwrite each other's targets in turn.
//
// After a failback, the stream of a source contains what another relay has brought there from the
// target. The target has these changes already, so the stored position is void. To make this
// visible, each relay notes in its progress which relays have written to its source.
//
// Vocabulary   The *id* of a relay stays the same for as long as its progress key exists. A *run*
//              is one process of a relay, and is written as ID.TOKEN. The writer of a progress is
//              ID.TOKEN.NUMBER, or TOKEN.NUMBER in the records of versions before 0.3.
// Threads      None; pure functions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "changes/progress.h"
#include "data/persist/rdb_parser.h"

namespace banyan::changes {

// A relay stores its progress on a target server in a key that consists of this prefix and the
// relay's name.
inline constexpr Bytes kProgressPrefix = "banyan-relay:";

// Works for a run and for a writer.
inline Bytes id_of_relay(Bytes run) { return run.substr(0, run.find('.')); }

// These return the runs that have passed on the change or the data, the nearest first. The result
// is empty unless another relay has stored its progress with them.
std::vector<std::string> runs_behind(const Change& change);
std::vector<std::string> runs_behind(const persist::RdbKey& key);

// Adds `newer` to `runs`, which keeps only the latest run of each relay.
void add_runs(std::vector<std::string>& runs, const std::vector<std::string>& newer);

}  // namespace banyan::changes
