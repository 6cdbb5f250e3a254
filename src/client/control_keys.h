// Keeps the control keys of sharded groups (topology::is_control_key) away from clients.
//
// How it works  A command that names a control key is refused. A command that concerns all keys of
//               a server is extended or replaced, so that it leaves the control keys out.
// Threads       Only the event loop's thread.
// Failure       A script can reach keys that it does not declare. A user who may not run scripts
//               or HGETALL flushes the map too, and the dashboard then writes it again.
#pragma once

#include <span>
#include <string>

#include "client/facts/command_facts.h"
#include "client/router.h"

namespace banyan::client {

inline constexpr Bytes kControlKeyRefusal =
    "ERR the keys banyan:slots and banyan-relay:slots are reserved, and this command would use one "
    "of them";

// Returns whether the command must be refused. `facts` is null for an unknown command.
bool touches_control_key(const CommandFacts* facts, std::span<const Bytes> words);

// Returns whether the command must be started by start_around_control_keys().
bool meets_control_keys(const CommandFacts& facts);
// Returns whether such a command may need a second request, which later commands could overtake.
bool may_take_two_rounds(const CommandFacts& facts);
// Starts `command`, which consists of `words`, for the server at its place.
void start_around_control_keys(Router& router, const CommandFacts& facts,
                               std::span<const Bytes> words, Command command, Answer& answer);

// Returns an encoded array of keys without the control keys. Any other reply stays as it is.
std::string without_control_keys(Bytes reply);

}  // namespace banyan::client
