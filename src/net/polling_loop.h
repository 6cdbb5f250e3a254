// PollingLoop: what the kernel's streams and listeners need of their loop beyond Loop.
//
// Threads   As Loop.
#pragma once

#include "base/env.h"

namespace banyan::net {

class Poller;
class Resolver;
struct Tls;

class PollingLoop : public Loop {
 public:
  virtual Poller& poller() = 0;
  virtual Resolver& resolver() = 0;
  virtual Tls& tls() = 0;

  // A stream of this loop has opened an outgoing socket, or is about to close a socket. The client
  // library uses these to keep its connections out of forked processes.
  virtual void on_socket_opened(int /*socket*/) {}
  virtual void on_socket_closing(int /*socket*/) {}
};

}  // namespace banyan::net
