// SentinelCheck: logs why a program finds no primary through the Sentinels of a URL. A Router does
// not do that; it keeps searching if a login is refused or a certificate is rejected.
//
// How it works  Every few seconds the check asks each Sentinel for the primary, and pings that
//               primary.
// Threads       The loop's thread.
// Failure       A log line, which is not repeated while the reason stays the same.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "client/deployment.h"

namespace banyan::changes {

class SentinelCheck {
 public:
  using Log = std::function<void(const std::string&)>;
  SentinelCheck(Loop& loop, Log log);
  ~SentinelCheck();

  // Does nothing if `servers` has no Sentinels. `option` names the command-line option that sets
  // their password.
  void watch(const client::Deployment& servers, const std::string& option);

 private:
  class Probe;

  Loop& loop_;
  const Log log_;
  std::vector<std::unique_ptr<Probe>> probes_;
};

}  // namespace banyan::changes
