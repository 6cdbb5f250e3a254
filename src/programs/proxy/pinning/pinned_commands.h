// The special cases among the commands of a client that is pinned to a slot: replies that contain
// key names, commands that are refused, and commands that name channels.
//
// Threads   Pure functions.
#pragma once

#include "client/facts/command_facts.h"

namespace banyan::proxy {

// Where the reply to a command has names of keys.
enum class KeyNames : std::uint8_t {
  none,
  first,    // its first element, as for BLPOP
  all,      // KEYS
  page,     // SCAN
  streams,  // XREAD
};
KeyNames find_key_names(const client::CommandFacts* facts);

// Returns true for a command that is refused because it would affect the keys of other clients.
bool ignores_prefixes(const client::CommandFacts& facts);
// Returns true for a command that has channels where other commands have keys.
bool names_channels(const client::CommandFacts& facts);

}  // namespace banyan::proxy
