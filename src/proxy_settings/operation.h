// Operation: what operators tell a proxy beside its pools. It holds as long as the process runs.
//
// Threads   Immutable once made; shared by all workers.
#pragma once

#include <optional>
#include <vector>

#include "base/env.h"
#include "base/tls_options.h"
#include "proxy_settings/limits.h"

namespace banyan::proxy {

struct Operation {
  std::optional<Address> metrics = {};  // where /metrics and /health are served

  std::size_t clients_max = 0;                   // at once; 0: any number
  std::size_t reply_max = 0;                     // bytes; 0: any size
  std::size_t memory_max = 512UL * 1024 * 1024;  // bytes that are held for all clients together
  std::vector<Limit> limits = {};
  TlsOptions tls = {};
  std::string acl_file = {};  // empty: the servers know the users

  Duration drain = 0us;  // for so long after SIGTERM, the requests that have begun may end

  std::optional<Duration> slower_than = {};  // for the slow log, which is off without it
  bool coalesces = true;  // busy workers may sleep briefly, so that requests share a turn

  // An encoded error; it names the limit.
  std::string too_large() const {
    return "-LIMIT --max-reply " + std::to_string(reply_max) +
           " is exceeded; the command has run\r\n";
  }
  bool has_limits() const { return reply_max != 0 || !limits.empty(); }
  // Whether it is measured how long requests take.
  bool is_timed() const { return metrics.has_value() || slower_than.has_value(); }
};

}  // namespace banyan::proxy
