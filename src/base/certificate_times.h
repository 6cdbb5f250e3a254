// CertificateTimes: a time for each of the certificate files of a program. If a file has several
// certificates, the one that expires first counts.
//
// Threads   None; a value.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "base/bytes.h"

namespace banyan {

// In seconds, by the role of the file: "server", "client" or "ca". It is a Unix time where it is
// stored, and the time that is left where it is shown.
using CertificateTimes = std::map<std::string, std::int64_t>;

// An expired certificate has 0 seconds left.
inline CertificateTimes seconds_left(CertificateTimes ends, std::int64_t unix_s) {
  for (auto& [role, time] : ends) time = std::max<std::int64_t>(time - unix_s, 0);
  return ends;
}

inline constexpr Bytes kCertificateMetric = "banyan_certificate_expires_in_seconds";
inline constexpr Bytes kCertificateMetricHelp = "The time until a loaded certificate expires.";

inline std::string certificate_field(Bytes role) {
  return "tls_" + std::string(role) + "_cert_expires_in_seconds";
}

// Returns the section TLS of INFO.
inline std::string certificate_lines(const CertificateTimes& left) {
  std::string lines;
  for (const char* const role : {"server", "client", "ca"})
    if (const auto found = left.find(role); found != left.end())
      lines += certificate_field(role) + ":" + std::to_string(found->second) + "\r\n";
  return lines;
}

}  // namespace banyan
