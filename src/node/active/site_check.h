// SiteCheck: finds the keys of which another site has other values (ACTIVE VERIFY).
//
// How it works It sends the names and digests of a thousand keys at a time to the primaries of the
//              other site. Keys with writes that are not at rest, here or there, are passed over.
// Threads      The main worker's, inside the gate.
// Failure      Without an answer for some seconds, it ends with an error.
#pragma once

#include "node/active/site_peer.h"

namespace banyan::node {

class SiteCheck {
 public:
  // Answers `client` with the first thousand, or a few more.
  SiteCheck(SiteContext& context, SitePeer& peer, const DeferredReply& client);
  bool step();  // false: it is over
  void cancel() { answer_error(client_, "ERR The other site does not answer."); }

  // Of a question's keys, those that differ here, in the same form.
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
