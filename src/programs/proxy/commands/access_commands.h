// HELLO, AUTH, SELECT and RESET: the commands that determine which server connections a client
// uses.
//
// Invariants   These commands start only when the client has no pending replies.
// Threads      Only the worker's thread calls these functions.
// Failure      If a server refuses the new access, the client gets the error and keeps its access.
//              If the command fails for a passing reason, such as an outage, the connection ends
//              after the error. Libraries only log such an error, and would go on in the wrong
//              database, whereas they set up a new connection from the start.
#pragma once

#include "programs/proxy/commands/call.h"

namespace banyan::proxy {

void run_auth(const Call& call);
void run_hello(const Call& call);
void run_reset(const Call& call);
void run_select(const Call& call);

// What a client asks to change. A `login` has a password that a server must check.
enum class Change : std::uint8_t { login, database, other };

// Moves the client to `access` and replies with `encoded`. A server is asked first for a login, and
// if the access has not been used before.
void change_access(Client& client, const Access& access, Bytes encoded, Change change);

}  // namespace banyan::proxy
