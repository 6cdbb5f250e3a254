// Request: one parsed request of a client.
//
// Invariants   A request has at least one word. It owns nothing: its words are valid only until the
//              function that received it returns.
// Threads      It is a value.
#pragma once

#include <span>

#include "base/bytes.h"
#include "client/facts/command_facts.h"

namespace banyan::proxy {

using Words = std::span<const Bytes>;

// A server closes the connection if a request exceeds one of its size limits. None of those limits
// is lower than this.
constexpr std::size_t kLargeRequest = 1024UL * 1024;

struct Request {
  Words words;
  Bytes raw;                          // the bytes as they arrived; empty for an inline request
  const client::CommandFacts* facts;  // null for a command that the proxy does not know
  bool is_last = false;               // the client has sent nothing after it so far
};

}  // namespace banyan::proxy
