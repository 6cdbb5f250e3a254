// RemoteServer: a running server that is asked one command after the other. For programs that
// people type, which have nothing else to do until the reply is there.
//
// Threads   The caller's, which waits; the connection lives on the loop of another one.
// Failure   Result: no connection, no reply in time, or an error as reply. The next question opens
//           a new connection if the old one has ended.
#pragma once

#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/env.h"
#include "resp/value.h"

namespace banyan::doctor {

using Fields = std::map<std::string, std::string>;

struct Access {
  Address address{};
  std::string user{}, password{};  // no password: the server is not told any
  bool is_encrypted = false;       // with TLS, as Env::set_tls() has configured it
};

class RemoteServer {
 public:
  // `loop` is one of Env::start_worker.
  RemoteServer(Loop& loop, Access access);
  ~RemoteServer();
  RemoteServer(const RemoteServer&) = delete;
  RemoteServer& operator=(const RemoteServer&) = delete;

  Result<resp::Value> ask(std::vector<std::string> words, Duration within = 5s);
  // INFO: its fields by name.
  Result<Fields> info(const std::string& section = "all");
  // CONFIG GET: settings and their values.
  Result<Fields> config(const std::string& pattern);

  const Access& access() const { return access_; }
  std::string name() const {
    return access_.address.path.empty() ? access_.address.to_string() : access_.address.path;
  }

 private:
  class Link;

  const Access access_;
  Loop& loop_;
  std::shared_ptr<Link> link_;  // used on the loop only
};

// The names and values of a flat array or a map: a reply of CONFIG GET, SENTINEL MASTER.
Fields fields_of(const resp::Value& reply);
// The lines "name:value" of INFO, CLUSTER INFO.
Fields fields_in(Bytes text);
// "" when there is none.
const std::string& field(const Fields& fields, const std::string& name);
std::int64_t number(const Fields& fields, const std::string& name);  // 0 when it is none

// "Valkey 9.1.0", from the section Server of INFO.
inline std::string product_of(const Fields& info) {
  if (info.contains("banyan_version")) return "Banyan " + field(info, "banyan_version");
  return info.contains("valkey_version") ? "Valkey " + field(info, "valkey_version")
                                         : "Redis " + field(info, "redis_version");
}

}  // namespace banyan::doctor
