// KeyUses: reports to the other sites which keys this site's clients use, so that those sites do
// not evict them.
//
// A site does not write an evicted key again instead, because that could bring back a value which a
// client of the other site has invalidated meanwhile.
//
// How it works With an LRU or LFU policy, the site scans its keys about four times in the time that
//              new keys take to replace them all. It sends the access clock of each key that is in
//              use. The other sites adopt that clock if it makes the key less likely to be evicted.
// Threads      The main worker's thread, inside the gate.
// Failure      Uses are not kept for a site that is disconnected or lagging.
#pragma once

#include "node/active/site_feeds.h"

namespace banyan::node {

class KeyUses {
 public:
  KeyUses(SiteContext& context, SiteFeeds& feeds) : context_(context), feeds_(feeds) {}

  void tick();
  bool on_turn();  // returns true if more work is ready
  // Applies the uses that another site has sent. The caller must be alone on the node.
  static void take(SiteContext& context, Bytes uses);

 private:
  void walk(std::size_t keys);
  void report_if_used(const store::Entry& entry);

  SiteContext& context_;
  SiteFeeds& feeds_;
  std::uint64_t added_ = 0;         // the number of keys added up to the last tick
  std::uint64_t keys_to_scan_ = 0;  // the number of keys that remain to be scanned
  unsigned database_ = 0;
  std::uint64_t cursor_ = 0;
  UnixMs walk_began_ = 0, previous_walk_began_ = 0;
};

}  // namespace banyan::node
