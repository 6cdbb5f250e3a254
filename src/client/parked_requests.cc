#include "client/parked_requests.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::client {

void ParkedRequests::add(Request& request) {
  requests_.push_back(&request);
  by_sender_.add(request);
}

void ParkedRequests::park(Request& request, Duration pause) {
  CHECK(request.number != 0 && request.link == nullptr);
  Request::Delay& delay = request.delay();
  delay.not_before = loop_.now() + pause;
  if (!delay.rejection) {
    detours_.add();
    delay.not_before = last_until_ = std::max(delay.not_before, last_until_);
  }
  if (!std::exchange(request.is_parked, true)) add(request);
  wake_.ring_by(delay.not_before);
}

void ParkedRequests::reject(Request& request, Error error) {
  request.delay().rejection = Failure{.error = std::move(error), .may_have_run = false};
  park(request, 0us);
}

void ParkedRequests::reject_waiting(const Error& error) {
  for (Request* const request : requests_)
    if (!request->delay().rejection) reject(*request, error);
}

void ParkedRequests::resume() {
  last_until_ = {};
  for (Request* request : requests_) request->delay().not_before = {};
  is_resuming_ = !empty();
  if (is_resuming_) wake_.ring_by(loop_.now());
}

void ParkedRequests::take_due(const std::function<void(Request&)>& proceed) {
  std::vector<Request*> parked;
  parked.swap(requests_);
  by_sender_.clear();
  is_resuming_ = false;
  // Restore the order in which the requests were started, since they may have been refused in
  // another.
  std::ranges::sort(parked, {}, &Request::number);
  DCHECK(std::ranges::adjacent_find(parked) == parked.end());
  const Instant now = loop_.now();
  for (Request* request : parked) {
    CHECK(request->is_parked);
    if (request->answer != nullptr && request->delay().not_before > now) {
      add(*request);
      wake_.ring_by(request->delay().not_before);
      continue;
    }
    request->is_parked = false;
    proceed(*request);
  }
}

}  // namespace banyan::client
