// Decides on which of a Router's servers a channel is subscribed.
//
// Threads   Only the event loop's thread.
#pragma once

#include <memory>
#include <vector>

#include "client/router.h"
#include "client/subscriber.h"

namespace banyan::client {

// Returns the places at which to subscribe so that each message of a channel arrives once.
std::vector<Place> find_channel_places(const Router& router, Subscriber::Way way, Bytes name);

// The Subscriber listens to the primary of `place`, and follows failovers. It must not outlive the
// Router.
std::unique_ptr<Subscriber> make_subscriber(Loop& loop, const Router& router, Place place,
                                            Subscriber::OnMessage on_message);

}  // namespace banyan::client
