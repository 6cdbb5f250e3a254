// Request: one HTTP/1.1 request, parsed from the bytes that a client has sent.
//
// Vocabulary   The *head* is the request line and the headers, up to the blank line.
// Invariants   The result, including any error, does not depend on how the input is split into
//              pieces. A head has at most kHeadBytesMax bytes. If a request announces a body, its
//              connection is closed after the response.
// Threads      None; pure functions.
// Failure      The result has the status to respond with. The rest of the input must then be
//              ignored.
#pragma once

#include <cstddef>
#include <forward_list>
#include <string>

#include "base/bytes.h"
#include "http/response.h"

namespace banyan::http {

inline constexpr std::size_t kHeadBytesMax = 8 * 1024;

// Views of the input. KeptRequest must copy each of them.
struct Request {
  Bytes method = {};
  Bytes path = {};   // "/metrics", as it was sent; "*" for OPTIONS
  Bytes query = {};  // the part after the first '?'
  // The values of these headers; empty if they were not sent.
  Bytes host = {}, authorization = {}, content_type = {}, if_none_match = {};
  std::size_t body_size = 0;  // as Content-Length announces it
  bool is_chunked = false;    // a body of unknown size follows; see chunked.h
  Bytes body = {};            // the body of a POST, which the Server fills in
  bool keeps_alive = true;
  bool accepts_gzip = false;
};

// A copy of a Request that owns its bytes, for a handler that needs them after it has returned.
class KeptRequest {
 public:
  explicit KeptRequest(const Request& request);
  KeptRequest(const KeptRequest&) = delete;
  KeptRequest& operator=(const KeptRequest&) = delete;

  const Request& request() const { return request_; }

 private:
  std::forward_list<std::string> texts_;
  Request request_;
};

struct Parsed {
  enum class Outcome : std::uint8_t { need_more, request, error };
  Outcome outcome = Outcome::need_more;
  Request request = {};
  std::size_t consumed = 0;            // the length of the request in the input
  Status error = Status::bad_request;  // if that is the outcome
};

Parsed parse_request(Bytes input);

// Returns whether If-None-Match names `tag`, which includes its quotes. Weak tags match too.
bool has_cached(const Request& request, Bytes tag);

}  // namespace banyan::http
