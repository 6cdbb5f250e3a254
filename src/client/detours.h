// Detours: keeps track of the events after which a later command could overtake an earlier one.
//
// Vocabulary   A *detour* is such an event: a command has to wait or to be repeated, or a place
//              gets another server. A request is *on a detour* from the second time that it is sent
//              until it is released.
// Invariants   The count never decreases. The list holds exactly the requests whose `is_on_detour`
//              is set.
// Threads      None.
// Failure      None.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "client/server.h"

namespace banyan::client {

class Detours {
 public:
  std::uint64_t count() const { return count_; }
  void add() { ++count_; }

  void on_send(Request& request) {
    if (std::exchange(request.was_sent_before, true) && !std::exchange(request.is_on_detour, true))
      requests_.push_back(&request);
  }
  void on_release(Request& request) {
    request.was_sent_before = false;
    if (!std::exchange(request.is_on_detour, false)) return;
    const std::size_t erased = std::erase(requests_, &request);
    CHECK(erased == 1);
  }

  // Returns whether a request that `request` must follow is on a detour over another connection.
  // That request may still come to `server`, because the nodes of a cluster learn at different
  // times where a slot is.
  bool would_overtake(const Request& request, Server& server) const {
    return !requests_.empty() && request.command.sender != 0 &&
           std::ranges::any_of(requests_, [&](const Request* other) {
             return request.must_follow(*other) && other->link != server.shared_link();
           });
  }

 private:
  std::uint64_t count_ = 0;
  std::vector<const Request*> requests_;
};

}  // namespace banyan::client
