// ServerLog: what the workers of a proxy know of its servers. It logs each time that a server
// becomes unreachable, refuses the proxy, is ejected or replaced, or comes back, and it keeps the
// errors of the links for INFO.
//
// Invariants   Every Router of a pool reports the same change, but it is logged once. The refusal
//              of a client's own login is that client's business, and no error of the link.
// Threads      Any thread may use it.
// Failure      None.
#pragma once

#include <map>
#include <mutex>
#include <set>
#include <span>
#include <string>

#include "base/env.h"
#include "base/link_error.h"
#include "client/router.h"

namespace banyan::proxy {

inline constexpr Bytes kKnowsOnlyUrl =
    "the proxy knows only the Sentinels or nodes in its URL, and cannot serve if they fail; it "
    "learns the others when one of them answers it, which may take a login in the URL or "
    "--sentinel-password";

class ServerLog {
 public:
  explicit ServerLog(Env& env) : env_(env) {}

  // `is_of_pool` says that the reporting Router logs in as the pool's settings say, and not as a
  // client has asked. Returns true if the server has just been lost, ejected or replaced.
  bool note(const std::string& pool, const client::ServerEvent& event, bool is_of_pool,
            Instant now);
  // Logs when the pool begins or ceases to depend on the servers that its URLs name.
  void note_knowledge(const std::string& pool, bool knows_all);
  // Returns the lines of INFO for the failing links to the servers that these Routers still use.
  // Each such server gets a PING, because an idle proxy would not notice that it is back.
  std::string review(const std::string& pool, std::span<client::Router* const> routers,
                     Instant now);

 private:
  struct State {
    bool is_lost = false, is_ejected = false, is_replaced = false;
    bool has_client_logins = false;  // clients log in themselves, so the pool needs no password
    LinkError error;
  };
  // Updates the state of the server. Returns the change for the log, or an empty text.
  std::string apply(const std::string& pool, const client::ServerEvent& event, bool is_of_pool,
                    Instant now);

  Env& env_;
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, State> states_;  // by pool and address
  std::set<std::string> ignorant_;  // the pools of which the log has said kKnowsOnlyUrl
};

}  // namespace banyan::proxy
