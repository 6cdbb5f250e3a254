// The lines of CLIENT LIST: for clients, for our replicas and for our primary.
//
// Threads   Those of the session that is shown.
#pragma once

#include <string>

#include "commands/session.h"

namespace banyan::node {

// As Redis calls what may do everything: links and files.
inline Bytes user_name(const commands::Session& session) {
  return session.user == nullptr ? Bytes("(superuser)") : Bytes(session.user->name);
}

// Figures of a line that the session does not have.
struct ClientFigures {
  std::string local_address = {};
  int descriptor = -1;
  std::string flags = {};
  std::string_view events = "r";
  std::size_t channels = 0, patterns = 0, shard_channels = 0;
  std::size_t watched_keys = 0;
  std::int64_t queued_commands = -1;  // in a transaction
  std::size_t queued_bytes = 0;
  std::size_t argument_bytes = 0;
  std::size_t input_bytes = 0, input_free_bytes = 0;
  std::size_t output_bytes = 0, output_capacity = 0;
  std::size_t memory_bytes = 0;
  std::uint64_t bytes_in = 0, bytes_out = 0;
};

class Connection;
// The letters of the field `flags`.
std::string flags_of(const Connection& connection);

std::string describe_client(const commands::Session& session, const ClientFigures& figures,
                            Instant now);

}  // namespace banyan::node
