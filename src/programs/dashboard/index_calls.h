// IndexCalls: runs a search command that only reads, and returns the reply for the whole
// deployment.
//
// How it works  The primary of a single group answers by itself, and so does any node of a cluster.
//               Other servers know only their own keys, so a search::Coordinator combines their
//               parts, as it does in the proxy.
// Invariants    A reply covers all known groups, or it is an error. Groups without slots may be
//               unrelated, so the definitions of one are never copied to another.
// Threads       The main loop's thread.
// Failure       An error reply is passed on as a value. An error means that there is no reply.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "programs/dashboard/desk.h"

namespace banyan::dashboard {

struct IndexScope {
  std::int64_t database = 0;
  std::string group = {};  // one of several groups without slots; empty: all of them
};

using OnIndexReply = std::function<void(const Result<resp::Value>& reply)>;

// `words` are a search command that changes nothing. The reply is in RESP2.
void call_indexes(ApiContext& context, const IndexScope& scope, client::Words words,
                  OnIndexReply on_reply);

// Returns the servers and Sentinel groups that the user has named, but that have never answered.
// Without slots, nothing shows whether they hold keys that a reply lacks.
std::vector<std::string> unheard_origins(const ApiContext& context, const IndexScope& scope);

}  // namespace banyan::dashboard
