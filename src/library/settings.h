// Settings: what the users' Options have collected.
//
// Threads   A value.
#pragma once

#define BANYAN_INSIDE  // its names stand in banyan::v1 alone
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
  std::string error;  // why they cannot be used
  client::Deployment deployment;
  std::optional<Places> places;  // of a ring
  topology::Members members;     // of it
  banyan::Duration timeout = 10s;
  int transaction_attempts = 1000;
  std::size_t cache_bytes = std::size_t{64} << 20;
  TlsOptions tls;
  net::PeerName tls_name;

  // With the placement of a ring.
  client::Deployment complete() const;
};

}  // namespace banyan::v1::detail
