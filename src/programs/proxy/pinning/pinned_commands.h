// How commands are treated when their client is pinned to a slot, beyond the places of their keys.
//
// Threads   Pure functions.
#pragma once

#include "client/command_facts.h"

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

// Such a command is refused, because it would concern the keys of other clients.
bool ignores_prefixes(const client::CommandFacts& facts);
// It has channels where other commands have keys.
bool names_channels(const client::CommandFacts& facts);

}  // namespace banyan::proxy
