// Options: which servers a Client uses, and how.
//
// Threads   A value. It must not be read while another thread changes it.
// Failure   An invalid address is reported when a Client is constructed from the options.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include <banyan/calls.h>

namespace banyan::v1 {

// Determines when the server replies to a write.
enum class Durability : int {
  async,   // when the primary has run it
  quorum,  // when a majority of the group has it
  fsync,   // when it is on the primary's disk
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
  // Sets the name that CLIENT LIST shows for the connections.
  Options& client_name(std::string_view name) {
    detail::set_name(*settings_, name);
    return *this;
  }
  // Sets the timeout of each call, including retries and redirections (default: 10 s), and the
  // timeout of each attempt to connect (default: 2 s).
  Options& timeout(Interval call, Interval connect = Duration(2000)) {
    detail::set_timeouts(*settings_, call.length(), connect.length());
    return *this;
  }
  Options& protocol(int version) {  // RESP 2 (the default) or 3
    detail::set_protocol(*settings_, version);
    return *this;
  }
  // Sets the availability zone of this program and the maximum lag of a replica, for nearest() and
  // replica(). A lag of 0 sets no limit.
  Options& zone(std::string_view name, Interval lag_max = Duration(0)) {
    detail::set_replica_reads(*settings_, name, lag_max.length());
    return *this;
  }
  // Makes nearest() and replica() see this client's own writes. Reads go to the primary until a
  // replica is known to have those writes. This requires the `lag_max` of zone().
  Options& own_writes(bool on) {
    detail::set_own_writes(*settings_, on);
    return *this;
  }
  // Sets CLIENT DURABILITY, which requires Banyan servers. A write that is not confirmed within
  // `timeout` fails, although it may have run. For quorum, `nodes` is the size of the group; 0 uses
  // the number of nodes that the primary has seen.
  Options& durability(Durability level, Interval timeout = Duration(1000), int nodes = 0) {
    detail::set_durability(*settings_, level, timeout.length(), nodes);
    return *this;
  }
  // Retries writes even if they may have run. Use this only if all writes are idempotent.
  Options& repeat_writes(bool on) {
    detail::set_repeat_writes(*settings_, on);
    return *this;
  }
  // transaction() fails after this many attempts in which a watched key has changed (default:
  // 1000).
  Options& transaction_attempts(int attempts) {
    detail::set_transaction_attempts(*settings_, attempts);
    return *this;
  }
  Options& cache(std::size_t bytes) {  // the size limit for cached(); default: 64 MiB
    detail::set_cache(*settings_, bytes);
    return *this;
  }
  // Sets the TLS files, in PEM format. If `authority` is empty, the system's authorities are
  // trusted. The server's certificate must contain `name`, which defaults to the host of the
  // address.
  Options& tls(std::string_view authority, std::string_view certificate = {},
               std::string_view key = {}, std::string_view name = {}) {
    detail::set_tls(*settings_, {authority, certificate, key, name, true});
    return *this;
  }
  // Accepts any certificate that the authority has signed, without checking the name in it.
  Options& tls_without_name(std::string_view authority, std::string_view certificate = {},
                            std::string_view key = {}) {
    detail::set_tls(*settings_, {authority, certificate, key, {}, false});
    return *this;
  }

  const detail::Settings& settings() const { return *settings_; }

 private:
  std::shared_ptr<detail::Settings> settings_;
};

// How the keys of a ring are distributed. Each scheme places keys exactly as the named program
// does, so existing data is found.
enum class Places : int {
  ketama,      // Twemproxy's defaults: fnv1a_64, ketama
  modula,      // Twemproxy's modula, with fnv1a_64
  jedis,       // ShardedJedis
  rendezvous,  // the Ring of go-redis
  codis,       // 1024 slots, divided by weight in the order of the servers
};

// A set of independent servers over which the keys are distributed. Each member may be a Sentinel
// group.
class Ring {
 public:
  explicit Ring(Places places) : settings_(detail::make_ring(static_cast<int>(places))) {}
  // Adds a member. If `name` is empty, the member is identified by its position in the list for
  // Places::jedis, and otherwise by its host and port.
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
