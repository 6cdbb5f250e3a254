// ForcedVoters: the two ways in which an operator leaves out voters that are gone: by a wish that
// all remaining voters share, or by a takeover.
//
// Threads   None.
#pragma once

#include <map>

#include "protocols/quorum_mode/group_view.h"

namespace banyan::quorum_mode {

// Whether our wish names this node, and all voters that it names have the same wish.
bool is_wish_shared(const GroupView& group, Instant now);

class ForcedVoters {
 public:
  using Votes = std::map<std::string, Answer>;

  void take_over_until(Instant until) { takeover_until_ = until; }
  void end_takeover() { takeover_until_ = {}; }
  bool takes_over(Instant now) const { return now < takeover_until_; }
  // For a candidate that has asked since `stood_at`. The result is empty if no list is forced.
  Names list(const GroupView& group, const Votes& votes, Instant stood_at, Instant now) const;

 private:
  Instant takeover_until_{};
};

}  // namespace banyan::quorum_mode
