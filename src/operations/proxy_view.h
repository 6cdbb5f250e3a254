// ProxyView: what is known about one proxy.
//
// Threads   None; it is a value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/certificate_times.h"

namespace banyan::operations {

struct ProxyView {
  // A draining proxy still serves, but it is not offered to clients.
  enum class State : std::uint8_t { waiting, up, draining, down };

  std::string address;
  State state = State::waiting;
  std::optional<std::int64_t> clients = {}, requests_per_s = {};
  std::string error = {};              // why it is down, or why it has no figures
  CertificateTimes certificates = {};  // the time that they have left
};

}  // namespace banyan::operations
