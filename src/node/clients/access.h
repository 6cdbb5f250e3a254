// Gives command handlers access to the worker and the connection of their client.
//
// Threads   The worker that runs the call.
#pragma once

#include "dispatch/handlers.h"
#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

// The worker that runs the call. During a long script it does so with a second dispatcher.
inline Worker& worker_of(const commands::Call& call) {
  const dispatch::Host& host = dispatch::dispatcher_of(call).host();
  for (const auto& worker : node_of(call).workers())
    if (&worker->dispatcher().host() == &host) return *worker;
  CHECK(false && "a call that no worker runs");
  return node_of(call).main_worker();
}

// Null for sessions without a socket: of streams and scripts.
inline const Connection* connection_of(const commands::Session& session) {
  if (session.kind != commands::SessionKind::normal) return nullptr;
  return static_cast<const ClientSession&>(session).connection;
}

// Whether enable-debug-command and similar settings allow this client the command. A session
// without a socket counts as local.
inline bool is_allowed(config::Allowed allowed, const commands::Session& session) {
  const Connection* connection = connection_of(session);
  const bool is_local = connection == nullptr || connection->peer().is_loopback();
  return allowed == config::Allowed::yes || (allowed == config::Allowed::local && is_local);
}

// The error for commands that such a setting forbids.
inline std::unexpected<Error> not_allowed(std::string_view command, std::string_view setting) {
  return fail(
      fmt::format("{} command not allowed. If the {} option is set to \"local\", you can run it "
                  "from a local connection, otherwise you need to set this option in the "
                  "configuration file, and then restart the server.",
                  command, setting));
}

}  // namespace banyan::node
