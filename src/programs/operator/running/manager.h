// Manager: the running operator. It takes part in the election, gives each resource a Keeper, tells
// the keepers what the watches report, and serves the pages for probes and metrics.
//
// Threads   The main loop has the connections to the API server, the watches and the pages. One
//           further thread campaigns, and one lists the resources.
// Failure   It logs what fails, and keeps trying.
#pragma once

#include <list>

#include "http/server.h"
#include "programs/operator/running/keeper.h"
#include "programs/operator/running/watch.h"

namespace banyan::kubernetes {

class Manager {
 public:
  Manager(net::KernelEnv& env, ApiConnection& connection, const CommandLine& told);

  // Returns only if it cannot start. The process may end at any moment, and does so without
  // waiting for the passes.
  Error run();

 private:
  using Key = std::pair<std::string, std::string>;  // namespace and name

  bool leads() const;
  bool is_watched(Bytes plural) const;
  void on_change(const Kind& kind, const Object& object, bool is_edit);
  [[noreturn]] void campaign();
  [[noreturn]] void supervise();
  Result<> add_keepers(const Api& api);
  http::Response answer(const http::Request& request);
  std::string metrics();

  net::KernelEnv& env_;
  ApiConnection& connection_;
  const CommandLine& told_;
  Office office_;
  std::list<Watch> watches_;
  std::atomic<Instant> leads_until_{};
  std::atomic<bool> is_ending_ = false, must_list_ = true;
  std::mutex mutex_;  // for keepers_
  std::map<Key, Keeper> keepers_;
};

}  // namespace banyan::kubernetes
