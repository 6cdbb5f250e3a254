// Copies Banyan's current settings and users to Redis when the takeover is undone.
//
// Threads   The calling thread waits.
// Failure   Errors are returned to the caller.
#pragma once

#include <string>
#include <vector>

#include "programs/banyan/doctor/target.h"

namespace banyan::takeover {

// The lines of ACL LIST.
Result<std::vector<std::string>> users_of(doctor::RemoteServer& server);

// Returns notes for the operator. A setting that Redis refuses only gives a note. A user that it
// refuses is an error, because that user's clients would be locked out or keep withdrawn rights.
Result<std::vector<std::string>> carry_back(doctor::RemoteServer& ours, doctor::RemoteServer& redis,
                                            const doctor::Target& redis_file);

// Fails if Redis would refuse a library or a user that Banyan has. Redis exits if a snapshot has a
// library that it cannot load, so this must precede the copy.
Result<> examine_refusals(doctor::RemoteServer& ours, doctor::RemoteServer& redis);

}  // namespace banyan::takeover
