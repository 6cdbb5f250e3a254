// Routes and runs any command. If its keys are on several servers, or if it concerns all servers,
// it is split into parts, and their replies are combined into one.
//
// How it works  scan.h describes how SCAN moves between servers, and position.h CLIENT POSITION.
// Threads       Only the event loop's thread.
// Failure       If one part fails, the whole command fails. The error reports how many parts
//               failed.
#pragma once

#include <span>

#include "client/make_command.h"

namespace banyan::client {

// The Answer may be called before this function returns. The ticket is for Router::cancel(), and is
// empty if the command was split.
Router::Ticket run_command(Router& router, std::span<const Bytes> words, const CallOptions& options,
                           Answer& answer);

// This overload takes the result of find_command() from the caller.
Router::Ticket run_command(Router& router, const CommandFacts* facts, std::span<const Bytes> words,
                           const CallOptions& options, Answer& answer);

// Removes the first of these replies and returns it. That reply must be complete.
Bytes take_reply(Bytes& replies);
Bytes last_reply(Bytes replies);

// Whether the reply of a single server would be incomplete where there are several groups.
bool concerns_all_servers(const CommandFacts& facts);

// Returns whether a command that got this error, given without its '-', may have changed data.
bool may_have_run(Bytes error);

}  // namespace banyan::client
