// A command as a Router wants it: encoded, with its place and what is known of it.
//
// Threads   Pure functions.
#pragma once

#include <optional>
#include <span>

#include "client/command_facts.h"
#include "client/router.h"

namespace banyan::client {

struct CallOptions {
  Duration timeout = 10s;
  ReadFrom from = ReadFrom::primary;
  Instant as_of{};                          // see Command
  std::optional<Instant> write_began = {};  // the sender's last; if none is given, the Router's
  Caching caching = Caching::as_usual;
  std::uint64_t sender = 0;  // see Command
  bool is_alone = false;     // it gets a connection of its own, unless it is sent in parts
  Bytes encoded = {};        // the command, if its bytes are there already
};

// As it would go to one server.
Command make_command(Router& router, std::span<const Bytes> words, const CallOptions& options);
// The same for one whose find_command() is known.
Command make_command(Router& router, const CommandFacts* facts, std::span<const Bytes> words,
                     const CallOptions& options);

// Where all keys of a command are, or the subscribers of PUBLISH; kAnywhere: it has none. An error
// when they are in several places, or can be.
Result<Place> find_place(const Router& router, const CommandFacts& facts,
                         std::span<const Bytes> words);

// For a command without facts. Only the nodes of a cluster refuse keys of other servers, so
// elsewhere a guess could lose a write: the error is then the reply.
Result<Place> find_place_of_unknown(const Router& router, std::span<const Bytes> words);

}  // namespace banyan::client
