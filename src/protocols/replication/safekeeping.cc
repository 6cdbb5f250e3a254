#include "protocols/replication/safekeeping.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "protocols/quorum/guesses.h"

namespace banyan::replication {

void Safekeeping::start(const quorum::History& loaded, bool is_primary, Instant now) {
  started_at_ = young_since_ = now;
  loaded_write_ = loaded.last_write;
  has_restarted_ = is_primary;
  has_only_loaded_ = !is_primary;
}

void Safekeeping::on_order(Order order, bool is_to_lead) {
  follow_order_ = is_to_lead ? Order::none : order;
  is_ordered_ = order == Order::person;
  has_restarted_ = false;
  has_only_loaded_ = has_only_loaded_ && !is_to_lead;
  refusal_.reset();
}

void Safekeeping::on_repeated_order(Order order) {
  if (refusal_ && order != Order::none) on_order(order, false);
}

void Safekeeping::on_in_step() {
  has_only_loaded_ = false;
  follow_order_ = Order::none;
  refusal_.reset();
}

bool Safekeeping::claims(Instant now) const {
  return started_at_ && history_.last_write && follow_order_ != Order::person && may_lead_ &&
         is_watched(now);
}

bool Safekeeping::may_get_order(Instant now) const {
  if (!started_at_ || follow_order_ != Order::none) return false;
  if (!watched_at_) return has_only_loaded_ && now - *started_at_ < kFoundWithin;
  return !refusal_ || now - std::max(refusal_->since, pending_at_) < kFailoverTimeout;
}

bool Safekeeping::refuses(const quorum::History& offer, bool is_ordered, Instant now,
                          std::vector<LogLine>& out) {
  if (is_ordered || !may_get_order(now) || quorum::has_all_of(offer, history_) ||
      (!refusal_ && quorum::may_continue(offer, history_))) {
    if (std::exchange(refusal_, std::nullopt)) follow_order_ = Order::failover;
    return false;
  }
  const bool is_other = quorum::compare(offer, history_) == quorum::Relation::unrelated;
  if (!refusal_)
    out.push_back({Level::warning,
                   fmt::format("This replica keeps its data and does not copy its primary, which "
                               "{}. Unless a failover follows, it will save its data to a file and "
                               "copy that primary.",
                               is_other ? "has started empty or belongs to another group"
                                        : "lacks writes that this replica has")});
  refusal_ = {refusal_ ? refusal_->since : now, is_other};
  return true;
}

quorum::Tenure Safekeeping::tenure(const quorum::History& present, Instant now) const {
  using quorum::Tenure;
  if (!has_restarted_) return is_ordered_ ? Tenure::ordered : Tenure::settled;
  if (!loaded_write_ && now - young_since_ < quorum::kYoung) return Tenure::blank;
  return present.last_write == loaded_write_ ? Tenure::restarted : Tenure::settled;
}

}  // namespace banyan::replication
