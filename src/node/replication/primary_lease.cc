#include "node/replication/primary_lease.h"

#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

using LeaseState = replication::Leadership::State;

namespace {

dispatch::Standing standing_of(LeaseState state) {
  switch (state) {
    case LeaseState::off:
    case LeaseState::leading:
      return dispatch::Standing::leads;
    case LeaseState::asking:
      return dispatch::Standing::asks;
    case LeaseState::behind:
      return dispatch::Standing::behind;
  }
  return dispatch::Standing::leads;
}

}  // namespace

PrimaryLease::Answer PrimaryLease::hear(const std::string& sentinel, std::size_t voters,
                                        Instant stamp, Instant now) {
  heard_at_ = now;
  if (node_.settings().replication.needs_quorum()) return {now, {}};
  const std::scoped_lock lock(mutex_);
  leadership_.hear(sentinel, voters, stamp, now);
  tell_workers();
  return {now, leadership_.binds()};
}

void PrimaryLease::tell_workers() {
  node_.policy().lease.set(leadership_.is_on() ? leadership_.until()
                                               : dispatch::WriteLease::kForEver);
}

template <class Change>
void PrimaryLease::change(const Change& apply) {
  if (node_.settings().replication.needs_quorum()) return;  // the voters decide
  const Instant now = node_.main_worker().loop().precise_now();
  std::vector<LogLine> lines;
  {
    const std::scoped_lock lock(mutex_);
    apply(now);
    leadership_.tick(now, lines);
    tell_workers();
  }
  for (const LogLine& line : lines) node_.logger().write(line);
  dispatch::Policy& policy = node_.policy();
  const dispatch::Standing standing = standing_of(leadership_.state());
  if (policy.standing == standing) return;
  const bool was_behind = policy.standing == dispatch::Standing::behind;
  node_.main_worker().alone([&] {
    policy.standing = standing;
    policy.refresh();
  });
  if (is_behind() || was_behind) node_.on_role();
}

void PrimaryLease::on_settings() {
  const Duration length = node_.settings().replication.primary_lease;
  change([&](Instant now) { leadership_.set_length(length, now); });
}

void PrimaryLease::lead(Cause cause) {
  change([&](Instant now) { leadership_.lead(cause, now); });
}

void PrimaryLease::follow() {
  change([&](Instant) { leadership_.follow(); });
}

void PrimaryLease::restart(bool is_empty) {
  began_empty_ = is_empty;
  lead(Cause::restart);
}

void PrimaryLease::insist() {
  if (is_in_doubt()) return lead(Cause::order);
  change([&](Instant) { leadership_.end_probation(); });
}

void PrimaryLease::hear_replica(std::string address, const replication::PsyncRequest& request,
                                const std::optional<replication::Claim>& claim,
                                const replication::LogWindow& own, bool has_keys) {
  const quorum::Lineage theirs = quorum::Lineage::of(request.replid);
  const bool is_of_group = theirs.group == quorum::Lineage::of(own.replid).group;
  const bool is_stranger = theirs.is_marked && !began_empty_ && !is_of_group;
  // The offsets of two groups cannot be compared.
  const bool has_more = is_of_group ? request.first_wanted >= own.next : !has_keys;
  // While the Sentinels are asked, no write can be lost by stepping down, and offsets are enough.
  const bool is_ahead = request.first_wanted > own.next && !is_stranger;
  const quorum::Offer offer{own.replid, own.next - 1, own.second_next > 0 ? own.second_replid : "",
                            own.second_next - 1};
  const bool outdoes = claim && claim->outdoes(offer, began_empty_, request.replid);
  if (!is_ahead && !outdoes) return;
  change([&](Instant now) {
    if (is_ahead) leadership_.see_newer_data();
    if (outdoes) leadership_.hear_claim(has_more, now);
  });
  if (!is_behind()) return;
  better_history_ = request.replid;
  better_replica_ = std::move(address);
}

bool PrimaryLease::has_sentinel() const {
  constexpr Duration kSilenceMax = 3s;  // Sentinels ask at least once a second
  const Instant heard = heard_at_;
  return heard != Instant{} && node_.main_worker().loop().now() - heard < kSilenceMax;
}

void PrimaryLease::tick() {
  change([](Instant) {});
}

}  // namespace banyan::node
