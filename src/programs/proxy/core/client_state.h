// The state that a client can give its connection, listed in one place. A connection keeps this
// state, or it is closed.
//
// How it works  Each *part* of the state has a name and a value, which is empty while the client
//               has not set that part. The list in client_state.cc also says what becomes of the
//               part when a client library replaces its connection. The rest follows from the list:
//
//                 a drain        tells a client to move only if its library restores every part
//                 a new process  compares the parts with those of its predecessor
//                 a reload       changes only the parts that are not set
//
//               The connections to the servers hold no state of their own. They get it from the
//               client's Access (backends.h) whenever they are opened.
// Invariants    Proxies of different versions exchange the names and values, so these must not
//               change.
// Threads       Only the worker's thread calls these functions.
#pragma once

#include <map>
#include <string>

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// The values of the parts that are set, by their names.
using ClientState = std::map<std::string, std::string>;
ClientState state_of(Client& client);

// Returns the parts that a library can set when it opens a connection, as one text.
std::string describe_handshake(Client& client);

// How a client can leave a proxy that drains, from the best way to the worst.
enum class Departure : std::uint8_t {
  moving,        // on the notice MOVING, its library opens a connection with the same state
  reconnecting,  // its library has to see the connection end
  subscribed,    // it would miss messages, so it stays as long as possible
  later,         // it is in the middle of a transaction
};
Departure departure_of(Client& client);

}  // namespace banyan::proxy
