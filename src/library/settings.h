// Settings: the values that an Options object has collected.
//
// Threads   A value.
#pragma once

#define BANYAN_INSIDE  // keeps the public names inside banyan::v1
#include <banyan/client.h>

#include <algorithm>
#include <optional>
#include <string>

#include "base/tls_options.h"
#include "client/router.h"
#include "net/tls_context.h"

namespace banyan::v1::detail {

// Limits a length to the range from zero to a century, which can be added to the time of any clock,
// even one that counts nanoseconds.
constexpr Duration bounded(Duration length) {
  return std::clamp<Duration>(length, Duration(0), std::chrono::years(100));
}

struct Settings {
  std::string error;  // why the settings are invalid, or empty
  client::Deployment deployment;
  std::optional<Places> places;  // set for a ring
  topology::Members members;     // the members of the ring
  banyan::Duration timeout = 10s;
  int transaction_attempts = 1000;
  std::size_t cache_bytes = std::size_t{64} << 20;
  TlsOptions tls;
  net::PeerName tls_name;

  // Returns the deployment, with the placement added if it is a ring.
  client::Deployment complete() const;
};

}  // namespace banyan::v1::detail
