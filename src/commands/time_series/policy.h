// ts-compaction-policy: the rules and destinations that a series gets when a sample creates it.
//
// Threads   See Call.
#pragma once

#include "commands/time_series/access.h"

namespace banyan::series_commands {

// Inserts the series as the call's first key, with what the policy adds to it, and logs all of
// that. If a rule is impossible, nothing is created.
Result<Series*> create_with_policy(Call& call, Series series);

}  // namespace banyan::series_commands
