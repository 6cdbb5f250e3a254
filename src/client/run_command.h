// Sends any command to where it belongs. If its keys are on several servers, or if it concerns all
// of them, it goes in parts, and the replies to these become one.
//
// How it works  SCAN goes from server to server: scan.h. CLIENT POSITION: position.h.
// Threads       The loop's.
// Failure       A part that fails fails the whole; the error says how many did.
#pragma once

#include <span>

#include "client/make_command.h"

namespace banyan::client {

// The Answer may be told inside the call. The ticket is for Router::cancel(), and empty for what
// went in parts.
Router::Ticket run_command(Router& router, std::span<const Bytes> words, const CallOptions& options,
                           Answer& answer);

// The same for one whose find_command() is known.
Router::Ticket run_command(Router& router, const CommandFacts* facts, std::span<const Bytes> words,
                           const CallOptions& options, Answer& answer);

// Removes the first of these replies and returns it. Requires that there is a whole one.
Bytes take_reply(Bytes& replies);
Bytes last_reply(Bytes replies);

// Whether the reply of a single server would be incomplete where there are several groups.
bool concerns_all_servers(const CommandFacts& facts);

// Whether a command with this reply, without its '-', may have changed something.
bool may_have_run(Bytes error);

}  // namespace banyan::client
