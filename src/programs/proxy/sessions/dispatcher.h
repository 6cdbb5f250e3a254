// Dispatcher: decides what happens to each request of one client. A request is forwarded, refused,
// queued in a transaction, answered by the proxy, or postponed until earlier ones are answered.
//
// Vocabulary   A command is *simple* if it has keys, does not block, and does not change the state
//              of the connection. Most requests are simple, and they take the inline path below.
// Invariants   The Guard checks each request once, even if the request is postponed.
// Threads      Only the worker's thread uses it.
// Failure      A request that is refused gets an error reply.
#pragma once

#include "client/control_keys.h"
#include "programs/proxy/core/client.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/core/request.h"

namespace banyan::proxy {

class Dispatcher {
 public:
  // Returns false if the request is postponed. The caller must then offer the same request again,
  // before any other. Requires ReplyQueue::may_start_request().
  bool run(Client& client, const Request& request) {
    if (may_forward(client, request) && client.login().guard() == nullptr &&
        client.login().backend().prefix == nullptr && !touches_control_key(client, request) &&
        client.tracking().caching() == client::Caching::as_usual) [[likely]] {
      if (may_split(client, request)) [[unlikely]]
        return run_with_checks(client, request);
      forward(client, request);
      return true;
    }
    return run_with_checks(client, request);
  }

 private:
  // Returns true if the command is simple, and the client's state lets it go to a server.
  static bool may_forward(Client& client, const Request& request) {
    const client::CommandFacts* const facts = request.facts;
    const bool is_simple = facts != nullptr && facts->first_key != 0 && !facts->blocks &&
                           !facts->changes_connection && facts->count_at == 0 &&
                           facts->first_key != client::CommandFacts::kContainer;
    return is_simple && request.raw.size() < kLargeRequest && is_free(client);
  }
  static bool may_split(Client& client, const Request& request) {
    return client.login().backend().splits && request.facts != nullptr &&
           request.facts->has_many_keys() && is_free(client);
  }
  static bool is_free(Client& client) {
    return client.login().is_logged_in() && !client.transaction().is_in_multi() &&
           !client.is_in_subscriber_mode();
  }
  static bool touches_control_key(Client& client, const Request& request) {
    return client.login().router().deployment().slots != 0 &&
           client::touches_control_key(request.facts, request.words);
  }
  static bool start(Client& client, const Request& request);
  bool run_admitted(Client& client, const Request& request);
  bool run_with_checks(Client& client, const Request& request);

  bool is_postponed_ = false;  // the next request has been offered before, and passed the Guard
};

}  // namespace banyan::proxy
