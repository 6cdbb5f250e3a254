// Functions that let a client continue in another process. The old process describes the client's
// state as a list of words, and the new process restores the state from them.
//
// Invariants   Proxies of different versions exchange these words, so their order and meaning must
//              not change. The first two are the name of the pool and the id of the client.
// Threads      Only the worker's thread calls these functions.
// Failure      A client is closed if its description is too short, if its user is unknown or
//              disabled in the new process, or if that cannot restore all of client_state.h.
#pragma once

#include <string>

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

// Returns true if the client can leave once its replies are written. Requires an open connection.
bool may_move(Client& client);
// Returns true if the client can leave now.
bool may_leave(Client& client);
// Returns the words, encoded as a command. Further commands follow with optional parts of the
// state.
std::string describe_for_successor(Client& client);
// Returns whether the predecessor that wrote this is too old, so that its client cannot be resumed.
bool is_described_by_old_release(Bytes state);
// Requires a new client.
void resume_from_predecessor(Client& client, Bytes state);

}  // namespace banyan::proxy
