// Reads the replies to the requests that are sent outside the stream of a server's changes.
//
// Threads   None; pure functions.
#pragma once

#include "client/line.h"
#include "protocols/replication/types.h"

namespace banyan::changes {

using client::Questions;
using client::Replies;
using client::RoutedLine;
using client::ServerLine;

// The replication offset in a reply to ROLE.
std::optional<std::int64_t> offset_in(const resp::Value& role);
// The replication id and the offset in a reply to INFO.
replication::Position position_in(Bytes info);
// Returns true if the server will never run this command for this user, so a retry is useless.
bool is_forbidden(const resp::Value& reply);

}  // namespace banyan::changes
