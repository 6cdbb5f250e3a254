// KeyUses: tells the other sites which keys the clients of this one use, so that they do not evict
// those keys.
//
// How it works With an LRU or LFU policy, the site walks through its keys about four times while
//              new keys replace them once. It sends the access clock of each key that is in use.
//              The other sites adopt that clock if it makes the key less likely to be evicted.
// Threads      The main worker's, inside the gate.
// Failure      Uses are not kept for a site that is disconnected or behind.
#pragma once

#include "node/active/site_feeds.h"

namespace banyan::node {

class KeyUses {
 public:
  KeyUses(SiteContext& context, SiteFeeds& feeds) : context_(context), feeds_(feeds) {}

  void tick();
  bool on_turn();  // true if there is more to do at once
  // What another site has sent. Alone on the node.
  static void take(SiteContext& context, Bytes uses);

 private:
  void walk(std::size_t keys);
  void tell(const store::Entry& entry);

  SiteContext& context_;
  SiteFeeds& feeds_;
  std::uint64_t added_ = 0;  // keys, up to the last tick
  std::uint64_t owed_ = 0;   // keys that the walk has still to look at
  unsigned database_ = 0;
  std::uint32_t table_ = 0, bucket_ = 0;
  UnixMs walk_began_ = 0, previous_walk_began_ = 0;
};

}  // namespace banyan::node
