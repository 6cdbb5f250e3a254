// Backends: the servers of a pool, as one worker reaches them.
//
// Vocabulary   An *access* is what a server connection must agree in to serve a client: protocol,
//              database, user. Each access has a Router of its own, since replies of one protocol
//              cannot be turned into those of another. A client that tracks keys has an access for
//              itself: what the servers say on its connections concerns what it has read.
//              So has one that wants certain writes: each of them holds up its connection.
//              A backend is *replaced* when the pool gets other servers. Sessions go on with it
//              until their requests are answered and their transactions have ended.
// Invariants   All backends that are not replaced leave the same servers out of the ring.
// Threads      The loop's.
// Failure      What a server refuses to an access is found by the first command.
#pragma once

#include <compare>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/rng.h"
#include "client/router.h"
#include "programs/proxy/core/channels.h"
#include "programs/proxy/core/hot_values.h"
#include "programs/proxy/core/server_log.h"
#include "programs/proxy/core/statistics.h"
#include "programs/proxy/pinning/key_prefix.h"
#include "proxy_settings/settings.h"

namespace banyan::proxy {

struct Access {
  int protocol = 2;
  std::int64_t database = 0;
  std::string user = {}, password = {};      // of the client itself; both empty: the pool's
  std::uint64_t tracker = 0;                 // the client that tracks; 0: none
  std::vector<client::Words> tracking = {};  // its CLIENT TRACKING, in their order
  std::uint64_t writer = 0;                  // the client that wants certain writes; 0: none
  client::Words durability = {};             // its CLIENT DURABILITY
  std::string pin = {};                      // see Pool::pin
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
      : router(loop, deployment, seed), channels(loop, router) {}

  client::Router router;
  Channels channels;
  std::unique_ptr<HotValues> hot;     // null: all replies come from servers
  std::unique_ptr<KeyPrefix> prefix;  // null unless its clients are pinned to a slot
  std::size_t first_origin = 0;       // of the pool's ring; its only one if its clients are pinned
  std::size_t sessions = 0;           // that use it
  bool is_proven = false;             // a server has let it in
  bool is_replaced = false;           // by one for other servers: sessions leave when they can
  Instant unused_since{};
};

class Backends {
 public:
  Backends(Loop& loop, std::shared_ptr<const Pool> pool, std::uint64_t seed,
           const Operation& operation, ServerLog& log);

  const Pool& pool() const { return *pool_; }
  // Before the first request.
  void connect();
  // What clients get in the place of a reply beyond --max-reply.
  const std::string& too_large() const { return reply_bound_.error; }
  // What the pool is from now on.
  void change(std::shared_ptr<const Pool> pool, bool keeps_servers);
  // Sessions pause as soon as they have nothing under way.
  void hold_up(bool on) {
    for (auto& [access, backend] : backends_) backend->is_replaced = on;
  }
  bool has_replaced() const { return !replaced_.empty(); }
  bool is_idle() const;
  void add_counters(PoolCounters& sum) const;
  Access first_access() const;
  // Stays until it has been without sessions for a while.
  Backend& find(const Access& access);
  // For a login: what an earlier one has met there does not count.
  Backend& begin(const Access& access);
  // For messages, protocol and database make no difference.
  Channels& channels(const Access& access);
  // A server has refused this access. Its backend ends with the turn, unless it is in use.
  void on_refused(const Access& access) { refused_.push_back(access); }
  // At the end of a turn.
  void flush() {
    unflushed_.flush();
    if (!refused_.empty()) [[unlikely]]
      forget_refused();
  }
  // Not inside a callback of a Router.
  void forget_unused();

  PoolCounters counters;  // what its sessions count, and backends that are no more have counted

 private:
  // Whether nothing of it is in use.
  static bool is_free(const Backend& backend) {
    return backend.sessions == 0 && backend.router.is_idle() && backend.channels.is_idle();
  }

  std::unique_ptr<Backend> make_backend(const Access& access);
  void on_event(const client::Router& from, const client::ServerEvent& event);
  void test_servers_of_channels(Backend& backend);
  void forget_refused();
  void keep_traffic_of(const Backend& backend);
  struct Unheard final : client::Answer {
    void on_reply(Bytes) override {}
    void on_failure(const client::Failure&) override {}
  };

  Loop& loop_;
  ServerLog& log_;
  client::FlushList unflushed_;
  std::vector<Access> refused_;
  std::vector<Address> ejected_;
  Unheard unheard_;
  std::shared_ptr<const Pool> pool_;
  Rng rng_;
  client::ReplyBound reply_bound_;
  std::map<Access, std::unique_ptr<Backend>> backends_;
  std::vector<std::unique_ptr<Backend>> replaced_;
};

}  // namespace banyan::proxy
