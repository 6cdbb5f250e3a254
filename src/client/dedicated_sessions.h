// DedicatedSessions: the sequences of commands that need a connection of their own, such as WATCH
// and the transaction that follows it.
//
// Vocabulary   A session is *connected* while it holds a leased link, which it gets with its first
//              command. It is *broken* when that link has ended or its slot has moved; all further
//              commands in it fail.
// Invariants   A session is connected at most once. An id is never used again.
// Threads      None.
// Failure      None.
#pragma once

#include <map>
#include <optional>

#include "client/server.h"

namespace banyan::client {

class DedicatedSessions {
 public:
  struct Session {
    Place place;
    Server* server = nullptr;
    Link* link = nullptr;  // null unless the session is connected
    bool is_broken = false;
  };

  SessionId open(Place place);
  // Requires that the session is open. The result is valid until remove().
  const Session& get(SessionId id) const;
  // Leases a link of `server` for the session.
  void connect(SessionId id, Server& server);
  // Returns the session if it was open. The caller must give its link back to the server.
  std::optional<Session> remove(SessionId id);

  void on_link_lost(const Link& link);
  // Breaks the connected sessions whose route passes the test. They keep their links.
  void break_if(const RouteTest& test);

 private:
  std::map<SessionId, Session> sessions_;
  std::uint64_t last_id_ = 0;
};

}  // namespace banyan::client
