#include "protocols/sentinel/failover.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "protocols/quorum/timing.h"
#include "protocols/sentinel/comeback.h"
#include "protocols/sentinel/election.h"
#include "protocols/sentinel/handover.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/lag_floor.h"
#include "protocols/sentinel/lease.h"
#include "protocols/sentinel/monitoring.h"
#include "protocols/sentinel/opinion.h"
#include "protocols/sentinel/selection.h"

namespace banyan::sentinel {
namespace {

using Next = HandoverVerdict::Next;
using State = Failover::State;
constexpr Duration kFreshInfoWait = 200ms;  // for offsets as they are at the election
constexpr Duration kPromotionPoll = quorum::kTick, kPromotionRush = 200ms;
constexpr Duration kRepeatPause = 1s;   // before the order to the chosen replica is repeated
constexpr Duration kAttemptPause = 5s;  // behind an attempt that failed
static_assert(kFreshInfoWait + kRepeatPause < kTurnedFor / 2,
              "the order to promote must be repeatable while the votes count");
static_assert(kAttemptPause > kTurnedFor, "the old primary can get a lease between two attempts");

[[maybe_unused]] bool may_enter(State from, State to) {
  switch (to) {
    case State::none:
      return from != State::none;
    case State::wait_start:
      return from == State::none || from == State::send_no_one;
    case State::select_replica:
      return from == State::wait_start || from == State::send_no_one ||
             from == State::wait_promotion;
    case State::send_no_one:
      return from == State::select_replica || from == State::wait_promotion;
    case State::wait_promotion:
      return from == State::send_no_one;
    case State::reconfigure_replicas:
      return from == State::wait_promotion;
  }
  return false;
}

void enter(Group& group, State state, Step& step) {
  DCHECK(may_enter(group.failover.state, state));
  if (group.failover.state == State::wait_promotion && state != State::reconfigure_replicas)
    withdraw_order(group, step);
  group.failover.state = state;
  group.failover.since = step.now;
}

// The other Sentinels leave the next attempt to us, and the obstacle may soon be gone.
void abort(Group& group, const char* event, Step& step) {
  step.announce(Level::warning, event, group);
  enter(group, State::none, step);
  Failover& failover = group.failover;
  failover.promoted = 0;
  const bool was_ordered = failover.order.is_forced || failover.order.is_coordinated;
  failover.order = {};
  if (!failover.lacked_replica)
    failover.not_before =
        std::min(failover.not_before, step.now + (was_ordered ? Duration{} : kAttemptPause));
}

// Until a replica has its order, each step checks again whether the failover is still needed.
bool keeps_its_primary(Group& group, Step& step) {
  Failover& failover = group.failover;
  const bool leads = failover.state == State::select_replica ||  //
                     failover.state == State::send_no_one;
  const bool is_undecided = failover.state == State::wait_start || leads;
  if (!is_undecided || failover.order.is_forced || failover.order.is_coordinated) return false;
  // With their votes, the other Sentinels have reported again whether the primary is down.
  const bool is_doubted = leads && !group.agreed_down_since && group.primary.is_down();
  if (!is_doubted && !has_returned(group)) return false;
  failover.not_before = step.now;
  abort(group, "-failover-abort-master-returned", step);
  return true;
}

void ask_info_of_members(Group& group, Step& step) {
  for (Peer& replica : group.replicas)
    if (replica.commands.is_up() && !replica.commands.is_overloaded())
      ask_info(group, replica, step);
  if (needs_word_of_primary(group) && group.primary.commands.is_up())
    ask_info(group, group.primary, step);
}

void wait_for_votes(Group& group, Step& step) {
  Failover& failover = group.failover;
  const Duration waited = step.now - failover.started;
  const bool goes_alone = failover.order.is_forced && waited >= kForcedWait;
  if (is_elected(group, step) || (goes_alone && asks_for_votes(group, step))) {
    step.announce(Level::warning, "+elected-leader", group);
    enter(group, State::select_replica, step);
    step.announce(Level::warning, "+failover-state-select-slave", group);
    return;
  }
  if (asks_for_votes(group, step) && failover.asked != failover.epoch) {
    failover.asked = failover.epoch;
    ask_others(group, true, step);
  }
  if (waited > std::min(step.self.periods.election_timeout, group.settings.failover_timeout))
    return abort(group, "-failover-abort-not-elected", step);
  if (step.now >= failover.next_round && asks_for_votes(group, step)) start_round(group, step);
}

void select(Group& group, Step& step) {
  if (tries_handover(group) && awaits_sign_of_life(group, step)) return;
  if (awaits_answers(group) && step.now - group.failover.since < kFreshInfoWait) return;
  const Peer* chosen = select_replica(group, step);
  if (!chosen) {
    group.failover.lacked_replica = true;
    explain_floor(group, step);
    return abort(group, "-failover-abort-no-good-slave", step);
  }
  DCHECK(chosen->commands.is_up() && chosen->info && chosen->info->priority != 0);
  group.failover.promoted = chosen->id;
  group.failover.looked_at.reset();
  step.announce(Level::warning, "+selected-slave", group, *chosen);
  enter(group, State::send_no_one, step);
  step.announce(Level::notice, "+failover-state-send-slaveof-noone", group, *chosen);
}

// It was chosen for the data of its last process.
bool is_other_process(const Group& group, const Peer& chosen) {
  return chosen.met_at > group.failover.since && chosen.info->is_replica;
}

// A primary that is to take its role back counts as down until it has.
bool is_lost(Group& group, const Peer& chosen, const Step& step) {
  if (&chosen != &group.primary) return chosen.is_down();
  return chosen.info->is_replica && select_replica(group, step) != &chosen;
}

void send_no_one(Group& group, Peer& chosen, Step& step) {
  if (is_lost(group, chosen, step) || is_other_process(group, chosen) ||
      group.primary.met_at > group.failover.since ||
      (tries_handover(group) && !group.primary.commands.is_up()))
    return enter(group, State::select_replica, step);
  // If the old primary is back, the other Sentinels will soon give it leases again.
  if (must_have_turned(group) && step.self.clock - group.failover.voted_at > kTurnedFor / 2) {
    enter(group, State::wait_start, step);
    group.failover.started = step.now;
    return start_round(group, step);
  }
  if (!may_order(chosen)) {
    if (step.now - group.failover.since > group.settings.failover_timeout)
      abort(group, "-failover-abort-slave-timeout", step);
    return;
  }
  if (!is_gone_for_good(group, step)) return;
  // With a later vote for another Sentinel, two of us could promote a replica each.
  CHECK(group.ballot.last().epoch == group.failover.epoch);
  if (group.failover.order.is_coordinated) {
    if (!group.primary.commands.is_up() || group.primary.identity == Peer::Identity::stranger)
      return abort(group, "-failover-abort-master-unreachable", step);
    group.failover.refusal.clear();
    if (group.primary.info) group.failover.handed_replid = group.primary.info->replid;
    const Address to = chosen.listed_as.value_or(step.self.told(chosen.address));
    const auto limit = std::chrono::ceil<std::chrono::milliseconds>(handover_max(group));
    group.primary.commands.send(CommandLink::Request::handover,
                                {command_name(group, group.primary, "FAILOVER"), "TO", to.host,
                                 std::to_string(to.port), "TIMEOUT", std::to_string(limit.count())},
                                step.out);
  } else {
    if (&chosen == &group.primary) {
      group.unaware = successor_of(group)->id;
      // While it still waits for its successor's answer, it refuses REPLICAOF.
      chosen.commands.send(CommandLink::Request::other,
                           {command_name(group, chosen, "FAILOVER"), "ABORT"}, step.out);
    }
    send_replicaof(group, chosen, nullptr, step);
  }
  ask_info(group, chosen, step);
  enter(group, State::wait_promotion, step);
  step.announce(Level::notice, "+failover-state-wait-promotion", group, chosen);
}

// Handles the end of the chosen replica before its promotion: choose again, or, if only the
// connection has ended, send the order again. Not at once: the order of another Sentinel ends our
// connections (CLIENT KILL), as ours ends its.
State after_order(Group& group, const Peer& chosen, const Step& step) {
  const CommandLink& link = chosen.commands;
  if (group.failover.order.is_coordinated) return State::wait_promotion;
  if (is_other_process(group, chosen) || (chosen.info && chosen.info->is_loading))
    return State::select_replica;
  // A voter on a slow disk answers our order late. A second candidate would undo its election.
  const bool is_electing = chosen.info && chosen.info->is_voter && link.is_up() &&
                           step.now - group.failover.since < kHandoverMax;
  if (!is_electing && is_lost(group, chosen, step) && select_replica(group, step))
    return State::select_replica;
  const bool is_another = link.is_up() && link.since() > group.failover.since &&
                          step.now - group.failover.since >= kRepeatPause;
  return is_another && chosen.info_at > link.since() ? State::send_no_one : State::wait_promotion;
}

// The new epoch outranks that of a Sentinel which has seen the successor's promotion.
void end_with_same_primary(Group& group, Step& step) {
  group.config_epoch = group.failover.epoch;
  group.failover = {};
  group.opinions.forget_all();
  step.self.promises.make();
  step.announce(Level::warning, "+role-taken-back", group);
  group.for_each_peer([](Peer& peer) { peer.hello_sent_at.reset(); });
  watch(group, step);
}

// A voter leaves its primary while it stands. If it follows one again, another voter has won.
bool has_lost_election(const Peer& chosen, AwakeInstant ordered_at) {
  return chosen.info && chosen.info->is_voter && chosen.info->is_link_up &&
         chosen.info_at - ordered_at > kHandoverMax;
}

// The chosen replica may be taking over at this moment, unless another one has more of the data.
void force_promotion(Group& group, const Peer& chosen, Bytes reason, Step& step) {
  go_on_without_primary(group, reason, step);
  const Peer* const best = select_replica(group, step);
  const bool is_outdone = best && best->info->offset > chosen.info->offset;
  const bool stays_chosen = !is_outdone && !is_other_process(group, chosen);
  enter(group, stays_chosen ? State::send_no_one : State::select_replica, step);
}

// Returns whether the handover of a plain failover is still awaited.
bool follow_handover(Group& group, const Peer& chosen, Step& step) {
  const auto [next, reason] = judge_handover(group, chosen, step.now);
  switch (next) {
    case Next::wait:
      return true;
    case Next::choose_again:
      enter(group, State::select_replica, step);
      break;
    case Next::force:
      force_promotion(group, chosen, reason, step);
      break;
    case Next::refused:
    case Next::timed_out:
      step.out.push_back(LogLine{
          Level::warning,
          fmt::format("The failover of {0} is cancelled, because {1}. SENTINEL FAILOVER {0} FORCE "
                      "promotes a replica even if writes are lost.",
                      group.settings.name, reason)});
      abort(group,
            next == Next::refused ? "-failover-abort-refused" : "-failover-abort-slave-timeout",
            step);
      break;
  }
  return false;
}

// The old primary follows already, but its clients and its file do not know. If it is stuck in its
// handover, it refuses REPLICAOF, and the writers that it has paused must not continue.
void confirm_demotion(Group& group, const Peer& chosen, Step& step) {
  Peer& old = group.primary;
  if (old.info->is_handing_over) {
    disconnect_clients(group, old, step);
    old.commands.send(CommandLink::Request::other, {command_name(group, old, "FAILOVER"), "ABORT"},
                      step.out);
  }
  send_replicaof(group, old, &chosen.address, step);
}

void wait_for_promotion(Group& group, Peer& chosen, Step& step) {
  const AwakeInstant since = group.failover.since;
  if (!chosen.info || chosen.info->is_replica || chosen.info_at <= since) {
    if (tries_handover(group) && !follow_handover(group, chosen, step)) return;
    const State next = after_order(group, chosen, step);
    if (next != State::wait_promotion) return enter(group, next, step);
    // After this time the primary has given up the handover.
    const Duration limit = group.failover.order.is_coordinated ? handover_max(group) + kForcedWait
                                                               : group.settings.failover_timeout;
    if (step.now - since > limit) return abort(group, "-failover-abort-slave-timeout", step);
    if (has_lost_election(chosen, since)) return abort(group, "-failover-abort-refused", step);
    // A handover takes milliseconds, and clients ask us for the new primary meanwhile.
    const AwakeInstant asked = chosen.info_asked_at.value_or(AwakeInstant{});
    const bool is_answered = asked < step.now && chosen.info_at >= asked;
    const bool is_due =
        step.now - asked >= kPromotionPoll || (is_answered && step.now - since < kPromotionRush);
    if (is_due && chosen.commands.is_up() && !chosen.commands.is_overloaded())
      ask_info(group, chosen, step);
    return;
  }
  if (&chosen == &group.primary) return end_with_same_primary(group, step);
  step.announce(Level::warning, "+promoted-slave", group, chosen);
  enter(group, State::reconfigure_replicas, step);
  group.config_epoch = group.failover.epoch;
  group.unaware = group.primary.id;
  step.self.promises.make();
  step.announce(Level::warning, "+failover-state-reconf-slaves", group);
  step.tell_clients(group, true, chosen.address);
  group.for_each_peer([](Peer& peer) { peer.hello_sent_at.reset(); });
  watch(group, step);  // which tells all of it
  if (!group.failover.order.is_coordinated && successor_of(group) == &chosen &&
      may_order(group.primary))
    confirm_demotion(group, chosen, step);
  if (!group.failover.order.is_coordinated) return;
  group.primary.handed_over_at = group.primary.moved_at = step.now;  // its last INFO is outdated
  for (Peer* const peer : {&chosen, &group.primary})  // they got no order, so their files are old
    if (may_order(*peer))
      peer->commands.send(CommandLink::Request::other,
                          {command_name(group, *peer, "CONFIG"), "REWRITE"}, step.out);
}

void note_progress(const Group& group, Peer& replica, const Address& to, Step& step) {
  using Move = Peer::Move;
  const bool is_new = replica.info && replica.info_at > replica.moved_at;
  if (!is_new || !replica.info->is_replica || replica.info->primary != to) return;
  if (replica.move == Move::sent) {
    replica.move = Move::in_progress;
    step.announce(Level::notice, "+slave-reconf-inprog", group, replica);
  }
  // A replica that keeps writes which the new primary lacks must not hold up the others.
  if (replica.move == Move::in_progress &&
      (replica.info->is_link_up || replica.info->refuses_copy)) {
    replica.move = Move::done;
    step.announce(Level::notice, "+slave-reconf-done", group, replica);
  }
}

void move_replica(Group& group, Peer& replica, const Address& to, const char* event, Step& step) {
  send_replicaof(group, replica, &to, step);
  ask_info(group, replica, step);
  replica.move = Peer::Move::sent;
  replica.moved_at = step.now;
  step.announce(Level::notice, event, group, replica);
}

void reconfigure(Group& group, const Peer& chosen, Step& step) {
  DCHECK(&chosen == &group.leader() && group.config_epoch >= group.failover.epoch);
  using Move = Peer::Move;
  const Address to = chosen.address;
  // If the old primary still runs, it accepts writes that will be lost: make it a replica as soon
  // as possible.
  if (!group.primary.is_same_process(chosen))
    (void)stop_old_primary(group, group.primary, to, step);
  int moving = 0;
  std::size_t missing = 0;
  const auto others = [&](auto&& visit) {
    for (Peer& replica : group.replicas)
      if (&replica != &chosen && !replica.is_same_process(chosen)) visit(replica);
  };
  others([&](Peer& replica) {
    note_progress(group, replica, to, step);
    if (replica.move == Move::sent &&
        step.now - replica.moved_at > step.self.periods.replica_reconfiguration) {
      step.announce(Level::notice, "-slave-reconf-sent-timeout", group, replica);
      replica.move = Move::none;
    }
    if (replica.move == Move::sent || replica.move == Move::in_progress) ++moving;
    if (replica.move != Move::done && !replica.is_down()) ++missing;
  });
  const bool is_late = step.now - group.failover.since > group.settings.failover_timeout;
  others([&](Peer& replica) {
    if (replica.move != Move::none || !may_order(replica)) return;
    if (!is_late && moving >= group.settings.parallel_syncs) return;
    move_replica(group, replica, to, is_late ? "+slave-reconf-sent-be" : "+slave-reconf-sent",
                 step);
    ++moving;
  });
  // If the new primary has died or restarted, end this failover at once, so that the next can
  // start.
  const bool is_cut_short =
      missing > 0 && (is_late || chosen.is_down() || chosen.met_at > group.failover.since);
  if (missing > 0 && !is_cut_short) return;
  if (is_cut_short) step.announce(Level::warning, "+failover-end-for-timeout", group);
  step.announce(Level::warning, "+failover-end", group);
  switch_primary(group, to, step);
}

}  // namespace

void start_failover_if_needed(Group& group, Step& step) {
  Failover& failover = group.failover;
  if (!group.agreed_down_since || failover.state != State::none) return;
  DCHECK(group.primary.is_down());
  if (step.now < *group.agreed_down_since + turn(group, step)) return;
  // It may have been restarted while we asked the other Sentinels.
  if (is_down_early(group, step) && has_ended(group, group.primary) &&
      group.primary.commands.refused_at() <= *group.agreed_down_since)
    return;
  // The Sentinels that voted for us leave the next attempt to us, so it can start as soon as a
  // replica is suitable. If we voted for another Sentinel and that one is gone, we need not wait
  // either.
  const bool may_hurry = failover.lacked_replica && step.now >= failover.since + kAttemptPause &&
                         select_replica(group, step);
  const Peer* const other = group.find_sentinel(failover.left_to);
  const bool is_left_alone = other && (other->is_down() || has_ended(group, *other));
  if (step.now >= failover.not_before || may_hurry || is_left_alone)
    return start_failover(group, {}, step);
  if (failover.is_delay_told) return;
  failover.is_delay_told = true;
  const auto left = std::chrono::ceil<std::chrono::seconds>(failover.not_before - step.now);
  step.out.push_back(LogLine{
      Level::warning, fmt::format("This Sentinel starts no failover of {} itself for up to {} "
                                  "seconds, because it has voted for another Sentinel or its own "
                                  "attempt has failed. It still votes for the others.",
                                  group.settings.name, left.count())});
}

void start_failover(Group& group, const Order& order, Step& step) {
  CHECK(group.failover.state == State::none);  // A replica may have been promoted already.
  group.failover = {
      .started = step.now, .not_before = step.now + time_to_lead(group, step), .order = order};
  enter(group, State::wait_start, step);
  for (Peer& replica : group.replicas) replica.move = Peer::Move::none;
  step.announce(Level::warning, "+try-failover", group);
  start_round(group, step);
  ask_info_of_members(group, step);
}

void advance_failover(Group& group, Step& step) {
  DCHECK(!step.self.is_tilted);
  for (State before = State::none; before != group.failover.state;) {
    if (keeps_its_primary(group, step)) return;
    before = group.failover.state;
    Peer* chosen = group.failover.promoted != 0 ? group.find(group.failover.promoted) : nullptr;
    const bool needs_chosen =
        before != State::none && before != State::wait_start && before != State::select_replica;
    if (needs_chosen && !chosen) return abort(group, "-failover-abort-no-good-slave", step);
    switch (before) {
      case State::none:
        return;
      case State::wait_start:
        wait_for_votes(group, step);
        break;
      case State::select_replica:
        select(group, step);
        break;
      case State::send_no_one:
        send_no_one(group, *chosen, step);
        break;
      case State::wait_promotion:
        wait_for_promotion(group, *chosen, step);
        break;
      case State::reconfigure_replicas:
        reconfigure(group, *chosen, step);
        break;
    }
  }
}

void on_handover(Group& group, const resp::Value& reply, Step& step) {
  const bool is_refused = reply.kind == resp::Value::Kind::error;
  if (!is_refused || group.failover.state != State::wait_promotion) return;
  group.failover.refusal = reply.text;
  if (group.failover.order.is_plain) return;  // follow_handover() decides
  step.out.push_back(LogLine{Level::warning, fmt::format("The primary of {} does not hand over: {}",
                                                         group.settings.name, reply.text)});
  abort(group, "-failover-abort-refused", step);
}

void switch_primary(Group& group, const Address& to, Step& step) {
  const Address from = group.primary.address;
  CHECK(to != from);
  step.announce_text(Level::warning, "+switch-master", group,
                     fmt::format("{} {} {}", group.settings.name, to_string(step.self.told(from)),
                                 to_string(step.self.told(to))));
  if (!group.find_replica(to))
    group.replicas.emplace_back(step.self.next_peer(), Peer::Kind::replica, to, step.now);
  std::swap(group.primary, *group.find_replica(to));
  group.primary.kind = Peer::Kind::primary;
  group.primary.handed_over_at.reset();
  Peer& old = *group.find_replica(from);
  old.kind = Peer::Kind::replica;
  if (group.unaware != old.id) group.unaware = old.commands.is_up() ? 0 : old.id;
  // From here on all servers are judged by their new roles.
  group.for_each_peer([&](Peer& peer) {
    peer.role_since = peer.source_since = step.now;
    peer.move = Peer::Move::none;
    peer.is_doubted = peer.has_lost_writes = false;
    if (peer.is_data()) peer.down_since.reset();
    peer.hello_sent_at.reset();
  });
  group.agreed_down_since.reset();
  group.leaving_since.reset();
  group.opinions.forget_all();
  group.failover = {};
  step.self.promises.make();
  for (const Peer& replica : group.replicas) step.announce(Level::notice, "+slave", group, replica);
  // The new primary has a new replication id. Ask for it now: if the primary dies soon, we must
  // know which replicas share its history.
  if (group.primary.commands.is_up()) ask_info(group, group.primary, step);
}

}  // namespace banyan::sentinel
