// RemoteServer: a blocking connection to a running server, which sends one command at a time. It is
// meant for command-line tools, which have nothing else to do until the reply arrives.
//
// Threads   The calling thread waits. The connection runs on the loop of another thread.
// Failure   A failure to connect, a timeout and an error reply are all returned as errors. The next
//           command opens a new connection if the old one has ended.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/line.h"

namespace banyan::doctor {

using Fields = std::map<std::string, std::string>;

struct Access {
  Address address{};
  std::string user{}, password{};  // without a password, no AUTH is sent
  bool is_encrypted = false;       // with TLS, as Env::set_tls() has configured it
};

class RemoteServer {
 public:
  // `loop` must come from Env::start_worker().
  RemoteServer(Loop& loop, Access access);
  ~RemoteServer();
  RemoteServer(const RemoteServer&) = delete;
  RemoteServer& operator=(const RemoteServer&) = delete;

  Result<resp::Value> ask(const std::vector<std::string>& words, Duration within = 5s);
  // Returns the fields of INFO by name.
  Result<Fields> info(const std::string& section = "all");
  // Returns the settings and values that CONFIG GET reports.
  Result<Fields> config(const std::string& pattern);

  const Access& access() const { return access_; }
  std::string name() const {
    return access_.address.path.empty() ? access_.address.to_string() : access_.address.path;
  }

 private:
  const Access access_;
  Loop& loop_;
  std::unique_ptr<client::ServerLine> line_;  // used on the loop only
};

// Returns the names and values of a flat array or a map, such as the reply to CONFIG GET or
// SENTINEL MASTER.
Fields fields_of(const resp::Value& reply);
// Parses the "name:value" lines of INFO or CLUSTER INFO.
Fields fields_in(Bytes text);
// Returns an empty text if the field is missing.
const std::string& field(const Fields& fields, Bytes name);
// 0 if it is missing or not a number.
std::int64_t number(const Fields& fields, const std::string& name);

// Returns a text such as "Valkey 9.1.0", from the Server section of INFO.
inline std::string product_of(const Fields& info) {
  if (info.contains("banyan_version")) return "Banyan " + field(info, "banyan_version");
  return info.contains("valkey_version") ? "Valkey " + field(info, "valkey_version")
                                         : "Redis " + field(info, "redis_version");
}

}  // namespace banyan::doctor
