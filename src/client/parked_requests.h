// ParkedRequests: the requests that no server can take at present, and the timer that wakes them.
//
// Vocabulary   A *rejected* request has failed, and is parked only so that its Answer is called on
//              a later turn of the loop. The others *wait* for a server.
// Invariants   A request is in the list once, and no connection holds it meanwhile. A waiting
//              request is not due before any that was parked earlier, and due requests continue in
//              the order in which they were started.
// Threads      Only the event loop's thread.
// Failure      None.
// Callbacks    `on_due` never runs inside a call.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "client/alarm.h"
#include "client/detours.h"
#include "client/request.h"

namespace banyan::client {

class ParkedRequests {
 public:
  // `on_due` is called when a request may be due. It must call take_due().
  ParkedRequests(Loop& loop, Detours& detours, Task on_due)
      : loop_(loop), detours_(detours), wake_(loop, std::move(on_due)) {}

  bool empty() const { return requests_.empty(); }
  // Returns whether a request that `request` must follow is waiting. A request without a sender
  // must follow those that are about to be resumed.
  bool would_overtake(const Request& request) const {
    if (is_resuming_ && request.command.sender == 0 && request.only == nullptr) return true;
    return by_sender_.has_earlier(request,
                                  [](const Request& other) { return !other.delay().rejection; });
  }

  // Parks `request` for at least `pause`, unless resume() is called first.
  void park(Request& request, Duration pause);
  // Parks a request that has not run, so that it fails with `error` on a later turn.
  void reject(Request& request, Error error);
  void reject_waiting(const Error& error);
  // Makes all requests due.
  void resume();

  // Removes the requests that are due or no longer awaited, and passes each to `proceed`, which may
  // park it again.
  void take_due(const std::function<void(Request&)>& proceed);

 private:
  void add(Request& request);

  std::vector<Request*> requests_;
  RequestsBySender by_sender_;  // the same requests
  Loop& loop_;
  Detours& detours_;
  Alarm wake_;
  bool is_resuming_ = false;  // between resume() and take_due()
  Instant last_until_{};      // when the waiting request that was parked last is due
};

}  // namespace banyan::client
