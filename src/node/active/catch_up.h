// CatchUp: decides what a node of an active site refuses while it may lack data that other sites
// have.
//
// The rule     After a start, a primary serves nothing until it has received all that the other
//              sites have, whichever file it has loaded: even a complete file has keys that seem to
//              have expired, although another site has renewed them. After the promotion of a
//              replica whose link was down, only keys with a home wait. The wait ends when the
//              missing sites have not been heard for active-catch-up-timeout, but keys with a home
//              stay closed while data are known to be lost.
// Health       A primary that another site refuses lacks that site's writes for good, so clients
//              should go elsewhere. But a refusal is often mutual, and a mistake in one site must
//              not take all of them out of service. A primary is therefore unhealthy only if the
//              cause lies in itself, or if it has no link at all and is the worse choice: it was
//              refused at its start, or the other site still receives its writes.
// Threads      The main worker's thread, inside the gate.
#pragma once

#include "node/active/site_peer.h"

namespace banyan::node {

class CatchUp {
 public:
  explicit CatchUp(SiteContext& context) : context_(context) {}

  // Both return what the node refuses as a primary. The first is for a node that is not one yet.
  dispatch::SiteWait before_leading(const std::list<SitePeer>& peers);
  dispatch::SiteWait while_leading(const std::list<SitePeer>& peers);
  bool is_waiting() const { return scope_ != Scope::nothing; }
  Result<> judge_refusals(const std::list<SitePeer>& peers) const;  // see "Health"

 private:
  using Scope = dispatch::SiteWait::Scope;
  dispatch::SiteWait wait_for(const std::vector<Bytes>& sites) const;

  SiteContext& context_;
  Scope scope_ = Scope::data;
  Instant heard_at_ = context_.now();  // when a site last showed that the wait makes progress
  Instant in_step_at_{};               // when this node last had the data of its site
  bool was_refused_at_start_ = false;  // and has had no link since
};

}  // namespace banyan::node
