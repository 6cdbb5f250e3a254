// Term: what a leader has counted in its epoch: which writes are certain, when a majority was last
// in touch, and whether the roster is settled. voter.h defines these words. A Term takes no action.
//
// Threads   None.
#pragma once

#include <optional>

#include "protocols/quorum_mode/group_view.h"

namespace banyan::quorum_mode {

class Term {
 public:
  explicit Term(Instant now = {})
      : began_at_(now), certain_at_(now), followed_at_(now), replicated_at_(now) {}

  // ---- Writes. `end` is the end of the leader's log.
  void on_marker(std::int64_t marker_end) { marker_end_ = marker_end; }
  void close() { marker_end_.reset(); }  // nothing becomes certain any more
  const std::optional<std::int64_t>& marker_end() const { return marker_end_; }
  std::int64_t certain() const { return certain_; }
  void find_certain(const GroupView& group, std::int64_t end, Instant now);
  bool is_confirmed_in_time(const GroupView& group, std::int64_t end, Duration timeout,
                            Instant now) const;

  // ---- The majority.
  bool has_lost_majority(const GroupView& group, Duration timeout, Instant now);
  // Returns for how long no majority has replicated from this leader.
  Duration unfollowed_for(bool is_followed, Instant now);
  void restart_waits(Instant now) { followed_at_ = replicated_at_ = now; }

  // ---- The roster. `is_stored` means that this leader's own roster is on its disk.
  bool is_settled(const GroupView& group, bool is_stored, const Names& next) const;
  void watch_roster(const GroupView& group, std::int64_t end, bool is_stored);
  bool is_undone_by(const Names& wanted) const { return are_same(wanted, earlier_voters_); }
  void on_roster_change(const Names& before, const Names& wanted, Instant now);

 private:
  std::optional<std::int64_t> marker_end_{};
  std::int64_t certain_ = 0;
  Instant began_at_;
  Instant certain_at_;        // when certain_ last advanced, or nothing was left to confirm
  Instant followed_at_;       // when a majority was last in touch
  Instant replicated_at_;     // when a majority last had replication links
  bool was_settled_ = false;  // whether the present roster has been settled
  // The writes that became certain under earlier rosters end at or before this offset.
  std::optional<std::int64_t> roster_from_{};
  Names earlier_voters_;  // the voters before the last change in this epoch
};

}  // namespace banyan::quorum_mode
