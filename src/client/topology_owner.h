// TopologyOwner: what the classes that follow the topology need from the Router. They ask their
// questions and report their findings through this interface, and so do not depend on how requests
// are queued and repeated.
//
// Vocabulary   The *topology* is the set of groups, the roles of their servers, and the assignment
//              of keys to groups. A *route* is a place together with a server.
// Threads      Only the event loop's thread.
// Failure      None.
// Callbacks    No method calls an Answer. The Tracker may be called.
#pragma once

#include <string>

#include "client/asker.h"
#include "client/server_events.h"

namespace banyan::client {

class TopologyOwner : public Asker {
 public:
  virtual const ServerEvents& events() const = 0;
  // Sends PING over a connection of its own, so that it is not queued after any other command.
  virtual void probe(Duration timeout, Server& server, OnAnswers on_answers) = 0;

  // A place may have another server now, so new commands may overtake those that are under way.
  virtual void on_route_changed() = 0;
  // `server` is no longer a primary, so its outstanding requests may be sent again.
  virtual void on_replaced(const Server& server) = 0;
  // A server has become usable, so the requests that wait for one should be tried again.
  virtual void on_route_available() = 0;
  // Invalidations of some tracked keys will no longer arrive.
  virtual void on_tracking_lost() = 0;
  // `from` has returned an error that a retry will not fix, so the waiting requests should fail.
  virtual void on_refused(const Server& from, const std::string& reason) = 0;
  // Must follow Server::renew(), so that the old connection is closed if nothing waits for it.
  virtual void on_renewed(Server& server) = 0;

  // Returns whether a connection holds a user's request whose route passes the test.
  virtual bool has_sent(const RouteTest& test) const = 0;
  // Makes all further commands fail in the sessions whose route passes the test.
  virtual void break_sessions(const RouteTest& test) = 0;

 protected:
  ~TopologyOwner() = default;
};

}  // namespace banyan::client
