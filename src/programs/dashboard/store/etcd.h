// Etcd: a client for etcd 3 that uses its JSON gateway.
//
// How it works  Calls go to one server until it fails, and then to the next one. A call that could
//               not be sent goes to the other servers in turn. With a user, calls wait for a token.
//               If etcd rejects the token, the call is repeated once with a new one.
// Threads       The event loop's thread.
// Failure       The text names the server and the cause, and never contains the password.
//               Errc::closed: nothing was sent. Errc::no_auth: access was refused. Errc::syntax:
//               etcd does not accept this request. Errc::timed_out: whatever the cause, the call
//               may have been carried out.
// Callbacks     Never run inside call().
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/env.h"
#include "base/http_client.h"
#include "programs/dashboard/store/etcd_reply.h"
#include "programs/dashboard/store/store_place.h"
#include "resp/value.h"

namespace banyan::dashboard {

class Etcd {
 public:
  // Checking a password costs etcd a tenth of a second or more, so a wrong one is not sent often.
  static constexpr Duration kLoginTimeout = 3s, kLoginPause = 2s;

  using OnReply = std::move_only_function<void(Result<resp::Value> reply)>;

  Etcd(Loop& loop, std::unique_ptr<HttpClient> client, StorePlace place)
      : loop_(loop), place_(std::move(place)), client_(std::move(client)) {}

  // `method` is a path such as "kv/range", and `body` is JSON. `timeout` applies to each server.
  void call(const char* method, std::string body, Duration timeout, OnReply on_reply);

 private:
  struct Call {
    const char* method;
    std::string body;
    Duration timeout;
    OnReply on_reply;
    bool is_login = false, is_repeated = false;
    std::string token = {};
    std::map<std::size_t, std::string> unreachable = {};  // causes, by server
  };

  void start(Call call);
  void log_in();
  void end_login(const Result<resp::Value>& reply);
  void send(Call call, std::size_t server);
  void on_unanswered(Call call, std::size_t server, const Error& error);
  void on_refused(Call call, std::size_t server, const EtcdRefusal& refusal);
  void leave(std::size_t server);
  std::string describe(std::size_t server, Bytes cause) const;

  Loop& loop_;
  const StorePlace place_;
  std::size_t current_ = 0;

  std::optional<std::string> token_;  // empty: etcd has no authentication; none: a login is due
  std::vector<Call> waiting_;         // calls that wait for the login in progress
  std::optional<Error> login_error_;  // returned instead of logging in until next_login_
  Instant next_login_{};
  const std::unique_ptr<HttpClient> client_;
};

// Returns a numeric member of an object. In etcd's JSON numbers are texts, and 0 is left out.
std::int64_t number(const resp::Value& object, Bytes name);

}  // namespace banyan::dashboard
