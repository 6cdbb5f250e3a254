// Builds the HttpRequest that posts JSON to a server which is known by its Address.
//
// Threads   None; a pure function.
// Failure   None here. HttpClient refuses the request if the address has no valid host.
#pragma once

#include <optional>
#include <string>

#include "base/env.h"
#include "base/http_client.h"

namespace banyan::http {

// `target` is "/path?query". The request uses HTTPS if `tls` is set, and plain HTTP otherwise.
HttpRequest json_post(const Address& to, Bytes target, std::string body, Duration timeout,
                      const std::optional<HttpTls>& tls = {});

}  // namespace banyan::http
