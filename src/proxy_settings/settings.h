// The settings of a proxy: its pools, and what applies to all of them. Every kind of configuration
// file and command line is converted to this form.
//
// Vocabulary   A *pool* is an address for clients together with the servers that serve it.
// Threads      It is immutable once created, and shared by all workers.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/router.h"
#include "proxy_settings/operation.h"

namespace banyan::proxy {

// Parses the value of --reads or of the key `reads`.
Result<client::ReadFrom> parse_reads(Bytes way);

// How far a replica may lag and still answer reads, unless the operator sets another limit.
inline constexpr Duration kDefaultLagMax = 1s;

struct HotLimits {
  std::size_t keys = 0, bytes = 0;  // 0 if nothing is cached
};

struct Pool {
  std::string name;
  Address listen = {};
  std::optional<Address> tls_listen = {};  // a further address, for TLS connections
  unsigned unix_permissions = 0;           // of a Unix socket; with 0, the umask decides
  int backlog = 512;
  bool keeps_alive = true;  // TCP keepalive towards clients
  // The code of a failure says whether the request may have run. Otherwise it is ERR, as in
  // Twemproxy.
  bool has_outcome_codes = true;

  client::Deployment servers = {};
  // For a ring, `members` has the names by which keys are distributed, in the order of
  // servers.origins. `scheme` names the method, such as "ketama:fnv1a_64", or "modula:murmur:{}"
  // with a tag. servers.placement is derived from both.
  topology::Members members = {};
  std::string scheme = {};
  std::optional<topology::Tag> tag = {};  // of --hash-tag
  Duration timeout = 0us;                 // for each request; 0 for none
  std::string password = {};              // that clients must send; empty for none
  std::string password_file = {};         // that `password` is read from at the start
  bool connects_early = false;            // connect before the first request
  client::ReadFrom reads = client::ReadFrom::primary;
  std::vector<std::string> readers = {};  // the users to which `reads` applies; empty for all
  bool reads_own_writes = false;          // even with reads from replicas; needs servers.lag_max
  HotLimits hot = {};                     // the limits of the cache of hot values
  bool is_non_atomic = false;             // some requests with keys on several shards are split

  // The keys of a *pinned* client are all on the shard that its tag selects.
  std::string pin = {};                                            // the tag, or empty
  std::map<std::string, std::string, std::less<>> user_pins = {};  // override `pin` for these users
  const std::string& pin_of(Bytes user) const {
    const auto found = user_pins.find(user);
    return found == user_pins.end() ? pin : found->second;
  }
};

struct Settings {
  std::vector<Pool> pools;
  unsigned workers = 1;
  std::vector<std::string> warnings = {};  // for the log, about settings that may be surprising
  Operation operation = {};
};

}  // namespace banyan::proxy
