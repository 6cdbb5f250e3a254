// Keeps the library's connections out of forked processes. A child that held a copy of a socket
// would keep the connection open, and the server would go on serving a BLPOP or a subscription that
// the parent has abandoned.
//
// Invariants   A child closes all registered sockets before fork() returns. It must therefore never
//              use or destroy an Engine that it has inherited.
// Threads      Any.
#pragma once

namespace banyan::library {

// Must be called before the other functions. Further calls do nothing.
void watch_forks();
// The result is greater in a child than it was in its parent.
unsigned count_forks();

void register_socket(int socket);
// Also shuts the connection down, because a new child may not have closed its copy yet. The caller
// closes the socket.
void retire_socket(int socket);

}  // namespace banyan::library
