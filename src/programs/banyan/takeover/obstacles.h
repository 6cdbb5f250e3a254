// What stands in the way of a takeover: found before anything is changed.
//
// Threads   The caller's.
// Failure   Result: the obstacle, and what to do about it.
#pragma once

#include "programs/banyan/doctor/machine.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

// A Redis that can be taken over: a primary on its own, which can change its port while it runs.
// Returns its INFO.
Result<doctor::Fields> examine_redis(doctor::RemoteServer& redis, const doctor::Machine& machine);

// Whether one of ours runs there already; an error if it has data of its own.
Result<bool> is_ours_running(doctor::RemoteServer& server);

// Whether the copy in `replica` fits its maxmemory, which it enforces once it leads.
Result<> examine_memory(doctor::RemoteServer& replica, bool allows_eviction);
// Whether a server with this INFO has evicted keys since its INFO `before`, or is about to.
bool loses_keys(const doctor::Fields& info, const doctor::Fields& before);

// For the way back: `ours` leads and `redis` follows it.
Result<> examine_pair(doctor::RemoteServer& ours, doctor::RemoteServer& redis);

// While writes are held back and `redis` is in step: whether it really has our data. `before` is
// its INFO from before its last full synchronisation.
Result<> examine_copy(doctor::RemoteServer& ours, doctor::RemoteServer& redis,
                      const doctor::Fields& before);

}  // namespace banyan::takeover
