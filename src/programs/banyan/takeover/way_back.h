// What Redis must get on the way back besides the data: the settings and users that Banyan has now.
//
// Threads   The caller's, which waits.
// Failure   Result.
#pragma once

#include <string>
#include <vector>

#include "programs/banyan/doctor/target.h"

namespace banyan::takeover {

// The lines of ACL LIST.
Result<std::vector<std::string>> users_of(doctor::RemoteServer& server);

// Returns notes for the operator. A setting that Redis refuses is one of them, but a user that it
// refuses is an error: its clients would be locked out, or keep rights that were withdrawn.
Result<std::vector<std::string>> carry_back(doctor::RemoteServer& ours, doctor::RemoteServer& redis,
                                            const doctor::Target& redis_file);

}  // namespace banyan::takeover
