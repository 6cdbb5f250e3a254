#include "protocols/cluster/cluster.h"

#include <fmt/format.h>

#include "base/check.h"
#include "protocols/cluster/claims.h"
#include "protocols/cluster/comeback.h"
#include "protocols/cluster/departures.h"
#include "protocols/cluster/election.h"
#include "protocols/cluster/failures.h"
#include "protocols/cluster/feed.h"
#include "protocols/cluster/fence.h"
#include "protocols/cluster/lag_floor.h"
#include "protocols/cluster/links.h"
#include "protocols/cluster/members.h"
#include "protocols/cluster/replica_migration.h"
#include "protocols/cluster/search.h"
#include "protocols/cluster/vanished.h"

namespace banyan::cluster {
namespace {}  // namespace

Cluster::Cluster(const Configuration& configuration, Settings settings, std::uint64_t seed,
                 Time now)
    : state_(configuration.myself().id, seed), clock_(now.instant) {
  restore(configuration, now.instant, clock_.now(), state_);
  adopt(std::move(settings));
  state_.told = tell(state_);
  state_.statement = static_cast<std::uint64_t>(now.wall);
  state_.minority_at = state_.led_since = now.instant;
  state_.comeback_until = now.instant + kComebackMax;
  restore_fence(state_, now.instant);
  state_.promises.make();
}

void Cluster::adopt(Settings settings) {
  state_.settings = std::move(settings);
  state_.settings.node_timeout = std::max(state_.settings.node_timeout, kNodeTimeoutMin);
  Node& me = state_.self();
  const Address& announced = state_.settings.announced;
  if (!announced.host.empty()) me.address.host = announced.host;
  if (announced.port != 0 || announced.tls_port != 0) me.address.port = announced.port;
  if (announced.bus_port != 0) me.address.bus_port = announced.bus_port;
  me.address.tls_port = announced.tls_port;
  me.labels = state_.settings.labels;
  me.set(kNoFailover, state_.settings.no_failover);
  me.priority = state_.settings.priority;
}

template <class F>
auto Cluster::run(Time now, Actions& out, F&& act) {
  const AfterStep<Invariants> checked(state_);
  Step step{clock_.advance(now.instant), now.instant, now.wall, state_, out};
  step.is_late = clock_.gap() > quorum::AwakeClock::kGapMax;
  if (clock_.gap() >= quorum::kDeaf)
    for (auto& [id, node] : state_.nodes) node.reports.forget_all();
  if (step.is_late)
    for (auto& [id, node] : state_.nodes) node.refusals.end();
  if constexpr (std::is_void_v<decltype(act(step))>) {
    act(step);
    end_step(step);
  } else {
    auto result = act(step);
    end_step(step);
    return result;
  }
}

void Cluster::on(const Event& event, Time now, Actions& out) {
  run(now, out, [&](Step& step) { std::visit([&](const auto& e) { handle(e, step); }, event); });
}

void Cluster::tick(Time now, Actions& out) {
  run(now, out, [&](Step& step) {
    end_overdue(step);
    keep_links(step);
    introduce_self(step);
    keep_searching(step);
    watch_machines(step);
    keep_fence(step);
    keep_source(step);
    run_comeback(step);
    tell_floor(step);
    judge_state(step);
    if (!state_.is_acclaimed) judge_acclaim(step);
    ask_for_handover(step);
    ask_if_quiet(step);
    run_handover(step);
    run_election(step);
    judge_requests(step);
    run_grant(step);
    judge_adopted(step);
    ask_for_saves(step);
    tell_left_slots(step);
    leave_sub_replica(step);
    migrate_replica(step);
  });
}

void Cluster::end_step(Step& step) {
  keep_open_slots(step);
  if (postpones_writes_) return;
  const auto number = state_.promises.take_write(step.now);
  if (!number) return;
  state_.writing = tell(state_);
  step.out.push_back(Persist{*number});
}

void Cluster::handle(const Connected& event, Step& step) {
  if (on_search_event(event, step)) return;
  on_connected(event.link.number, step);
  const auto called = state_.links.find(event.link.number);
  if (called != state_.links.end()) request_vote(state_.nodes.at(called->second), step);
}

void Cluster::handle(const Closed& event, Step& step) {
  if (!on_search_event(event, step)) on_closed(event, step);
}

void Cluster::handle(const Unreadable& event, Step& step) { on_unreadable(event, step); }

void Cluster::handle(const Unacknowledged& event, Step& step) { on_unacknowledged(event, step); }

void Cluster::handle(const DataSeen& event, Step& step) {
  const bool has_other_left =
      event.left != state_.data.left || event.has_left_keys != state_.data.has_left_keys;
  state_.data = event;
  if (has_other_left) ping_replicas(step.self(), step);
  if (event.is_whole) state_.inherits = false;
  if (!event.is_whole && !state_.inherits) judge_own_data(state_);
  run_handover(step);
  run_election(step);
}

void Cluster::handle(const LoadSeen& event, Step& step) { on_load_seen(event, step); }

void Cluster::handle(const Paused& event, Step& step) { on_paused(event.offset, step); }

void Cluster::handle(const Stored& event, Step& step) {
  state_.promises.on_stored(event.number, event.is_stored, step.now);
  if (!event.is_stored) return;
  const Told before = std::exchange(state_.told, state_.writing);
  const bool is_rising = state_.told.primary.is_none() && state_.is_fed;
  if (is_rising && step.self().is_primary() && has_won_in_vain(step)) {
    state_.told = before;
    step_back(step);
  }
  if (state_.told != before)
    state_.statement = std::max(state_.statement + 1, static_cast<std::uint64_t>(step.wall));
  tell_votes(step);
  run_election(step);
  run_grant(step);
  judge_adopted(step);
  if (state_.told.primary.is_none() && state_.is_fed && step.self().is_primary()) {
    step.out.push_back(Lead{});
    state_.is_fed = false;
    state_.led_since = step.real;
    state_.known_since.reset();
    state_.is_acclaimed = false;
    state_.votes_above.reset();
  }
  const bool has_other_slots = state_.told.open_slots != before.open_slots;
  if (has_other_slots) state_.open_slots_told_at = step.real;
  const bool is_news = state_.told.primary != before.primary || state_.told.slots != before.slots ||
                       state_.told.config_epoch != before.config_epoch;
  for (auto& [id, node] : state_.nodes)
    if (!node.has(kHandshake) && (is_news || (has_other_slots && node.primary == state_.id)))
      ping(node, step);
}

void Cluster::handle(const Received& event, Step& step) {
  const Header& header = event.message->header;
  if (on_search_event(event, step)) return;
  if (header.sender == state_.id) return on_own_message(event, step);
  const bool is_gossip = std::holds_alternative<Gossip>(event.message->body);
  if (!event.link.is_inbound && !state_.links.contains(event.link.number)) return;  // given up
  Node* sender = state_.find(header.sender);
  if (sender && sender->has(kHandshake)) sender = nullptr;
  if (sender) {
    sender->heard_at = step.real;
    sender->vanishing.end();
    if (is_gossip) sender->marks = header.marks;
    if (event.link.is_inbound) sender->its_link = event.link.number;
    sender->offset = header.offset;
    sender->is_ours = header.unpacks;
    sender->is_paused = (header.message_flags & kPaused) != 0;
    sender->set(kExtensions, (header.message_flags & kHasExtensions) != 0);
    step.see_epoch(header.current_epoch);
    if ((header.message_flags & kPaused) != 0) on_paused_primary(header, step);
  }
  if (event.link.is_inbound) step.answers_on = event.link;
  if (is_gossip) return on_gossip_message(event, sender, step);
  if (sender) on_member_message(*event.message, *sender, step);
}

// This node has the former address of a member. It answers itself, like any other node would.
void Cluster::on_own_message(const Received& event, Step& step) {
  const Header& header = event.message->header;
  if (event.link.is_inbound && header.type == MessageType::ping)
    step.out.push_back(Send{
        event.link, std::make_shared<const Message>(gossip(MessageType::pong, nullptr, step))});
  const auto called = state_.links.find(event.link.number);
  if (!event.link.is_inbound && called != state_.links.end())
    (void)on_introduced(state_.nodes.at(called->second), header, event.peer_host, step);
}

void Cluster::on_gossip_message(const Received& event, Node* sender, Step& step) {
  hear_gossip(event, sender, step);
  if (event.message->header.type == MessageType::pong) return;
  const Node* asker = state_.find(event.message->header.sender);  // it may be new
  step.out.push_back(
      Send{event.link, std::make_shared<const Message>(gossip(MessageType::pong, asker, step))});
}

void Cluster::hear_gossip(const Received& event, Node* sender, Step& step) {
  const Header& header = event.message->header;
  Node& me = step.self();
  if (me.address.host.empty() && !event.local_host.empty()) {
    me.address.host = event.local_host;
    step.changed();
  }
  if (!sender && header.type == MessageType::meet) {
    Address address = header.address;
    if (address.host.empty()) address.host = event.peer_host;
    (void)greet(address, true, step);  // it will ask again
  }
  bool is_newest = false;
  if (!event.link.is_inbound) {
    Node& called = state_.nodes.at(state_.links.at(event.link.number));
    sender = on_introduced(called, header, event.peer_host, step);
    if (!sender) return;
    sender->heard_at = step.real;
    if (header.type == MessageType::pong) {
      if (step.real >= state_.lease_until) judge_state(step);  // before it vouches for us again
      is_newest = on_answer(*sender, step);
      on_fence_answer(*sender, header.marks, step);
      if ((header.message_flags & kPaused) != 0) on_quiet(*sender, step);
      if (!state_.is_acclaimed) judge_acclaim(step);
      judge_adopted(step);
    }
  }
  if (!sender) return;
  if (header.type == MessageType::ping) update_address(*sender, header, event.peer_host, step);
  sender->set(kNoFailover, (header.flags & kNoFailover) != 0);
  const bool is_later = header.statement > sender->statement;
  on_claims(*sender, header, is_newest, step);
  // A new replica may tell a lower epoch than before. Only its answer to a ping proves that role.
  // If the ping was sent at the instant of its previous statement, the answer proves nothing, and
  // we must ask again.
  const bool is_unproven = header.type == MessageType::pong && !event.link.is_inbound &&
                           !is_newest && header.statement != 0 &&
                           header.statement == sender->statement;
  if ((is_later || is_unproven) && header.primary != sender->primary) ping(*sender, step);
  on_vanished_marks(*sender, step);
  on_comeback_marks(*sender, step);
  on_unsaved_slots(*sender, event);
  on_left_slots(*sender, event, state_);
  const auto& gossip = std::get<Gossip>(event.message->body);
  on_gossip(*sender, gossip, step);
  on_floor(*sender, gossip, step);
  if (header.statement >= sender->statement) on_open_slots(*sender, gossip, step);
}

void Cluster::on_member_message(const Message& message, Node& sender, Step& step) {
  switch (message.header.type) {
    case MessageType::ping:
    case MessageType::pong:
    case MessageType::meet:
      return;
    case MessageType::fail:
      return on_fail_message(std::get<Failure>(message.body).id, step);
    case MessageType::publish:
    case MessageType::publish_shard:
      step.out.push_back(Deliver{std::get<Publication>(message.body),
                                 message.header.type == MessageType::publish_shard});
      return;
    case MessageType::vote_request:
      return on_vote_request(sender, message.header, step);
    case MessageType::vote:
      return on_vote(sender, message.header, step);
    case MessageType::update: {
      const auto& ownership = std::get<Ownership>(message.body);
      if ((message.header.message_flags & kForgotten) != 0) return on_reminder(ownership, step);
      if (ownership.id == state_.id) return on_own_slots(sender, message, step);
      const bool is_successor = (message.header.message_flags & kSucceeded) != 0;
      return is_successor ? on_successor(ownership, step) : on_update(ownership, step);
    }
    case MessageType::handover:
      return on_handover_request(sender, step);
    case MessageType::module:
      return;  // there are none
  }
}

bool Cluster::serves(Slot slot, Instant now) const {
  const Node& me = state_.self();
  return serves() && now < state_.serves_until() && me.slots.has(slot) && !me.released.has(slot) &&
         !(state_.adopted && state_.adopted->slots.has(slot));
}

void Cluster::set_settings(Settings settings, Time now, Actions& out) {
  run(now, out, [&](Step& step) {
    adopt(std::move(settings));
    step.changed();
  });
}

void Cluster::postpone_writes(bool on, Time now, Actions& out) {
  run(now, out, [&](Step&) { postpones_writes_ = on; });
}

Result<> Cluster::meet(const Address& address, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return greet(address, false, step); });
}

Result<> Cluster::forget(const NodeId& id, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::forget(id, step); });
}

Result<> Cluster::fail_over(HandoverKind kind, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return start_handover(kind, step); });
}

bool Cluster::offer_handover(Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::offer_handover(step); });
}

Result<> Cluster::add_slots(const SlotSet& slots, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::add_slots(slots, step); });
}

Result<> Cluster::remove_slots(const SlotSet& slots, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::remove_slots(slots, step); });
}

Result<> Cluster::set_slot(Slot slot, SetSlotAction order, const NodeId& other, bool has_keys,
                           Time now, Actions& out) {
  return run(now, out, [&](Step& step) {
    Result<> done = cluster::set_slot(slot, order, other, has_keys, step);
    // `redis-cli --cluster fix` sends MIGRATE right after DELSLOTS and this command.
    if (!state_.is_ok) judge_state(step);
    return done;
  });
}

Result<> Cluster::grant(const SlotSet& slots, const NodeId& to, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::grant(slots, to, step); });
}

Result<> Cluster::take_back_grant(Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::take_back_grant(step); });
}

Result<> Cluster::expect_grant(const SlotSet& slots, const NodeId& from, Time now, Actions& out) {
  return run(now, out, [&](Step& step) { return cluster::expect_grant(slots, from, step); });
}

Result<> Cluster::bump_epoch(Time now, Actions& out) {
  return run(now, out, [&](Step& step) -> Result<> {
    if (step.self().is_primary()) raise_epoch(step);
    return {};
  });
}

Result<> Cluster::set_config_epoch(Epoch epoch, Time now, Actions& out) {
  return run(now, out, [&](Step& step) -> Result<> {
    if (state_.nodes.size() > 1)
      return fail(
          "The user can assign a config epoch only when the node does not know any other node.");
    if (step.self().config_epoch != Epoch{}) return fail("Node config epoch is already non-zero");
    step.self().config_epoch = epoch;
    step.see_epoch(epoch);
    step.log(Level::warning,
             fmt::format("CLUSTER SET-CONFIG-EPOCH has set this node's configuration epoch to {}.",
                         number(epoch)));
    step.changed();
    return {};
  });
}

void Cluster::publish(const Publication& publication, bool is_sharded, Time now, Actions& out) {
  run(now, out, [&](Step& step) {
    Message message = step.message(is_sharded ? MessageType::publish_shard : MessageType::publish);
    message.body = publication;
    const Node& me = step.self();
    const NodeId leader = me.is_primary() ? me.id : me.primary;
    const auto shared = std::make_shared<const Message>(std::move(message));
    for (const auto& [id, node] : state_.nodes) {
      const bool hears = !is_sharded || id == leader || node.primary == leader;
      if (hears && node.is_connected && !node.has(kHandshake))
        step.out.push_back(Send{{node.link}, shared});
    }
  });
}

Result<> Cluster::replicate(const NodeId& primary, bool has_keys, Time now, Actions& out) {
  return run(now, out, [&](Step& step) -> Result<> {
    Node* node = state_.find(primary);
    if (!node) return fail(fmt::format("Unknown node {}", primary.text()));
    if (primary == state_.id) return fail("Can't replicate myself");
    Node& me = step.self();
    if (me.is_primary() && (has_keys || !me.slots.empty()))
      return fail("To set a master the node must be empty and without assigned slots.");
    NodeId feeder;
    if (!node->is_primary()) {
      feeder = node->id;
      node = state_.find(node->primary);
      if (!node || !node->is_primary() || node->id == state_.id)
        return fail("I can only replicate a master, or a replica of one.");
    }
    me.feeder = feeder;
    step.changed();
    if (me.primary == node->id) {
      keep_source(step, Move::transfer);
    } else {
      follow(*node, step, true);
    }
    return {};
  });
}

}  // namespace banyan::cluster
