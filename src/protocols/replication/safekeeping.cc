#include "protocols/replication/safekeeping.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::replication {

using quorum::Shortfall;

namespace {
constexpr Bytes kKeeps = "keeps=", kKeepsOrdered = ",ordered";
}  // namespace

std::string Claim::text() const {
  if (!last_write) return std::string(kKeeps) + "no";
  return fmt::format("{}{}{}", kKeeps, *last_write, is_ordered ? kKeepsOrdered : "");
}

std::optional<Claim> Claim::parse(Bytes text) {
  if (!text.starts_with(kKeeps)) return std::nullopt;
  text.remove_prefix(kKeeps.size());
  const bool ordered = text.ends_with(kKeepsOrdered);
  if (ordered) text.remove_suffix(kKeepsOrdered.size());
  return Claim{parse_offset(text), ordered};
}

// A replica that a failover has sent here may be a former primary, whose last writes never counted.
bool Claim::outdoes(const quorum::Offer& own, bool began_empty, Bytes replid) const {
  if (!last_write || (is_ordered && *last_write <= own.end)) return false;
  switch (quorum::shortfall(own, replid, *last_write)) {
    case Shortfall::none:
      return false;
    case Shortfall::writes:  // a primary that has founded the group has had all of its writes
      return !own.previous_replid.empty();
    case Shortfall::other_group:
      return began_empty;
  }
  return false;
}

void Safekeeping::start(bool expects_sentinels, Instant now) {
  started_at_ = now;
  if (expects_sentinels) watched_at_ = now - kClaimsFor;
}

void Safekeeping::on_order(Order order) {
  if (order != Order::failover) {
    interrupted_ = Shortfall::none;
    has_refused_heir_ = false;
  } else if (refusal_ != Shortfall::none) {
    interrupted_ = refusal_;
  }
  if (order == Order::person) is_copy_ = false;
  order_ = order;
  refusal_ = Shortfall::none;
  refusing_since_.reset();
  logged_at_.reset();
}

// Tools repeat REPLICAOF all the time. Before a refusal, nobody can have decided to give data up.
void Safekeeping::on_repeated_order(Order order) {
  if (order == Order::failover || (order == Order::person && refusal_ != Shortfall::none))
    on_order(order);
}

void Safekeeping::on_in_step() {
  was_in_step_ = is_copy_ = true;
  has_only_loaded_ = false;
  on_order(Order::none);
}

std::optional<Claim> Safekeeping::claim(Instant now) const {
  if (!started_at_) return std::nullopt;
  if (order_ == Order::person || !may_lead_ || !is_watched(now)) return Claim{};
  return Claim{last_write_, order_ == Order::failover};
}

bool Safekeeping::is_guarded(Instant now) const {
  if (!started_at_) return false;
  if (!watched_at_) return !was_in_step_ && now - *started_at_ < kFoundWithin;
  return now - std::max(*watched_at_, refusing_since_.value_or(now)) < kAbandonedAfter;
}

// A promoted Redis has an id without our lineage, and only its offset tells that it continues our
// history. One that has restarted with less stays refused when new writes have raised its offset.
bool Safekeeping::may_be_promoted_redis(const quorum::Offer& offer) const {
  return !quorum::Lineage::of(offer.replid).is_marked && offer.previous_replid.empty() &&
         offer.end >= last_write_ && offer.replid != refused_replid_;
}

// The other servers have lost their data while this replica was away. If it is rather this one that
// has copied a primary which returned empty, its own history is the shorter one.
bool Safekeeping::has_started_afresh(const quorum::Offer& offer, Bytes replid) const {
  return is_copy_ && offer.end < last_write_ && quorum::Lineage::of(offer.replid).is_marked &&
         quorum::Lineage::of(replid).is_marked &&
         quorum::shortfall(offer, replid, *last_write_) == Shortfall::other_group;
}

Shortfall Safekeeping::lack_of(const quorum::Offer& offer, Bytes replid) {
  if (interrupted_ != Shortfall::none) {
    has_refused_heir_ = offer.previous_replid == refused_replid_ ||
                        (has_refused_heir_ && offer.replid == refused_replid_);
    if (has_refused_heir_) return interrupted_;
  }
  if (order_ == Order::failover && has_started_afresh(offer, replid)) {
    has_refused_heir_ = true;
    interrupted_ = Shortfall::other_group;
    return interrupted_;
  }
  const bool may_refuse = order_ == Order::none && last_write_ && !may_be_promoted_redis(offer);
  return may_refuse ? quorum::shortfall(offer, replid, *last_write_) : Shortfall::none;
}

std::optional<Duration> Safekeeping::refuse(const quorum::Offer& offer, Bytes replid, Instant now,
                                            std::vector<LogLine>& out) {
  const Shortfall lack = lack_of(offer, replid);
  if (lack != Shortfall::none && refusal_ != Shortfall::none && !is_guarded(now))
    out.push_back({Level::warning,
                   "No Sentinel watches this replica, so no failover can follow: it gives its "
                   "data up, and copies its primary."});
  refusal_ = is_guarded(now) ? lack : Shortfall::none;
  if (refusal_ == Shortfall::none) return std::nullopt;
  refused_replid_ = offer.replid;
  if (!refusing_since_) refusing_since_ = now;
  if (!logged_at_ || now - *logged_at_ >= kLogPause) {
    logged_at_ = now;
    out.push_back(
        {Level::warning,
         fmt::format("This replica keeps its data and does not copy its primary, which {}. Promote "
                     "this replica, or repeat REPLICAOF (CLUSTER REPLICATE in a cluster) to "
                     "replace its data all the same.",
                     refusal_ == Shortfall::writes
                         ? "lacks writes that this replica has"
                         : "has started empty or belongs to another group")});
  }
  // Each attempt may cost the other server a snapshot.
  return watched_at_ ? std::min((now - *refusing_since_) / 2, kPauseMax) : Duration{};
}

}  // namespace banyan::replication
