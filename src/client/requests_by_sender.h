// RequestsBySender: a set of requests, in which those that a request must follow are found without
// looking at the requests of other senders.
//
// Invariants   Requests without a sender are not kept, since no request must follow them.
// Threads      None.
// Failure      None.
#pragma once

#include <algorithm>
#include <unordered_map>
#include <vector>

#include "base/check.h"
#include "client/request.h"

namespace banyan::client {

class RequestsBySender {
 public:
  void add(const Request& request) {
    if (request.command.sender != 0) lists_[request.command.sender].push_back(&request);
  }
  void remove(const Request& request) {
    if (request.command.sender == 0) return;
    const auto list = lists_.find(request.command.sender);
    CHECK(list != lists_.end());
    const std::size_t erased = std::erase(list->second, &request);
    CHECK(erased == 1);
    if (list->second.empty()) lists_.erase(list);
  }
  void clear() { lists_.clear(); }

  // Returns whether `request` must follow one of the requests that pass the test.
  template <class Test>
  bool has_earlier(const Request& request, Test test) const {
    if (lists_.empty()) [[likely]]
      return false;
    const auto list = lists_.find(request.command.sender);
    return list != lists_.end() && std::ranges::any_of(list->second, [&](const Request* other) {
             return request.must_follow(*other) && test(*other);
           });
  }

 private:
  std::unordered_map<std::uint64_t, std::vector<const Request*>> lists_;
};

}  // namespace banyan::client
