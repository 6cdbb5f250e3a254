// ClientFilter: the conditions of CLIENT LIST and CLIENT KILL. A peer must meet all of them.
//
// Threads   Alone on the node. A filter refers to the words of its call.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "commands/call.h"
#include "node/clients/connection.h"
#include "node/replication/feed.h"
#include "node/replication/upstream.h"

namespace banyan::node {

enum class ClientType : std::uint8_t { normal, replica, primary, pubsub };

// A connected peer: exactly one of the three pointers is set.
struct ConnectedPeer {
  ClientType type;
  const commands::Session* session;
  Connection* client = nullptr;
  const Feed* replica = nullptr;
  const Upstream* primary = nullptr;

  Address local() const {
    if (client != nullptr) return client->local();
    return replica != nullptr ? replica->local() : primary->local();
  }
};

struct ClientFilter {
  // From the third word on.
  static Result<ClientFilter> parse(commands::Call& call, Instant now);
  bool matches(const ConnectedPeer& peer) const;

  std::vector<std::uint64_t> ids;  // if there are any, only these need be looked at
  std::optional<bool> skips_self;
  std::vector<std::function<bool(const ConnectedPeer&)>> conditions;
};

}  // namespace banyan::node
