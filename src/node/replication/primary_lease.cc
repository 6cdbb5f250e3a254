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
  publish_lease();
  return {now, leadership_.binds()};
}

bool PrimaryLease::has_witnesses_besides(const std::set<std::string>& excluded) {
  const std::scoped_lock lock(mutex_);
  return leadership_.has_witnesses_besides(excluded);
}

void PrimaryLease::publish_lease() {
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
    publish_lease();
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

void PrimaryLease::await_member() {
  change([&](Instant now) { leadership_.await_member(now); });
}

void PrimaryLease::step_down() {
  change([&](Instant now) { leadership_.step_down(now); });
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
