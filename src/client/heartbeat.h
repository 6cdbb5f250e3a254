// Heartbeat: notices servers that stop answering without closing their connections, as a frozen
// process or a machine without power does.
//
// TCP keepalive cannot detect a frozen process, whose kernel goes on answering. Silence never
// decides a failover, so a false alarm costs only a connection and a few requests.
//
// How it works  A server whose shared connection is idle gets a PING twice a second. If a reply on
//               that connection has been outstanding for 200 ms, the server is *probed* with a PING
//               over another connection, because it may merely be delaying one command.
// Vocabulary    A server is *silent* from then on, and also while it is slow to accept the shared
//               connection, until it sends any reply or refuses a connection. Requests for a silent
//               primary are held back, so that they can still go to its successor, and Discovery
//               looks for that successor.
// Invariants    Only servers that are in use are tested, and only if another server could take
//               their place or if they track keys.
// Threads       Only the event loop's thread.
// Failure       None.
#pragma once

#include "client/alarm.h"
#include "client/server_set.h"
#include "client/topology_owner.h"

namespace banyan::client {

class Heartbeat {
 public:
  // `tick` is the alarm of Discovery.
  Heartbeat(Loop& loop, const Deployment& deployment, ServerSet& servers, Alarm& tick,
            TopologyOwner& owner)
      : loop_(loop),
        tracks_keys_(!deployment.tracking.empty()),
        servers_(servers),
        tick_(tick),
        owner_(owner),
        beat_(loop, [this] { beat(); }) {}

  void start();

 private:
  void beat();
  void ping(Server& server);
  void probe(Server& server);
  void end_silence(Server& server);

  Loop& loop_;
  const bool tracks_keys_;
  ServerSet& servers_;
  Alarm& tick_;
  TopologyOwner& owner_;
  Alarm beat_;
  unsigned beats_ = 0;
};

}  // namespace banyan::client
