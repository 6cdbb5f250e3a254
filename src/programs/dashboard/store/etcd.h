// Etcd: calls to the servers of an etcd 3, over their JSON gateway.
//
// How it works  One server is asked until it fails; then the next one.
// Threads       The loop's.
// Failure       As HttpClient has it: Errc::closed: nothing was sent; else the call may have been
//               carried out. The text names the server.
#pragma once

#include <string>
#include <vector>

#include "base/env.h"
#include "base/http_client.h"
#include "resp/value.h"

namespace banyan::dashboard {

class Etcd {
 public:
  using OnReply = std::move_only_function<void(Result<resp::Value> reply)>;

  // Requires: `servers` is not empty.
  Etcd(std::unique_ptr<HttpClient> client, std::vector<Address> servers)
      : servers_(std::move(servers)), client_(std::move(client)) {}

  // `method`: "kv/range"; `body`: its JSON.
  void call(const char* method, std::string body, Duration patience, OnReply on_reply);

 private:
  const std::vector<Address> servers_;
  std::size_t current_ = 0;
  const std::unique_ptr<HttpClient> client_;
};

// Keys and values travel in base64.
std::string to_base64(Bytes bytes);
std::string from_base64(Bytes text);

// Returns a numeric member of an object. In etcd's JSON numbers are texts, and 0 is left out.
std::int64_t number(const resp::Value& object, Bytes name);

}  // namespace banyan::dashboard
