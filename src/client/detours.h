// Detours: keeps track of the events after which a later command could overtake an earlier one.
//
// Vocabulary   A *detour* is such an event: a command has to wait or be retried, or a place is
//              assigned to another server. A request is *on a detour* from the second time that it
//              is sent until it is released. A request that waits for its reply from a replaced
//              primary, or on a retired connection, is also on a detour.
// Invariants   The count never decreases. The list holds exactly the requests whose `is_on_detour`
//              is set.
// Threads      None.
// Failure      None.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "client/requests_by_sender.h"

namespace banyan::client {

class Detours {
 public:
  std::uint64_t count() const { return count_; }
  void add() { ++count_; }

  void on_send(Request& request) {
    if (std::exchange(request.was_sent_before, true)) include(request);
  }
  void include(Request& request) {
    if (!std::exchange(request.is_on_detour, true)) requests_.add(request);
  }
  void on_release(Request& request) {
    request.was_sent_before = false;
    if (std::exchange(request.is_on_detour, false)) requests_.remove(request);
  }

  // Returns whether a request that `request` must follow is on a detour over a connection other
  // than `link`, which is null for a new one. That request may still come to the same server,
  // because the nodes of a cluster learn at different times where a slot is.
  bool would_overtake(const Request& request, const Link* link) const {
    return requests_.has_earlier(request,
                                 [link](const Request& other) { return other.link != link; });
  }

 private:
  std::uint64_t count_ = 0;
  RequestsBySender requests_;
};

}  // namespace banyan::client
