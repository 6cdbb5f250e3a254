// ServerLog: logs and counts that a server is lost, ejected or replaced, and that it is back.
//
// Invariants   Every Router of a pool reports the same change, but it is logged and counted once.
// Threads      Any.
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
  // Returns what is new about the server, or an empty text.
  std::string apply(const std::string& pool, const client::ServerEvent& event, Usage& usage);

  Env& env_;
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, State> states_;  // by pool and address
};

}  // namespace banyan::proxy
