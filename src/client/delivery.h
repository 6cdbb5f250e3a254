// Delivery: waits until one site has received the writes that other sites have made so far.
//
// It waits for an offset and not for single keys, because looking up a key in a site's journal
// stops all workers of that server.
//
// A command that runs at the home of one of its keys may have keys that are written elsewhere. It
// would overtake the writes to them that are still on their way, and later commands would overtake
// its own writes to them.
//
// How it works  The primary of each sending site is asked with ACTIVE HOMES, over the connection
//               that carries the writes. The first reply gives the offset that the receiving site
//               has to reach, and each reply gives the offset that it has reached.
// Invariants    At most one question to each site is outstanding.
// Threads       Only the event loop's thread.
// Failure       If the local site does not answer, it is asked again. If another site does not
//               answer, or refuses the question, the caller no longer waits for that site.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "client/group_table.h"
#include "client/topology_owner.h"

namespace banyan::client {

class Delivery : public std::enable_shared_from_this<Delivery> {
 public:
  explicit Delivery(std::string receiver) : receiver_(std::move(receiver)) {}

  const std::string& receiver() const { return receiver_; }
  void add(Place sender, Bytes key);
  // Returns true if all writes have arrived. Otherwise it asks again, and the owner's
  // on_route_available() is called when those of a site have.
  bool ask(TopologyOwner& owner, const GroupTable& groups);
  std::string reason_to_wait() const;

 private:
  struct Sender {
    Words question;
    const Server* primary = nullptr;  // the server to whose log `needed` refers
    std::int64_t needed = 0;
    bool is_asking = false, is_complete = false;
  };
  void on_reply(Place place, const Server& from, const Result<std::vector<resp::Value>>& answers);

  const std::string receiver_;
  std::map<Place, Sender> senders_;
  std::string error_;
};

}  // namespace banyan::client
