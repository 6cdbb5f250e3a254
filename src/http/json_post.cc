#include "http/json_post.h"

#include <fmt/core.h>

namespace banyan::http {
namespace {

// Delimiters are escaped, so that a malformed host cannot be read as another host and a path. The
// percent sign also occurs in valid addresses, before the zone of an IPv6 address.
std::string authority_of(const Address& address) {
  if (!address.path.empty()) return "localhost";
  std::string authority;
  for (const char c : address.to_string()) {
    if (Bytes("/?#@%").contains(c)) {
      authority += fmt::format("%{:02X}", int{c});
    } else {
      authority += c;
    }
  }
  return authority;
}

}  // namespace

HttpRequest json_post(const Address& to, Bytes target, std::string body, Duration timeout,
                      const std::optional<HttpTls>& tls) {
  return {.method = "POST",
          .url = fmt::format("{}://{}{}", tls ? "https" : "http", authority_of(to), target),
          .unix_socket = to.path,
          .headers = {{"Content-Type", "application/json"}},
          .body = std::move(body),
          .timeout = timeout,
          .tls = tls.value_or(HttpTls())};
}

}  // namespace banyan::http
