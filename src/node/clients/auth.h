// Authentication: which user a client is.
//
// Vocabulary   An *unauthenticated client* is a client that must log in and has not done so,
//              because the default user has a password, or is off. Until a client logs in, it is
//              the default user.
// Threads      The client's worker, inside the gate, unless stated otherwise.
// Failure      If authenticate() refuses, it leaves the session as it is and counts the failure.
//              After too many failures the connection is closed after the reply.
#pragma once

#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

// AUTH, and AUTH in HELLO.
Result<> authenticate(const commands::Call& call, ClientSession& session, Bytes user,
                      Bytes password);
// Logs in without a password, because something else, such as a certificate, has proved the
// client's identity. Returns false if the user does not exist or is off.
bool log_in_as(Node& node, ClientSession& session, Bytes user);

// A new client with TLS becomes the user whose name is in its certificate, if tls-auth-clients-user
// says so and there is such a user.
void log_in_by_certificate(Node& node, Connection& client);

// Resets the session to the state of a new connection.
void reset_authentication(Node& node, ClientSession& session, Instant now);

// Determines again which clients are unauthenticated, after the default user has changed. Alone on
// the node.
void refresh_unauthenticated(Node& node);

}  // namespace banyan::node
