#include "protocols/replication/custody.h"

#include <algorithm>

#include "base/check.h"
#include "protocols/quorum/lag_floor.h"

namespace banyan::replication {

void Custody::look(View view, Instant now) {
  const auto has_left = [&](const Replica& replica) {
    return std::ranges::count(view.replicas, replica.id, &Replica::id) == 0;
  };
  // In a cluster, a replica may get the log from another replica.
  const bool has_chain = view.members && view.members->working > view.replicas.size();
  if (!view_ || has_chain || std::ranges::any_of(view_->replicas, has_left))
    absent_end_ = view.log_end;
  if (!view.floor) {
    spreading_.clear();
    known_floor_.reset();
  } else if (spreading_.empty() || now - spreading_.back().since >= quorum::kTick / 2) {
    spreading_.push_back({now, *view.floor});
  }
  for (; !spreading_.empty() && now - spreading_.front().since >= quorum::floor_age_max(view.bound);
       spreading_.pop_front())
    known_floor_ = spreading_.front().offset;
  view_ = std::move(view);
}

Bytes Custody::why_not_copied(std::int64_t offset) const {
  CHECK(view_);
  const Members members = view_->members.value_or(Members{});
  const std::vector<Replica>& replicas = view_->replicas;
  if (members.all == 0 && replicas.empty()) return {};
  // A shard whose replicas never lead keeps its own keys on such replicas too.
  const bool has_successor =
      members.successors > 0 || std::ranges::any_of(replicas, &Replica::may_lead);
  bool is_in_step = false;
  for (const Replica& replica : replicas) {
    if (!replica.confirmed || (has_successor && !replica.may_lead)) continue;
    if (*replica.confirmed >= offset) return {};
    is_in_step = true;
  }
  return is_in_step ? "no replica that could be promoted has the data yet" : kNoReplica;
}

bool Custody::may_absent_replica_lead() const {
  if (view_->members && view_->members->all <= view_->replicas.size()) return false;
  return known_floor_ <= absent_end_;
}

Bytes Custody::why_not_secured(std::int64_t offset, Duration waited) const {
  if (const Bytes why = why_not_copied(offset); !why.empty()) return why;
  const bool has_bound = view_->bound > Duration{};
  if (has_bound ? known_floor_ >= offset : waited >= kPatience / 2) return {};
  const auto lacks_data = [&](const Replica& replica) {
    const bool counts = has_bound || (replica.confirmed && replica.lag < kPatience);
    return replica.may_lead && counts && replica.confirmed < offset;
  };
  if (std::ranges::any_of(view_->replicas, lacks_data) || (has_bound && may_absent_replica_lead()))
    return "a replica that lacks the data could still be promoted";
  return {};
}

}  // namespace banyan::replication
