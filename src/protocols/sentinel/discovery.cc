#include "protocols/sentinel/discovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "protocols/sentinel/failover.h"

namespace banyan::sentinel {
namespace {

constexpr std::size_t kSentinelsMax = 1000;  // what hellos may make us remember

void forget(Group& group, std::list<Peer>::iterator peer, Step& step) {
  peer->commands.drop(step.now, step.out);
  group.opinions.forget(peer->run_id);
  group.sentinels.erase(peer);
}

// The sender of `hello` has an address at which we know another Sentinel. If the sender has moved
// there from `vacated`, the two change places, so that the other one keeps its seat until it tells
// its address. A new sender takes that seat. Returns whether it has.
bool make_room(Group& group, const Hello& hello, const Address* vacated, Step& step) {
  const auto other = std::ranges::find(group.sentinels, hello.sentinel, &Peer::address);
  if (other == group.sentinels.end()) return false;
  step.announce(Level::notice, "+sentinel-invalid-addr", group, *other);
  if (!vacated) {
    forget(group, other, step);
    return true;
  }
  other->commands.drop(step.now, step.out);
  other->address = *vacated;
  return false;
}

// Failovers forced on both sides of a partition may have the same epoch: then all Sentinels choose
// the same one of the two primaries.
bool is_newer(const Hello& hello, const Group& group) {
  if (hello.config_epoch != group.config_epoch) return hello.config_epoch > group.config_epoch;
  return group.config_epoch != Epoch{} &&
         to_string(hello.primary) > to_string(group.current_primary());
}

Peer* find_or_add(Group& group, const Hello& hello, Step& step) {
  Peer* known = group.find_sentinel(hello.run_id);
  // If we still reach it at its known address, it has several addresses, and has not moved.
  if (known && (known->address == hello.sentinel || (known->commands.is_up() && !known->is_down())))
    return known;
  const bool has_moved = known != nullptr;
  if (!step.self.may_be_host(hello.sentinel.host) ||
      (!has_moved && group.sentinels.size() >= kSentinelsMax))
    return known;
  const bool has_taken_seat = make_room(group, hello, known ? &known->address : nullptr, step);
  if (has_moved)
    forget(group, std::ranges::find(group.sentinels, hello.run_id, &Peer::run_id), step);
  // A Sentinel that is listed twice would have two votes.
  DCHECK(std::ranges::none_of(group.sentinels, [&](const Peer& other) {
    return other.run_id == hello.run_id || other.address == hello.sentinel;
  }));
  Peer& peer = group.sentinels.emplace_back(step.self.next_peer(), Peer::Kind::sentinel,
                                            hello.sentinel, step.now);
  peer.run_id = hello.run_id;
  if (!has_moved && !has_taken_seat) peer.joined_at = step.now;
  if (has_moved) {
    step.announce(Level::notice, "+sentinel-address-switch", group, group.primary,
                  fmt::format("ip {} port {} for {}", hello.sentinel.host, hello.sentinel.port,
                              hello.run_id));
  } else {
    step.announce(Level::notice, "+sentinel", group, peer);
  }
  step.self.promises.make();
  return &peer;
}

}  // namespace

bool is_for_us(Group& group, const Hello& hello, const Step& step) {
  const Address named = step.ours(group, hello.primary);
  if (group.find_sentinel(hello.run_id) || named == group.primary.address ||
      group.find_replica(named))
    return true;
  // We have started from a first configuration, and its primary is gone.
  return group.sentinels.empty() && group.replicas.empty() && !group.primary.info &&
         step.now - group.primary.role_since > step.self.periods.ping;
}

void follow_sentinel(Group& group, const Hello& hello, Step& step) {
  Peer* const known = group.find_sentinel(hello.run_id);
  if (!known || known->address == hello.sentinel || known->commands.is_up()) return;
  (void)make_room(group, hello, &known->address, step);
  known->address = hello.sentinel;
  step.announce(Level::notice, "+sentinel-address-update", group, *known);
  step.self.promises.make();
}

void on_hello(Group& group, Hello hello, Step& step) {
  DCHECK(hello.run_id != step.self.run_id);  // As a peer of our own, we would have two votes.
  Peer* sender = find_or_add(group, hello, step);
  if (!sender) return;
  sender->hello_at = step.now;
  if (step.now - sender->round_at >= step.self.periods.publish / 2)
    sender->previous_round_at = std::exchange(sender->round_at, step.now);
  step.see_epoch(std::max(hello.current_epoch, hello.config_epoch), group);
  hello.primary = step.ours(group, hello.primary);
  if (!step.self.may_be_host(hello.primary.host)) return;  // our file could not hold the name
  // A sender with an older configuration may be about to give a lease to a primary that was
  // replaced, so we publish our own configuration at once.
  if (hello.config_epoch < group.config_epoch)
    group.for_each_peer([](Peer& peer) { peer.hello_sent_at.reset(); });
  if (!is_newer(hello, group)) return;
  group.config_epoch = hello.config_epoch;
  step.self.promises.make();
  // A failover has ended with the primary that we had: ours, or the one we waited for, is over.
  if (hello.primary == group.primary.address) {
    const bool is_over = group.config_epoch >= group.ballot.last().epoch;
    if (is_over || hello.primary != group.current_primary()) group.failover = {};
    return;
  }
  if (hello.primary == group.current_primary()) return;
  step.announce(Level::warning, "+config-update-from", group, *sender);
  step.tell_clients(group, false, hello.primary);
  switch_primary(group, hello.primary, step);
}

}  // namespace banyan::sentinel
