// PrivateLinks: the connections to one server that serve one request or one session at a time.
//
// Vocabulary   A link is *leased* while it has a user, and *idle* while it waits for the next one.
// Invariants   Leasing a link and returning it take constant time. All but a few idle links are
//              closed within two seconds, unless they are used again.
// Threads      Only the event loop's thread.
// Failure      None.
#pragma once

#include <memory>
#include <unordered_map>
#include <vector>

#include "client/alarm.h"
#include "client/link.h"

namespace banyan::client {

class PrivateLinks {
 public:
  explicit PrivateLinks(Loop& loop) : loop_(loop), trim_(loop, [this] { trim(); }) {}

  // Returns the link that was idle for the shortest time, or null.
  std::unique_ptr<Link> take_idle();
  Link& add_leased(std::unique_ptr<Link> link);
  // Unless `is_clean`, the link is closed.
  void give_back(const Link& link, bool is_clean);
  // Removes a link, whether it is leased or idle. Returns null if it is neither.
  std::unique_ptr<Link> take(const Link* link);
  void close_idle() { idle_.clear(); }

  const std::vector<std::unique_ptr<Link>>& leased() const { return leased_; }
  std::int64_t count_open() const;

 private:
  struct Idle {
    std::unique_ptr<Link> link;
    Instant since;
  };
  void trim();

  Loop& loop_;
  std::vector<std::unique_ptr<Link>> leased_;
  std::unordered_map<const Link*, std::size_t> positions_;  // indexes into `leased_`
  std::vector<Idle> idle_;                                  // the oldest first
  Alarm trim_;
};

}  // namespace banyan::client
