// RequestPool: the Request objects of a Router. They are reused, so that starting a command
// allocates nothing in the steady state.
//
// Vocabulary   A request is *live* from acquire() until release(), and *spare* otherwise. A live
//              request is *awaited* until it is cancelled or times out.
// Invariants   The number of a request is 0 exactly while it is spare. Numbers increase with every
//              acquire(). A spare request is not parked. Requests never move in memory.
// Threads      None.
// Failure      None.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "client/request.h"

namespace banyan::client {

// Identifies one use of a Request object. It stays safe to use after that request has ended.
struct RequestTicket {
  Request* request = nullptr;
  std::uint64_t number = 0;

  bool is_awaited() const {
    return request != nullptr && request->number == number && request->answer != nullptr;
  }
};

class RequestPool {
 public:
  // Returns an empty string that reuses the buffer of an earlier command.
  std::string take_buffer() {
    std::string buffer;
    if (!spare_.empty()) buffer.swap(spare_.back()->command.bytes);
    buffer.clear();
    return buffer;
  }

  // `owner` must be the same in every call.
  Request& acquire(RequestOwner& owner, Command&& command, Answer& answer) {
    if (spare_.empty()) spare_.push_back(&requests_.emplace_back(owner));
    Request& request = *spare_.back();
    DCHECK(request.number == 0 && &request.owner == &owner);
    spare_.pop_back();
    if (!spare_.empty()) fetch_lines(spare_.back(), 3);  // for the next command
    newest_ = &request;
    request.command = std::move(command);
    request.answer = &answer;
    request.used_next = &answer;
    request.number = ++last_number_;
    return request;
  }

  void release(Request& request) {
    CHECK(request.number != 0 && !request.is_parked);
    request.number = 0;
    if (request.command.bytes.capacity() > kKeptBytes) std::string().swap(request.command.bytes);
    request.answer = nullptr;
    request.only = request.target = request.server = nullptr;
    request.link = nullptr;
    request.forget_delay();
    spare_.push_back(&request);
  }

  std::size_t count_live() const { return requests_.size() - spare_.size(); }
  std::uint64_t last_number() const { return last_number_; }
  // Returns the request of the last acquire(), which may be spare again, or null before the first.
  const Request* newest() const { return newest_; }
  // These include the spare requests.
  const std::deque<Request>& all() const { return requests_; }
  std::deque<Request>& all() { return requests_; }

  // Returns whether a connection holds a user's request whose route passes the test. Requests that
  // are no longer awaited count too, because they may still run.
  bool has_sent(const RouteTest& test) const {
    return std::ranges::any_of(requests_, [&](const Request& request) {
      return request.number != 0 && request.link != nullptr && request.only == nullptr &&
             test(request.command.place, *request.server);
    });
  }

 private:
  static constexpr std::size_t kKeptBytes = 1024;  // the largest buffer that a spare request keeps

  std::deque<Request> requests_;
  std::vector<Request*> spare_;
  Request* newest_ = nullptr;
  std::uint64_t last_number_ = 0;
};

}  // namespace banyan::client
