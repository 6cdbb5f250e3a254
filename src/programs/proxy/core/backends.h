// Backends: one worker's connections to the servers of a pool.
//
// Vocabulary   An *access* is what a server connection must match in order to serve a client: the
//              protocol, the database and the user. Each access has its own Router, because replies
//              cannot be converted from one protocol to the other. A client that tracks keys has an
//              access of its own, because the invalidations on its connections concern only the
//              keys that it has read. So does a client that has set CLIENT DURABILITY, because each
//              of its writes blocks the connection until it is confirmed.
//              A backend is *replaced* when the pool gets other servers. Sessions keep using it
//              until their requests are answered and their transactions have ended.
// Invariants   All backends that are not replaced have ejected the same servers from the ring.
// Threads      Only the worker's thread uses it.
// Failure      If a server refuses an access, the first command sent with that access fails.
#pragma once

#include <compare>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/rng.h"
#include "client/router.h"
#include "programs/proxy/core/channels.h"
#include "programs/proxy/core/statistics.h"
#include "programs/proxy/hot/hot_values.h"
#include "programs/proxy/links/key_waits.h"
#include "programs/proxy/links/server_log.h"
#include "programs/proxy/links/topologies.h"
#include "programs/proxy/pinning/key_prefix.h"
#include "proxy_settings/settings.h"
#include "search/coordinator/turns.h"

namespace banyan::proxy {

struct Access {
  int protocol = 2;
  std::int64_t database = 0;
  // The client's own login; both are empty for the pool's login.
  std::string user = {}, password = {};
  std::uint64_t tracker = 0;                 // the id of the tracking client, or 0
  std::vector<client::Words> tracking = {};  // that client's CLIENT TRACKING commands, in order
  std::uint64_t writer = 0;       // the id of the client that has set CLIENT DURABILITY, or 0
  client::Words durability = {};  // that client's CLIENT DURABILITY command
  std::string pin = {};           // see Pool::pin
  bool has_own_login() const { return !user.empty() || !password.empty(); }
  bool is_tracking() const { return tracker != 0; }
  bool is_shared() const { return tracker == 0 && writer == 0; }
  void stop_tracking() {
    tracker = 0;
    tracking.clear();
  }
  auto operator<=>(const Access&) const = default;
};

struct Backend {
  Backend(Loop& loop, const client::Deployment& deployment, std::uint64_t seed)
      : router(loop, deployment, seed),
        channels(loop, router),
        key_waits(loop, router),
        searches(loop) {
    if (deployment.has_slots()) router.set_on_route_changed([this] { channels.follow_soon(); });
  }

  client::Router router;
  Channels channels;
  KeyWaits key_waits;
  search::Turns searches;
  std::unique_ptr<HotValues> hot;     // null if all replies come from servers
  std::unique_ptr<KeyPrefix> prefix;  // null unless its clients are pinned to a slot
  // The index of its first origin in the pool's ring; a pinned backend has only that one.
  std::size_t first_origin = 0;
  std::size_t sessions = 0;  // the number of sessions that use it
  bool splits = false;       // it runs requests whose keys are in several places (--non-atomic)
  bool is_accepted = false;  // a server has accepted its access
  // The pool has other servers now, so sessions leave as soon as they can.
  bool is_replaced = false;
  Instant unused_since{};
};

class Backends {
 public:
  Backends(Loop& loop, std::shared_ptr<const Pool> pool, std::uint64_t seed,
           const Operation& operation, ServerLog& log, Topologies& topologies);

  const Pool& pool() const { return *pool_; }
  // Begins to discover the servers, because those in the URL may be gone before a client arrives.
  void start();
  // Connects to the servers without waiting for the first request.
  void connect();
  // Returns the error that clients get instead of a reply that exceeds --max-reply.
  const std::string& too_large() const { return reply_bound_.error; }
  // Adopts new settings for the pool.
  void change(std::shared_ptr<const Pool> pool, bool keeps_servers);
  // While this is on, each session pauses as soon as it has no request in progress.
  void hold_up(bool on) {
    for (auto& [access, backend] : backends_) backend->is_replaced = on;
  }
  bool has_replaced() const { return !replaced_.empty(); }
  bool is_idle() const;
  void add_counters(PoolCounters& sum) const;
  // Whether the proxy has learned of the Sentinels and nodes that the URLs do not name. Until then,
  // it depends on those that they name.
  bool knows_all_servers();
  std::string link_errors();  // the lines of INFO
  Access first_access() const;
  // Returns the backend for `access`. It is kept until it has had no sessions for a while.
  Backend& find(const Access& access);
  // Like find(), for a login. An idle backend that no server has accepted is created anew, so that
  // the failure of an earlier login does not affect this one.
  Backend& begin(const Access& access);
  // Returns the subscriptions for `access`. The protocol and database do not matter for messages.
  Channels& channels(const Access& access);
  // Records that a server has refused this access. Its backend is destroyed at the end of the turn,
  // unless it is in use.
  void on_refused(const Access& access) { refused_.push_back(access); }
  // Sends the requests of this turn. The worker calls it at the end of each turn.
  void flush() {
    unflushed_.flush();
    if (!refused_.empty()) [[unlikely]]
      forget_refused();
  }
  // Destroys the backends that are no longer used. It must not be called from a Router's callback.
  void forget_unused();

  PoolCounters counters;  // counted by the sessions, plus the traffic of destroyed backends

 private:
  // Returns true if no session, request or subscription uses the backend.
  static bool is_free(const Backend& backend) {
    return backend.sessions == 0 && backend.router.is_idle() && backend.channels.is_idle();
  }

  std::unique_ptr<Backend> make_backend(const Access& access);
  void share_topology();
  void on_event(const client::Router& from, const client::ServerEvent& event, bool is_of_pool);
  void test_servers_of_channels(Backend& backend);
  void forget_refused();
  void keep_traffic_of(const Backend& backend);
  struct IgnoredAnswer final : client::Answer {
    void on_reply(Bytes) override {}
    void on_failure(const client::Failure&) override {}
  };

  Loop& loop_;
  ServerLog& log_;
  Topologies& topologies_;
  client::FlushList unflushed_;
  std::vector<Access> refused_;
  std::vector<Address> ejected_;
  IgnoredAnswer ignored_answer_;
  std::shared_ptr<const Pool> pool_;
  Instant searching_since_;  // for the servers of `pool_`
  Rng rng_;
  client::ReplyBound reply_bound_;
  std::map<Access, std::unique_ptr<Backend>> backends_;
  std::vector<std::unique_ptr<Backend>> replaced_;
};

}  // namespace banyan::proxy
