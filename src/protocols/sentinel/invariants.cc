// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include <algorithm>

#include "base/check.h"
#include "protocols/sentinel/sentinel.h"

namespace banyan::sentinel {

namespace {

void check_group(const Group& group, const Self& self, AwakeInstant now) {
  const Failover& failover = group.failover;
  CHECK(group.ballot.last().epoch <= self.current_epoch);
  if (failover.state == Failover::State::none) {
    CHECK(failover.promoted == 0);
  } else {
    // A failover lasts only while our last vote is for ourselves, in an epoch that is new.
    CHECK((group.ballot.last() == quorum::Vote{failover.epoch, self.run_id}));
    CHECK(failover.epoch > self.covered_at_start);
  }
  CHECK(group.primary.kind == Peer::Kind::primary);
  for (const Peer& replica : group.replicas) {
    CHECK(replica.kind == Peer::Kind::replica && replica.address != group.primary.address);
    CHECK(std::ranges::count(group.replicas, replica.address, &Peer::address) == 1);
  }
  // We are never bound to a server that we have turned against.
  const Lease& lease = group.lease;
  CHECK(lease.holder != lease.against || now >= std::min(lease.until, lease.turned_until));
}

}  // namespace

void Sentinel::Invariants::check() const {
  CHECK(sentinel_.self_.current_epoch >= epoch_);
  for (const Group& group : sentinel_.groups_)
    check_group(group, sentinel_.self_, sentinel_.clock_.now());
}

}  // namespace banyan::sentinel
