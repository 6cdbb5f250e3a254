// Recognizes keyspace events. Unlike other messages, an event is published only by the server that
// has its key.
//
// Threads   None.
#pragma once

#include <algorithm>
#include <optional>

#include "base/bytes.h"

namespace banyan::topology {

inline constexpr Bytes kKeyspaceChannel = "__keyspace@", kKeyeventChannel = "__keyevent@";

inline bool is_event_channel(Bytes name) {
  return name.starts_with(kKeyspaceChannel) || name.starts_with(kKeyeventChannel);
}

// Returns false only if the pattern matches no channel of events.
inline bool may_match_events(Bytes pattern) {
  const Bytes literal = pattern.substr(0, std::min(pattern.find_first_of("*?[\\"), pattern.size()));
  return is_event_channel(literal) || kKeyspaceChannel.starts_with(literal) ||
         kKeyeventChannel.starts_with(literal);
}

// Returns the key that a message is about, or nullopt if the message is not an event.
inline std::optional<Bytes> key_of_event(Bytes channel, Bytes text) {
  const std::size_t end = is_event_channel(channel) ? channel.find("__:") : Bytes::npos;
  if (end == Bytes::npos) return std::nullopt;
  return channel.starts_with(kKeyeventChannel) ? text : channel.substr(end + 3);
}

}  // namespace banyan::topology
