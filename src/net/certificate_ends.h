// When the certificates in the files of a program expire.
//
// Threads   Any.
// Failure   A file that cannot be read, or has no certificate, is left out.
#pragma once

#include "base/certificate_times.h"
#include "base/env.h"

namespace banyan::net {

// A path may be empty.
CertificateTimes read_certificate_ends(Files& files, const std::string& server,
                                       const std::string& client, const std::string& authority);

}  // namespace banyan::net
