// RequestInput: the bytes that a client has sent and that have not been run as requests yet.
//
// Vocabulary   Input is *held* when it is not a whole request yet, or when it has to wait. It is
//              *paused* when it waits for something other than more input: for a reply, for the
//              client to read, or for the next turn.
// Invariants   Requests that arrive whole and can start at once are never copied into it.
// Threads      It does not use threads.
// Failure      A protocol error is final.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "programs/proxy/core/held_input.h"
#include "resp/request_parser.h"

namespace banyan::proxy {

class RequestInput {
 public:
  using Outcome = resp::RequestParser::Outcome;

  // Parses the first request of `bytes`, which are either held().front() or, if nothing is held,
  // freshly read. A client that has not logged in may send only small requests.
  Outcome parse(Bytes bytes, bool is_logged_in, std::vector<Bytes>& words) {
    words.clear();
    return parser_.parse(bytes, {.authenticated = is_logged_in}, words);
  }
  // These two describe the outcome of the last parse().
  std::size_t parsed_bytes() const { return parser_.consumed(); }
  std::string protocol_error() const { return parser_.error(); }

  const HeldInput& held() const { return held_; }
  void hold(Bytes bytes) { held_.append(bytes, !is_paused_); }
  // Makes a request the next one again. Requires that no later one has been parsed in part.
  void put_back(Bytes request) {
    held_.prepend(request);
    is_paused_ = true;
  }
  // Drops bytes from the beginning of held().front().
  void release(std::size_t count) { held_.remove(count); }
  // Makes held().front() longer. Returns false if nothing more is held.
  bool extend_front() { return held_.extend_front(); }

  bool is_paused() const { return is_paused_; }
  void set_paused(bool is_paused) { is_paused_ = is_paused; }

  // The input has ended when the client has closed its side, or the connection has broken.
  bool has_ended() const { return has_ended_; }
  // Returns false if the input had already ended.
  bool end() { return !std::exchange(has_ended_, true); }

 private:
  resp::RequestParser parser_;
  HeldInput held_;
  bool is_paused_ = false;
  bool has_ended_ = false;
};

}  // namespace banyan::proxy
