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

// For the way back: `ours` leads and `redis` follows it.
Result<> examine_pair(doctor::RemoteServer& ours, doctor::RemoteServer& redis);

}  // namespace banyan::takeover
