#include "protocols/cluster/grants.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/amounts.h"
#include "base/check.h"
#include "protocols/cluster/claims.h"
#include "protocols/cluster/failures.h"

namespace banyan::cluster {
namespace {

bool has_all(const SlotSet& slots, const SlotSet& wanted) {
  bool result = true;
  wanted.for_each([&](Slot slot) { result &= slots.has(slot); });
  return result;
}

bool has_any(const SlotSet& slots, const SlotSet& wanted) {
  bool result = false;
  wanted.for_each([&](Slot slot) { result |= slots.has(slot); });
  return result;
}

void say_owner(const Node& to, const NodeId& owner, Epoch epoch, const SlotSet& slots,
               std::uint8_t flags, Step& step) {
  Message message = step.message(MessageType::update);
  message.header.message_flags |= flags;
  message.body = Ownership{epoch, owner, slots};
  step.send(to, std::move(message));
}

// Uses an epoch above that of the grant, so that a late claim of the target has no effect.
void take_back(Step& step) {
  step.log(Level::warning,
           fmt::format("This node takes {} back from {}, which did not accept the transfer.",
                       counted(step.state.grant->slots.count(), "slot"),
                       step.state.label_of(step.state.grant->to)));
  step.self().released = {};
  step.state.grant.reset();
  raise_epoch(step);
}

// A node that takes the place of the target claims what that had claimed. The target may be dead,
// and never say that it is a replica now.
bool is_replaced(const NodeId& target, const State& state) {
  return std::ranges::any_of(state.nodes, [&](const auto& each) {
    return each.second.is_primary() && each.second.succeeds(target);
  });
}

void adopt(Node& from, const SlotSet& slots, Step& step) {
  slots.for_each([&](Slot slot) { change_owner(slot, &from, step.self(), step); });
  raise_epoch(step);
  step.state.adopted = Adopted{from.id, slots, step.state.promises.make(), {}};
  step.state.expected = {};
}

}  // namespace

Result<> grant(const SlotSet& slots, const NodeId& to, Step& step) {
  State& state = step.state;
  Node& me = step.self();
  const Node* target = state.find(to);
  if (!target || target->id == me.id || !target->is_primary() || !target->is_working())
    return fail("The target is not a working primary");
  if (!me.is_primary() || slots.empty() || !has_all(me.slots, slots))
    return fail("This node does not own all of these slots");
  if (state.grant) return fail("Other slots are already being handed over");
  if (state.handover.until) return fail("A replica is taking over");
  if (!state.is_ok || step.real >= state.serves_until()) return fail("The cluster is down");
  step.see_epoch(quorum::next(state.current_epoch));
  me.released = slots;
  state.grant = Grant{to, state.current_epoch, slots, state.promises.make()};
  return {};
}

void run_grant(Step& step) {
  State& state = step.state;
  if (!state.grant) return;
  const Grant& grant = *state.grant;
  if (!has_any(step.self().slots, grant.slots)) {  // claimed by their new owner
    state.grant.reset();
    return step.changed();
  }
  const Node* target = state.find(grant.to);
  if (!target || !target->is_primary() || is_replaced(grant.to, state)) return take_back(step);
  if (state.promises.kept(grant.promise))
    say_owner(*target, target->id, grant.epoch, grant.slots, 0, step);
}

Result<> take_back_grant(Step& step) {
  const State& state = step.state;
  if (!state.grant) return {};
  const Node* target = state.find(state.grant->to);
  if (target && !target->has(kFailed))
    return fail("The target has the data, and may already own the slots");
  take_back(step);
  return {};
}

Result<> expect_grant(const SlotSet& slots, const NodeId& from, Step& step) {
  if (!slots.empty() && !step.self().is_primary()) return fail("The target is a replica");
  step.state.expected = {from, slots};
  return {};
}

void on_own_slots(const Node& sender, const Message& message, Step& step) {
  State& state = step.state;
  const Node& me = step.self();
  const auto& [epoch, id, slots] = std::get<Ownership>(message.body);
  if ((message.header.message_flags & kNotWanted) != 0) {
    const bool is_ours = state.grant && state.grant->to == sender.id && state.grant->epoch == epoch;
    return is_ours ? take_back(step) : void();
  }
  if (me.is_primary() && has_all(me.slots, slots)) {  // so we say, too, or soon will
    if (sender.config_epoch >= me.config_epoch) raise_epoch(step);
    return;
  }
  const Expected& expected = state.expected;
  if (me.is_primary() && expected.from == sender.id && expected.slots == slots &&
      has_all(sender.slots, slots))
    return adopt(*state.find(sender.id), SlotSet(slots), step);
  say_owner(sender, sender.id, epoch, slots, kNotWanted, step);
}

void judge_adopted(Step& step) {
  State& state = step.state;
  if (!state.adopted) return;
  Adopted& adopted = *state.adopted;
  if (!state.promises.kept(adopted.promise)) return;
  if (!adopted.told_at) adopted.told_at = step.real;
  if (!has_heard_majority(state, *adopted.told_at)) return;
  state.adopted.reset();
}

}  // namespace banyan::cluster
