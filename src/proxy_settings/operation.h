// Operation: the settings of a proxy that do not belong to a pool. They stay the same as long as
// the process runs.
//
// Threads   It is immutable once created, and shared by all workers.
#pragma once

#include <optional>
#include <vector>

#include "base/env.h"
#include "base/tls_options.h"
#include "proxy_settings/limits.h"

namespace banyan::proxy {

struct Operation {
  std::optional<Address> metrics = {};  // where /metrics and /health are served

  std::size_t clients_max = 0;                   // connected at once; 0 for no limit
  std::size_t reply_max = 0;                     // in bytes; 0 for no limit
  std::size_t memory_max = 512UL * 1024 * 1024;  // bytes that are held for all clients together
  std::vector<Limit> limits = {};
  TlsOptions tls = {};
  std::string acl_file = {};  // empty if the servers check the users

  std::string options_digest = {};  // see options/digest.h

  Duration drain = 0us;  // how long requests in progress may continue after SIGTERM
  // Where a proxy that drains sends its clients. The port 0 stands for the one that a client uses.
  std::optional<Address> drain_to = {};

  // The threshold of the slow log, which is off without it.
  std::optional<Duration> slower_than = {};
  bool coalesces = true;  // busy workers may sleep briefly, so that requests share a turn

  // Returns the encoded error for a reply that exceeds `reply_max`.
  std::string too_large() const {
    return "-LIMIT --max-reply " + std::to_string(reply_max) +
           " is exceeded; the command has run\r\n";
  }
  bool has_limits() const { return reply_max != 0 || !limits.empty(); }
  // Returns true if the proxy measures how long requests take.
  bool is_timed() const { return metrics.has_value() || slower_than.has_value(); }
};

}  // namespace banyan::proxy
