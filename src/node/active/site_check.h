// SiteCheck: finds the keys that have different values in another site (ACTIVE VERIFY).
//
// How it works It sends the names and digests of a thousand keys at a time to the primaries of the
//              other site. A key is skipped if either site has writes to it that are not at rest.
// Threads      The main worker's thread, inside the gate.
// Failure      The check ends with an error if no reply arrives for some seconds.
#pragma once

#include "node/active/site_peer.h"

namespace banyan::node {

class SiteCheck {
 public:
  // Replies to `client` with the differing keys. The check stops once it has found a thousand or
  // slightly more.
  SiteCheck(SiteContext& context, SitePeer& peer, const DeferredReply& client);
  bool step();  // returns false when the check has ended
  void cancel() {
    answer_error(client_, "ERR The comparison was cancelled: this node is no longer a primary.");
  }

  // Returns the keys of a COMPARE request that differ on this node, in the format of the request.
  static std::string compare(SiteContext& context, Bytes question);

 private:
  struct Target {
    Target(Node& node, const SiteLink& link)
        : slots(link.slots()), connection(node, link.address()) {}
    active::Slots slots;
    SiteConnection connection;
  };
  void ask();
  void take(Bytes differing);

  SiteContext& context_;
  const DeferredReply client_;
  std::list<Target> targets_;
  unsigned database_ = 0;
  std::uint64_t cursor_ = 0;
  std::vector<active::KeyName> found_;
};

}  // namespace banyan::node
