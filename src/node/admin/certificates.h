// Certificates: when the certificates that the server has loaded expire, and whether their files
// have changed since.
//
// Threads   The main worker changes it, alone on the node.
// Failure   A file that cannot be read counts as empty; loading it reports the error.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "base/env.h"
#include "config/settings.h"

namespace banyan::node {

class Certificates {
 public:
  // After they were loaded, or that was tried.
  void note_files(Files& files, const config::Tls& settings) {
    digest_ = digest_of(files, settings);
  }
  void note_loaded(Files& files, const config::Tls& settings);
  bool have_changed(Files& files, const config::Tls& settings) const {
    return digest_of(files, settings) != digest_;
  }
  // The section TLS of INFO; empty without TLS.
  std::string info(UnixMs now) const;

 private:
  static std::uint64_t digest_of(Files& files, const config::Tls& settings);

  std::uint64_t digest_ = 0;
  std::array<std::optional<std::int64_t>, 3> expiries_;  // server, client, CA; in Unix seconds
};

}  // namespace banyan::node
