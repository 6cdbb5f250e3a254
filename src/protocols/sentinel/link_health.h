// LinkHealth: why the links to one peer do not work, for INFO and the log. No decision of the
// protocol depends on it.
//
// Vocabulary   The links are failing if the peer cannot be reached, answers PING with an error, or
//              refuses a command with NOPERM. A command counts as refused until it is accepted.
// Invariants   A refused login counts only if PING is refused too, because a server that needs no
//              password works all the same. The end of a connection that has worked does not count
//              either, because every failover closes some: the next attempt shows the cause.
// Threads      None.
// Failure      None.
#pragma once

#include <map>

#include "base/link_error.h"
#include "protocols/sentinel/link.h"

namespace banyan::sentinel {

class LinkHealth {
 public:
  void on_connected();  // the link for commands
  void on_closed(const Closed& event, bool was_up);
  void on_reply(const CommandLink::Sent& sent, const resp::Value& reply);
  void on_message(const resp::Value& reply);  // anything on the link for messages
  void on_silence(const char* cause) { commands_ = cause; }

  // The most basic of the present causes; empty if the links work.
  Bytes cause() const;
  bool is_refused(const std::string& command) const { return refused_.contains(command); }
  bool has_refusals() const { return !refused_.empty(); }

  LinkError error;                          // cause(), as of the last tick
  std::optional<AwakeInstant> probed_at{};  // on the present connection; see link_checks.h

 private:
  std::string commands_, messages_;             // the errors of the two links
  std::map<std::string, std::string> refused_;  // the replies, by command
  // Of the present connection for commands:
  bool has_replied_ = false;
  std::string greeting_error_;  // the first reply, if it is an error
};

}  // namespace banyan::sentinel
