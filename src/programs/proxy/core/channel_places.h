// Decides on which servers the proxy subscribes to a channel, and which of their messages it passes
// on, so that a subscriber receives each message once.
//
// How it works  Sharded groups do not forward messages to each other, and a script publishes on the
//               group of its keys. Every channel is therefore subscribed on all groups. The nodes
//               of a cluster forward all messages except keyspace events, so only the channels and
//               patterns of events are subscribed on all primaries.
// Threads       Only the worker's thread uses it.
#pragma once

#include <vector>

#include "client/subscriptions.h"

namespace banyan::proxy {

// Returns true for sharded groups, unless the clients are pinned to a slot.
bool hears_all_groups(const client::Router& router);

// The first place is that of the messages which clients publish, except in a ring.
std::vector<client::Place> find_places(const client::Router& router, client::Subscriber::Way way,
                                       Bytes name);

// Returns whether a message that has arrived from the subscriber at `place` is for the clients.
bool is_passed_on(const client::Router& router, client::Place place,
                  const client::Message& message);

}  // namespace banyan::proxy
