// What a proxy is told to do: its pools, and what holds for all of them. Whatever file or command
// line it comes from ends here.
//
// Vocabulary   A *pool* is an address for clients with the servers behind it.
// Threads      Immutable once made; shared by all workers.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/router.h"
#include "proxy_settings/operation.h"

namespace banyan::proxy {

// Where reads go, in the words of users.
Result<client::ReadFrom> parse_reads(Bytes way);

// How old the data of a replica may be, unless the operator says otherwise.
inline constexpr Duration kDefaultLagMax = 1s;

struct HotLimits {
  std::size_t keys = 0, bytes = 0;  // 0: nothing is kept
};

struct Pool {
  std::string name;
  Address listen = {};
  std::optional<Address> tls_listen = {};  // for encrypted connections, beside it
  unsigned unix_permissions = 0;           // of a Unix socket; 0: the process's umask decides
  int backlog = 512;
  bool keeps_alive = false;  // TCP keepalive towards clients

  client::Deployment servers = {};
  // Of a ring, beside servers.origins: the names that keys are spread by. And how they are:
  // "ketama:fnv1a_64", "modula:murmur:{}" with a tag. servers.placement follows from both.
  topology::Members members = {};
  std::string scheme = {};
  std::optional<topology::Tag> tag = {};  // of --hash-tag
  Duration timeout = 0us;                 // of a request; 0: none
  std::string password = {};              // that clients have to give; empty: none
  std::string password_file = {};         // that `password` is read from at the start
  bool connects_early = false;            // before the first request
  client::ReadFrom reads = client::ReadFrom::primary;
  std::vector<std::string> readers = {};  // the users that `reads` is for; empty: all
  bool reads_own_writes = false;          // also from replicas; needs servers.lag_max
  HotLimits hot = {};                     // of values that the proxy answers itself

  // The keys of a *pinned* client are all on the shard that its tag selects.
  std::string pin = {};                                            // the tag; empty: none
  std::map<std::string, std::string, std::less<>> user_pins = {};  // in its place, by user
  const std::string& pin_of(Bytes user) const {
    const auto found = user_pins.find(user);
    return found == user_pins.end() ? pin : found->second;
  }
};

struct Settings {
  std::vector<Pool> pools;
  unsigned workers = 1;
  std::vector<std::string> warnings = {};  // for the log: what may surprise
  Operation operation = {};
};

}  // namespace banyan::proxy
