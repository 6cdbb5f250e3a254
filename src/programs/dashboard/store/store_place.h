// StorePlace: where a shared Store is, and how the dashboard gains access to it. Users write
//
//     etcd://[user[:password]@]host[:port],host2/name         2379 without a port
//     etcds://...                                             the same with TLS
//     zookeeper://[user[:password]@]host[:port],host2/name    2181 without a port
//
// The name distinguishes deployments, and may contain slashes. User and password may be
// percent-encoded, and must be if they contain a slash or a percent sign.
//
// Invariants   No error quotes the URL, because it may contain a password.
// Threads      None; pure functions.
// Failure      The error tells the user what is wrong with the URL or the options.
#pragma once

#include <string>
#include <vector>

#include "base/env.h"
#include "base/http_client.h"

namespace banyan::dashboard {

// What options say in addition to the URL.
struct StoreAccess {
  std::string user = {}, password_file = {};
  HttpTls tls = {};
};

struct StorePlace {
  enum class Kind : std::uint8_t { etcd, zookeeper };

  Kind kind = Kind::etcd;
  std::vector<Address> servers = {};  // never empty
  std::string name = "banyan";
  std::string user = {}, password = {};  // without a user, the dashboard does not log in
  bool is_encrypted = false;
  HttpTls tls = {};
};

// Decodes the user or the password of a URL.
Result<std::string> decode_percents(Bytes text);

// Whether `place` is a URL, so that several dashboards may use it. Otherwise it names a file.
bool is_shared(Bytes place);

// Returns what the URL and the options say together. The password file is not read.
Result<StorePlace> parse_store_url(Bytes url, const StoreAccess& access);

// Checks a URL or the name of a file against the options.
Result<> check_store(Bytes place, const StoreAccess& access);

}  // namespace banyan::dashboard
