// Builds the HttpRequest that posts JSON to a server which is known by its Address.
//
// Threads   None; a pure function.
// Failure   None here. HttpClient refuses the request if the address has no valid host.
#pragma once

#include <string>

#include "base/env.h"
#include "base/http_client.h"

namespace banyan::http {

// `target` is "/path?query". The request uses plain HTTP.
HttpRequest json_post(const Address& to, Bytes target, std::string body, Duration timeout);

}  // namespace banyan::http
