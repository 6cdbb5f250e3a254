// The checks for conditions that prevent a takeover. They run before the port is moved.
//
// Threads   The calling thread waits.
// Failure   An error describes the obstacle, and what to do about it.
#pragma once

#include "programs/banyan/doctor/machine.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

// Checks that Redis can be taken over: it must be a standalone primary that can change its port
// while it runs. Returns its INFO.
Result<doctor::Fields> examine_redis(doctor::RemoteServer& redis, const doctor::Machine& machine);

// Returns true if Banyan is already running there. It is an error if that server has its own data.
Result<bool> is_ours_running(doctor::RemoteServer& server);

// Checks that the data in `replica` fit its maxmemory, which it enforces once it is the primary.
Result<> examine_memory(doctor::RemoteServer& replica, bool allows_eviction);
// Returns true if a server with this INFO has evicted keys since its INFO `before`, or is about to.
bool loses_keys(const doctor::Fields& info, const doctor::Fields& before);

// Checks that `ours` has run every VADD of `redis`, while writes are paused and it has caught up.
// Redis does not replicate one that changes an existing element. `before` is the section
// Commandstats of its INFO from before `ours` started.
Result<> examine_vector_sets(doctor::RemoteServer& redis, doctor::RemoteServer& ours,
                             const doctor::Fields& before);

// For --back: checks that `ours` is the primary and `redis` is its replica.
Result<> examine_pair(doctor::RemoteServer& ours, doctor::RemoteServer& redis);

// Checks that `redis` really has Banyan's data, while writes are paused and it has caught up.
// `before` is its INFO from before its last full synchronisation.
Result<> examine_copy(doctor::RemoteServer& ours, doctor::RemoteServer& redis,
                      const doctor::Fields& before);

// Checks that Banyan accepts the rules of these users, which are lines of ACL LIST.
Result<> examine_users(std::span<const std::string> lines);

// Returns those of its modules that replicas-have-modules can name.
std::vector<std::string> declarable_modules(doctor::RemoteServer& redis);

// Returns what the operator should know about the modules of Redis, or an empty string.
std::string note_on_modules(doctor::RemoteServer& redis);

}  // namespace banyan::takeover
