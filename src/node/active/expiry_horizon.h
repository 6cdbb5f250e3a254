// ExpiryHorizon: decides which expired data the primary of an active site deletes, and which it
// only hides. See "Expiry" in docs/internals/protocols/active-sites.md.
//
// Threads      The main worker's thread, inside the gate.
#pragma once

#include "node/active/site_peer.h"

namespace banyan::node {

class ExpiryHorizon {
 public:
  explicit ExpiryHorizon(SiteContext& context) : context_(context) {}

  // Call this in each tick of a primary. A site that is catching up waits for all others, because
  // the renewals that it has missed are on their way.
  void advance(std::list<SitePeer>& peers, bool is_catching_up);
  // No renewal can arrive for an earlier deadline. It is 0 until this node has met all sites.
  UnixMs certain() const { return certain_; }
  UnixMs of_deletions() const { return of_deletions_; }
  // Returns true if data may have been deleted that another site has renewed.
  bool may_lack_keys() const { return certain_ < deleted_until_; }
  // Tells the rules how to log expiries. The caller is alone on the node.
  void apply();

 private:
  struct Heard {
    UnixMs clock = 0;
    Instant at;  // when the site was last in step
  };
  bool is_away(SitePeer& peer, std::int64_t lag_ms);

  SiteContext& context_;
  std::map<std::string, Heard> heard_;
  UnixMs certain_ = 0, of_deletions_ = 0;
  std::optional<active::Progress> known_to_absent_;  // nullopt unless a site is away
  UnixMs deleted_until_ = 1;  // an earlier primary may have deleted data, too
};

}  // namespace banyan::node
