// Comeback: a primary that has restarted with fewer data than a replica gives its slots to the
// replica with the most data, and takes no writes before.
//
// Replication finds out whether the primary is *behind* when a replica connects (DataSeen). Until
// then the primary waits for each replica that it has not heard from, or that tells of a longer
// log. A replica whose link has outlived the primary's process connects again at once.
//
// A replica that loads its files is silent on the bus, or reports no offset. The driver therefore
// asks on the port for clients whether it is loading (LoadSeen).
//
// A replica of ours gets the slots by a handover (handover.h), in which the age of its data does
// not matter. A replica of Redis cannot be asked for that: the primary tells the servers of Redis
// that it has failed itself, and voters of ours vote for any replica of a primary that is behind.
//
// Invariants   A primary waits for at most kComebackMax after its start, or after a replica has
//              last said that it is loading, unless it is below its lag floor (lag_floor.h). One
//              that is behind serves no slot; afterwards it waits like one without a majority.
// Threads      None.
// Failure      If no replica takes over within ten seconds, the primary writes to its log which
//              command the operator must send, and repeats that once a minute.
#pragma once

#include "protocols/cluster/state.h"

namespace banyan::cluster {

inline constexpr Duration kComebackMax = 10s;

bool waits_for_replicas(const Step& step);
// Whether the driver should ask this node if it is loading.
bool may_be_loading(const Node& node, const State& state, Instant now);
void on_load_seen(const LoadSeen& event, Step& step);
// Why this primary does not serve yet, as a sentence; empty unless it waits for a replica.
std::string describe_wait(const State& state, Instant now);
void run_comeback(Step& step);  // each tick
void on_comeback_marks(const Node& sender, Step& step);
// Whether this replica's primary has shown since then that it still leads at its address. A replica
// that refuses to copy it can expect no failover.
bool is_primary_confirmed(const State& state, Instant since);
// This replica has no copy of its primary's data. What it has instead counts for nothing, unless it
// is a former primary whose successor is behind and therefore refuses to be copied.
void judge_own_data(State& state);

}  // namespace banyan::cluster
