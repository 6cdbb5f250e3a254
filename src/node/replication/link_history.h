// LinkHistory: how often a replica has connected to its primary, and for how long the link has
// been up and down. INFO reports these figures.
//
// Threads   The main worker's.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "base/time.h"

namespace banyan::node {

class LinkHistory {
 public:
  void on_new_primary() { present_attempts_ = 0; }
  void on_attempt() {
    ++present_attempts_;
    ++all_attempts_;
  }
  // Call this whenever the state of the link may have changed.
  void on_state(bool is_replica, bool is_up, Instant now) {
    if (lost_at_ && (is_up || !is_replica)) down_before_ += now - *std::exchange(lost_at_, {});
    if (is_up && !up_since_) up_since_ = now;
    if (!is_up && std::exchange(up_since_, {}) && is_replica) lost_at_ = now;
  }

  std::uint64_t present_attempts() const { return present_attempts_; }  // for this primary
  std::uint64_t all_attempts() const { return all_attempts_; }
  Duration up_for(Instant now) const { return now - up_since_.value_or(now); }
  // The time before the first synchronisation does not count.
  Duration down_in_all(Instant now) const { return down_before_ + (now - lost_at_.value_or(now)); }

 private:
  std::uint64_t present_attempts_ = 0, all_attempts_ = 0;
  std::optional<Instant> up_since_, lost_at_;
  Duration down_before_{};
};

}  // namespace banyan::node
