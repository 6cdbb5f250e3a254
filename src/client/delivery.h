// Delivery: waits until another site has received the earlier writes of the local site.
//
// A command that runs at the home of one of its keys may have keys without a home too. Those are
// written at the local site, so the command would overtake the writes that are still on their way.
//
// How it works  The local primary is asked with ACTIVE HOMES, over the connection that carries the
//               writes. The first reply gives the offset that the other site has to reach, and each
//               reply gives the offset that it has reached.
// Invariants    At most one question is outstanding.
// Threads       Only the event loop's thread.
// Failure       While the question fails, the wait goes on. A server of an earlier version does not
//               know the question, and with such a server the wait ends at once.
#pragma once

#include <memory>
#include <string>

#include "client/topology_owner.h"

namespace banyan::client {

class Delivery : public std::enable_shared_from_this<Delivery> {
 public:
  // `keys` are those that have no home.
  Delivery(const std::string& site, const Words& keys);

  const std::string& site() const { return question_[2]; }
  bool is_complete() const { return is_complete_; }
  // Does nothing while a question is outstanding. The owner's on_route_available() is called when
  // the delivery is complete.
  void ask(TopologyOwner& owner, Server& local_primary);
  std::string reason_to_wait() const;

 private:
  void on_reply(const Server& from, const resp::Value& reply);

  Words question_;
  const Server* primary_ = nullptr;  // the server to whose log `needed_` refers
  std::int64_t needed_ = 0;
  bool is_asking_ = false, is_complete_ = false;
  std::string error_;
};

}  // namespace banyan::client
