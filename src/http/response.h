// Response: an HTTP/1.1 response.
//
// Threads   None; values and pure functions.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"

namespace banyan::http {

enum class Status : std::uint16_t {
  ok = 200,
  not_modified = 304,
  bad_request = 400,
  unauthorized = 401,
  forbidden = 403,
  not_found = 404,
  method_not_allowed = 405,
  conflict = 409,
  content_too_large = 413,
  uri_too_long = 414,
  too_many_requests = 429,
  headers_too_large = 431,
  not_implemented = 501,
  bad_gateway = 502,
  unavailable = 503,
  version_not_supported = 505,
};

struct Response {
  Status status = Status::ok;
  std::string body = {};
  std::string type = "text/plain; charset=utf-8";
  std::string headers = {};  // additional headers, each with its CR LF
  bool is_stream = false;    // the body continues with what Server::stream() sends
  // Whether a browser may keep the body. It must still ask before each use, with the ETag.
  bool may_be_kept = false;
};

// The status line and the headers, with the blank line. `now` is for the header Date.
std::string head_of(const Response& response, bool keeps_alive, UnixMs now);

// "Not Found"
const char* reason_of(Status status);

}  // namespace banyan::http
