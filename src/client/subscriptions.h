// Where channels are subscribed among the servers of a Router.
//
// Threads   The loop's.
#pragma once

#include <memory>
#include <vector>

#include "client/router.h"
#include "client/subscriber.h"

namespace banyan::client {

// The places at which each message of a channel comes once.
std::vector<Place> find_channel_places(const Router& router, Subscriber::Way way, Bytes name);

// It listens to the primary of `place`, also after a failover. Must not outlive the Router.
std::unique_ptr<Subscriber> make_subscriber(Loop& loop, const Router& router, Place place,
                                            Subscriber::OnMessage on_message);

}  // namespace banyan::client
