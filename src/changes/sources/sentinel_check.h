// SentinelCheck: tells the operator why a program finds no primary through the Sentinels of a URL.
// A Router just goes on searching if a login is refused or a certificate does not fit.
//
// How it works  For each Sentinel, it logs in, asks for the primary, and logs in to that too. It
//               begins again after a failure, and when the connection to the primary has ended.
// Threads       The loop's.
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

  // Does nothing if `servers` has no Sentinels. `option` is the one that gives their password.
  void watch(const client::Deployment& servers, const std::string& option);

 private:
  class Probe;

  Loop& loop_;
  const Log log_;
  std::vector<std::unique_ptr<Probe>> probes_;
};

}  // namespace banyan::changes
