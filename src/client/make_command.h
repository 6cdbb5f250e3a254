// Builds a Command for a Router: it encodes the words, and adds the place and the command's flags.
//
// Threads   Pure functions.
#pragma once

#include <optional>
#include <span>

#include "client/facts/command_facts.h"
#include "client/router.h"

namespace banyan::client {

struct CallOptions {
  Duration timeout = 10s;
  ReadFrom from = ReadFrom::primary;
  Instant as_of{};  // see Command
  // When the sender's last write began. The default is the last write of the Router.
  std::optional<Instant> write_began = {};
  Caching caching = Caching::as_usual;
  std::uint64_t sender = 0;  // see Command
  // The command gets a connection of its own, unless it is split into parts.
  bool is_alone = false;
  Bytes encoded = {};  // the encoded command, if the caller already has it
};

// Returns the command in the form in which it is sent to a single server.
Command make_command(Router& router, std::span<const Bytes> words, const CallOptions& options);
// This overload takes the result of find_command() from the caller.
Command make_command(Router& router, const CommandFacts* facts, std::span<const Bytes> words,
                     const CallOptions& options);

// Returns the place of all keys of a command or, for PUBLISH, of the subscribers. Returns kAnywhere
// if there are no keys, and an error if the keys are or can be in several places.
Result<Place> find_place(const Router& router, const CommandFacts& facts,
                         std::span<const Bytes> words);

// Finds the place of an unknown command. Only cluster nodes refuse keys that belong to other
// servers, so in other deployments a wrong guess could lose a write. In that case the result is an
// error, which becomes the reply.
Result<Place> find_place_of_unknown(const Router& router, std::span<const Bytes> words);

// Returns whether one server can answer a search command for the whole deployment.
inline bool reaches_all_keys(const Router& router) {
  return router.has_one_group() || (router.is_cluster() && !router.deployment().has_prefixes());
}

// Returns true for PUBSUB with sharded groups. A proxy subscribes on all of them, so the sum of
// their replies would count it several times.
bool asks_one_group_for_subscribers(const Router& router, const CommandFacts& facts);

}  // namespace banyan::client
