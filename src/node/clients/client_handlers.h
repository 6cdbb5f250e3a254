// The handlers of CLIENT's subcommands, and helpers that they share with other connection commands.
//
// Threads   The client's worker; those that look at other clients run alone on the node.
#pragma once

#include "commands/call.h"
#include "node/clients/connection.h"
#include "node/node.h"

namespace banyan::node {

// The client that sent a command. An error for a session without a socket: a link to a primary, a
// file being loaded.
Result<ClientSession*> client_of(commands::Call& call);

// The error of a subcommand that accepts fewer words than its arity allows.
std::unexpected<Error> too_many_arguments(const commands::Call& call);

// Whether a client may have this name.
Result<> check_client_name(Bytes name);
// Names the calling client. If that is the name of a tool, the connection is a tool's until it
// ends.
void name_client(commands::Call& call, Bytes name);

// Closes all connections whose sessions are meant, but for that of the client `self`, which still
// gets a reply: returns whether it is meant, too. Alone on the node; `by` is the caller's.
using IsMeant = std::function<bool(const commands::Session&)>;
bool close_clients(Node& node, dispatch::Dispatcher& by, std::uint64_t self,
                   const IsMeant& is_meant);

// The reply of CLIENT LIST.
std::string list_clients(Node& node);

// The client that gets the session's invalidation messages: 0 itself, -1 none.
std::int64_t redirection_of(const commands::Session& session);

// Of the client itself: client_attributes.cc.
Result<> client_capa(commands::Call& call);
Result<> client_import_source(commands::Call& call);
Result<> client_getname(commands::Call& call);
Result<> client_id(commands::Call& call);
Result<> client_no_evict(commands::Call& call);
Result<> client_no_touch(commands::Call& call);
Result<> client_receipt(commands::Call& call);
Result<> client_reply(commands::Call& call);
Result<> client_setinfo(commands::Call& call);
Result<> client_setname(commands::Call& call);

Result<> client_caching(commands::Call& call);
Result<> client_durability(commands::Call& call);
Result<> client_getredir(commands::Call& call);
Result<> client_info(commands::Call& call);
Result<> client_kill(commands::Call& call);
Result<> client_list(commands::Call& call);
Result<> client_pause(commands::Call& call);
Result<> client_position(commands::Call& call);
Result<> client_read_after(commands::Call& call);
Result<> client_tracking(commands::Call& call);
Result<> client_trackinginfo(commands::Call& call);
Result<> client_unblock(commands::Call& call);
Result<> client_unpause(commands::Call& call);

}  // namespace banyan::node
