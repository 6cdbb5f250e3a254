// What becomes of a command from a primary or from the append-only file that this node cannot run.
//
// Invariants   A write is left out only if the operator has accepted that the data may differ:
//              with `propagation-error-behavior skip`, or on a replica that takes writes of its own
//              or evicts keys, for an error that such a difference explains.
// Threads      Pure functions.
#pragma once

#include <span>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "commands/context.h"
#include "commands/registry.h"
#include "config/settings.h"

namespace banyan::node {

// CLUSTER SYNCSLOTS and CLUSTER SETSLOT, which Redis and Valkey send while slots move. The keys
// come as commands of their own, and the owners over the bus.
inline bool is_cluster_note(std::span<const Bytes> words) {
  return words.size() > 1 && equals_ignoring_case(words[0], "CLUSTER") &&
         (equals_ignoring_case(words[1], "SYNCSLOTS") || equals_ignoring_case(words[1], "SETSLOT"));
}

// `spec` is null for an unknown command.
bool changes_no_data(const commands::CommandSpec* spec, std::span<const Bytes> words);

// `error` is the result of a command that the registry knows as `spec`.
bool may_leave_out(const config::Replication& settings, const commands::CommandSpec* spec,
                   const Error& error);

// "the command 'NAME': ERR ...", without the command's data.
std::string describe_failed_write(std::span<const Bytes> words, const commands::CommandSpec* spec,
                                  const Error& error);

// Whether RESTORE can read its payload does not depend on the data. Other commands pass.
Result<> check_restore_payload(const commands::CommandSpec& spec, std::span<const Bytes> words,
                               const commands::Context& context);

// Returns whether a write failed because this server lacks its command, an option, a type or a
// rule. It also accepts an error with the text of describe_failed_write().
bool is_not_understood(const Error& error);

}  // namespace banyan::node
