// ServerEvents: reports to the user of a Router what has happened to its servers, for logging.
//
// Threads     Only the event loop's thread.
// Failure     None.
// Callbacks   The observer may be called inside any call, and must not use the Router.
#pragma once

#include <functional>
#include <string>

#include "client/server.h"

namespace banyan::client {

struct ServerEvent {
  // A server is *lost* if it cannot be reached. It has *refused* if it replies with an error that
  // concerns the connection and not just one command, such as a wrong password.
  enum class Kind : std::uint8_t { lost, refused, answers, ejected, put_back, replaced };
  Kind kind;
  Address server;
  std::string detail = {};  // the error, or the address of the server that has replaced it
};

class ServerEvents {
 public:
  using Observer = std::function<void(const ServerEvent&)>;
  using Kind = ServerEvent::Kind;

  void set(Observer observer) { observer_ = std::move(observer); }
  void report(Kind kind, Server& server, std::string detail = {}) const {
    if (kind == Kind::lost || kind == Kind::answers) {
      server.has_answered = kind == Kind::answers;
      server.is_lost = kind == Kind::lost;
    }
    if (observer_) observer_({kind, server.address(), std::move(detail)});
  }
  // For the replies of a server that has not answered properly yet, or not since it was lost.
  void report_first_replies(Server& server, Bytes replies) const;

 private:
  Observer observer_;
};

}  // namespace banyan::client
