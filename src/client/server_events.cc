#include "client/server_events.h"

#include <algorithm>
#include <array>

namespace banyan::client {
namespace {

// Returns the error among `replies` with which a server refuses the connection, if there is one.
Bytes refusal_of_connection(Bytes replies, bool is_sentinel) {
  // A Sentinel gets only our own questions, so any error makes it useless. An unknown group shows
  // in the second reply.
  if (const std::size_t later = replies.find("\r\n-");
      is_sentinel && !replies.starts_with('-') && later != Bytes::npos)
    replies.remove_prefix(later + 2);
  if (!replies.starts_with('-')) return {};
  const Bytes error = replies.substr(1, replies.find('\r') - 1);
  const bool is_refusal =
      std::ranges::any_of(std::array{"NOAUTH", "DENIED", "ERR max number of clients"},
                          [&](Bytes start) { return error.starts_with(start); });
  return is_refusal || is_sentinel ? error : Bytes();
}

}  // namespace

void ServerEvents::report_first_replies(Server& server, Bytes replies) const {
  const Bytes refusal = refusal_of_connection(replies, server.is_sentinel);
  server.is_lost = false;
  report(refusal.empty() ? Kind::answers : Kind::refused, server, std::string(refusal));
}

}  // namespace banyan::client
