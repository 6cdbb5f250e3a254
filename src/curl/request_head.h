// RequestHead: the URL and the headers of an HttpRequest, checked and in the form that libcurl
// takes. libcurl copies the method, the target and the headers into the request unchecked.
//
// Vocabulary   The *origin* of a URL is "scheme://host:port", and its *target* is the rest.
// Invariants   No part of a RequestHead contains a line break or a zero byte.
// Threads      None; values and pure functions.
// Failure      The error says which part of the request is invalid. It does not quote the values of
//              headers or the target, which may be secret.
#pragma once

#include <string>
#include <vector>

#include "base/http_client.h"

namespace banyan::curl {

struct RequestHead {
  std::string origin, target;
  std::vector<std::string> header_lines;  // in the notation of CURLOPT_HTTPHEADER
};

Result<RequestHead> make_request_head(const HttpRequest& request);

// Returns the server of a request as errors name it: the path of its Unix socket, or the host and
// port as the URL has them. It also works for an invalid request.
std::string address_of(const HttpRequest& request);

}  // namespace banyan::curl
