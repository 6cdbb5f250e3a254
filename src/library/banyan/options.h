// Options: which servers a Client uses, and how.
//
// Threads   A value; not while it is changed.
// Failure   A wrong address is told when a Client is made of it.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <banyan/calls.h>

namespace banyan::v1 {

// When a write is answered.
enum class Durability : int {
  async,   // the primary has run it
  quorum,  // a majority of the group has it
  fsync,   // it is on the disk of the primary
};

namespace detail {
struct Settings;
BANYAN_API std::shared_ptr<Settings> make_settings(std::string_view url);
BANYAN_API std::shared_ptr<Settings> copy(const Settings& settings);
BANYAN_API void set_login(Settings& settings, std::string_view user, std::string_view password);
BANYAN_API void set_sentinel_login(Settings& settings, std::string_view user,
                                   std::string_view password);
BANYAN_API void set_name(Settings& settings, std::string_view name);
BANYAN_API void set_timeouts(Settings& settings, Duration call, Duration connect);
BANYAN_API void set_protocol(Settings& settings, int version);
BANYAN_API void set_replica_reads(Settings& settings, std::string_view zone, Duration lag_max);
BANYAN_API void set_own_writes(Settings& settings, bool on);
BANYAN_API void set_durability(Settings& settings, Durability level, Duration timeout, int nodes);
BANYAN_API void set_repeat_writes(Settings& settings, bool on);
BANYAN_API void set_transaction_attempts(Settings& settings, int attempts);
BANYAN_API void set_cache(Settings& settings, std::size_t bytes);
struct TlsFiles {
  std::string_view authority, certificate, key, name;
  bool checks_name;
};
BANYAN_API void set_tls(Settings& settings, const TlsFiles& files);
BANYAN_API std::shared_ptr<Settings> make_ring(int places);
BANYAN_API void add_member(Settings& ring, std::string_view url, int weight, std::string_view name);
}  // namespace detail

class Options {
 public:
  // redis://[user:password@]host[:port][/database]   rediss:// with TLS   unix:///path
  // redis+sentinel://s1[:port],s2/group              redis+cluster://node1[:port],node2
  Options(std::string_view url) : settings_(detail::make_settings(url)) {}
  Options(const std::string& url) : Options(std::string_view(url)) {}
  Options(const char* url) : Options(std::string_view(url)) {}
  explicit Options(std::shared_ptr<detail::Settings> settings) : settings_(std::move(settings)) {}
  Options(const Options& other) : settings_(detail::copy(*other.settings_)) {}
  Options& operator=(const Options&) = delete;

  Options& user(std::string_view name, std::string_view password) {
    detail::set_login(*settings_, name, password);
    return *this;
  }
  Options& sentinel_user(std::string_view name, std::string_view password) {
    detail::set_sentinel_login(*settings_, name, password);
    return *this;
  }
  // As CLIENT LIST shows it.
  Options& client_name(std::string_view name) {
    detail::set_name(*settings_, name);
    return *this;
  }
  // Of each call, repeats and redirections included (10 s); and of each attempt to connect (2 s).
  Options& timeout(Interval call, Interval connect = Duration(2000)) {
    detail::set_timeouts(*settings_, call.length(), connect.length());
    return *this;
  }
  Options& protocol(int version) {  // 2 or 3; 2 unless it is said
    detail::set_protocol(*settings_, version);
    return *this;
  }
  // For nearest() and replica(): where this program is, and how old the data may be (0: any age).
  Options& zone(std::string_view name, Interval lag_max = Duration(0)) {
    detail::set_replica_reads(*settings_, name, lag_max.length());
    return *this;
  }
  // nearest() and replica() find what this client has written: until a replica is known to have it,
  // its primary answers. Needs the `lag_max` of zone().
  Options& own_writes(bool on) {
    detail::set_own_writes(*settings_, on);
    return *this;
  }
  // As CLIENT DURABILITY; the servers must be Banyan. A write that is not confirmed within
  // `timeout` fails, and may have run. `nodes`: of the group, for quorum; 0: as many as the primary
  // has seen.
  Options& durability(Durability level, Interval timeout = Duration(1000), int nodes = 0) {
    detail::set_durability(*settings_, level, timeout.length(), nodes);
    return *this;
  }
  // Also repeat writes that may have run. Only for programs whose writes do no harm twice.
  Options& repeat_writes(bool on) {
    detail::set_repeat_writes(*settings_, on);
    return *this;
  }
  // transaction() gives up when a watched key has changed in so many attempts (1000).
  Options& transaction_attempts(int attempts) {
    detail::set_transaction_attempts(*settings_, attempts);
    return *this;
  }
  Options& cache(std::size_t bytes) {  // the most that cached() keeps; 64 MiB
    detail::set_cache(*settings_, bytes);
    return *this;
  }
  // Files in PEM. Without an authority, the system's count. `name` is what the server's certificate
  // must say, if not the host of the address.
  Options& tls(std::string_view authority, std::string_view certificate = {},
               std::string_view key = {}, std::string_view name = {}) {
    detail::set_tls(*settings_, {authority, certificate, key, name, true});
    return *this;
  }
  // Any certificate of the authority is taken, whatever name it has.
  Options& tls_without_name(std::string_view authority, std::string_view certificate = {},
                            std::string_view key = {}) {
    detail::set_tls(*settings_, {authority, certificate, key, {}, false});
    return *this;
  }

  const detail::Settings& settings() const { return *settings_; }

 private:
  std::shared_ptr<detail::Settings> settings_;
};

// How the keys of a ring are spread; each finds them where the other programs have put them.
enum class Places : int {
  ketama,      // Twemproxy's defaults: fnv1a_64, ketama
  modula,      // Twemproxy's modula, with fnv1a_64
  jedis,       // ShardedJedis
  rendezvous,  // the Ring of go-redis
  codis,       // 1024 slots, divided by weight in the order of the servers
};

// Independent servers that share the keys. Each may be a Sentinel group.
class Ring {
 public:
  explicit Ring(Places places) : settings_(detail::make_ring(static_cast<int>(places))) {}
  // Without a name, its place among the servers (jedis) or its host and port count.
  Ring& server(std::string_view url, int weight = 1, std::string_view name = {}) {
    detail::add_member(*settings_, url, weight, name);
    return *this;
  }
  Options options() const { return Options(detail::copy(*settings_)); }
  operator Options() const { return options(); }

 private:
  std::shared_ptr<detail::Settings> settings_;
};

}  // namespace banyan::v1
