// Certificates: when the certificates that the server has loaded expire, and whether their files
// have changed since.
//
// Threads   The main worker changes it, alone on the node.
// Failure   A file that cannot be read counts as empty; loading it reports the error.
#pragma once

#include <cstdint>

#include "base/certificate_times.h"
#include "base/env.h"
#include "config/settings.h"

namespace banyan::node {

class Certificates {
 public:
  // After they were loaded, or that was tried.
  void note_files(Files& files, const config::Tls& settings) {
    digest_ = digest_of(files, settings);
  }
  void note_loaded(Files& files, const config::Tls& settings, CertificateTimes ends) {
    note_files(files, settings);
    ends_ = std::move(ends);
  }
  bool have_changed(Files& files, const config::Tls& settings) const {
    return digest_of(files, settings) != digest_;
  }
  // Empty without TLS.
  CertificateTimes left_at(UnixMs now) const { return seconds_left(ends_, now / 1000); }

 private:
  static std::uint64_t digest_of(Files& files, const config::Tls& settings);

  std::uint64_t digest_ = 0;
  CertificateTimes ends_;
};

}  // namespace banyan::node
