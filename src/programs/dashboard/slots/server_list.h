// Decides which servers the SlotMap lists for a group that it does not name by Sentinels. Proxies
// look for the primary among these, so the list has the primary and every replica that could
// succeed it, but no other server that claims to be the primary.
//
// Invariants   The list is never empty, and keeps its order. It loses an address only while the
//              primary answers.
// Threads      None; a pure function.
// Failure      None. As long as it is not clear which server is the primary, the list stays.
#pragma once

#include <string>
#include <vector>

#include "operations/survey.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard::slots {

// `name` must be among Survey::listed().
std::vector<std::string> servers_to_list(const Survey& survey, const std::string& name);

}  // namespace banyan::dashboard::slots
