// ServerLog: logs and counts each time that a server becomes unreachable, is ejected or replaced,
// or comes back.
//
// Invariants   Every Router of a pool reports the same change, but it is logged and counted once.
// Threads      Any thread may use it.
// Failure      None.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "base/env.h"
#include "client/server_events.h"
#include "programs/proxy/core/usage.h"

namespace banyan::proxy {

class ServerLog {
 public:
  explicit ServerLog(Env& env) : env_(env) {}

  // `usage` belongs to the calling worker.
  void note(const std::string& pool, const client::ServerEvent& event, Usage& usage);

 private:
  struct State {
    bool is_lost = false, is_ejected = false, is_replaced = false;
  };
  // Updates the state of the server. Returns the change for the log, or an empty text.
  std::string apply(const std::string& pool, const client::ServerEvent& event, Usage& usage);

  Env& env_;
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, State> states_;  // by pool and address
};

}  // namespace banyan::proxy
