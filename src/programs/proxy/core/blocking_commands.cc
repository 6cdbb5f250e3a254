#include "programs/proxy/core/blocking_commands.h"

#include "base/check.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/core/reply_text.h"

namespace banyan::proxy {

void forward_blocking(Client& client, const Request& request) {
  ReplyQueue& replies = client.replies();
  CHECK(replies.is_empty());
  if (client.input().has_ended()) return client.connection().end_later();
  PendingReply& reply = replies.begin(request.raw.size());
  follow_write(client, reply, request.facts);
  replies.hold_up_later_requests();
  client::CallOptions options = call_options(client, request);
  options.timeout = kForever;
  const client::Router::Ticket ticket =
      client::run_command(client.login().router(), request.facts, request.words, options, reply);
  replies.mark_as_blocked(reply, ticket);
}

bool unblock(Client& client, bool is_error) {
  if (!client.replies().is_blocked()) return false;
  client.replies().unblock(is_error ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n"
                                    : null_array(client.login().protocol()));
  return true;
}

}  // namespace banyan::proxy
