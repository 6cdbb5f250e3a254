// What the rules of an active site (site_rules.h) share, and the rules for lists.
//
// Threads   See commands::Call.
#pragma once

#include "commands/call.h"

namespace banyan::active {

using Words = std::vector<std::string>;

inline Result<> run_handler(commands::Call& call) { return call.spec.run(call); }
// Runs the handler, and returns true if it has changed any data.
Result<bool> changes(commands::Call& call);
void log(commands::Call& call, const Words& words);
// The commands that the handler wants to be logged, and the last of them.
std::vector<Words> all_logged(const commands::Call& call);
Words logged(const commands::Call& call);
// Logs a DEL if the key has become empty. Other sites may have further elements, but those that
// this site had are gone, together with the deadline.
void log_if_gone(commands::Call& call, Bytes key);

Result<> change_list(commands::Call& call);
Result<> move_elements(commands::Call& call);

}  // namespace banyan::active
