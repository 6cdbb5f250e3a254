#include "changes/slot_tenure.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace banyan::changes {

SlotTenure::SlotTenure(const SlotSet& stable) : slots_(stable.size()) {
  for (std::size_t slot = 0; slot < stable.size(); ++slot)
    if (stable[slot]) slots_[slot].state = State::stable;
}

void SlotTenure::update(const SlotSet& owned, const SlotSet& moving, std::int64_t offset) {
  CHECK(owned.size() == slots_.size() && moving.size() == slots_.size());
  runs_until_ = 0;
  for (std::uint32_t slot = 0; slot < slots_.size(); ++slot) {
    if (moving[slot]) {
      slots_[slot] = {State::leaving, kNever};
    } else if (owned[slot] && !owns(slot)) {
      slots_[slot] = {State::arriving};
      has_arriving_ = true;
    } else if (!owned[slot] && (owns(slot) || is_moving(slot))) {
      slots_[slot] = {State::leaving, offset};
    }
  }
}

SlotSet SlotTenure::on_snapshot(std::int64_t offset) {
  runs_until_ = 0;
  unwatched_until_ = -1;
  SlotSet unseen(slots_.size());
  for (std::uint32_t slot = 0; slot < slots_.size(); ++slot) {
    unseen[slot] = slots_[slot].state == State::leaving && slots_[slot].bound > offset;
    if (!is_moving(slot)) slots_[slot] = {owns(slot) ? State::stable : State::foreign};
  }
  return unseen;
}

void SlotTenure::regain(const SlotSet& slots) {
  runs_until_ = 0;
  for (std::uint32_t slot = 0; slot < slots_.size(); ++slot) {
    if (!slots[slot] || !owns(slot)) continue;
    slots_[slot] = {State::arriving};
    has_arriving_ = true;
  }
}

void SlotTenure::change(State from, Slot to) {
  runs_until_ = 0;
  for (Slot& slot : slots_)
    if (slot.state == from) slot = to;
}

bool SlotTenure::begin_walk() {
  if (!std::exchange(has_arriving_, false)) return false;
  change(State::arriving, {State::walking});
  return has_arrivals();
}

void SlotTenure::end_walk(std::int64_t offset) { change(State::walking, {State::stable, offset}); }

void SlotTenure::cancel_walk() {
  change(State::walking, {State::arriving});
  has_arriving_ = true;
}

KeyAction SlotTenure::action_for(std::uint32_t slot, std::int64_t offset) const {
  const auto [state, bound] = slots_[slot];
  if (state == State::arriving || state == State::walking || offset <= bound)
    return KeyAction::read;
  if (state == State::stable) return KeyAction::apply;
  return offset <= unwatched_until_ ? KeyAction::read : KeyAction::ignore;
}

bool SlotTenure::owns(std::uint32_t slot) const {
  return slots_[slot].state != State::foreign && slots_[slot].state != State::leaving;
}

bool SlotTenure::is_moving(std::uint32_t slot) const { return slots_[slot].bound == kNever; }

bool SlotTenure::has_arrivals() const {
  return std::ranges::any_of(slots_, [](const Slot& slot) {
    return slot.state == State::arriving || slot.state == State::walking;
  });
}

SlotSet SlotTenure::owned() const {
  SlotSet slots(slots_.size());
  for (std::uint32_t slot = 0; slot < slots_.size(); ++slot) slots[slot] = owns(slot);
  return slots;
}

const SlotRuns& SlotTenure::at(std::int64_t offset) const {
  if (offset >= runs_from_ && offset < runs_until_) return runs_;
  runs_from_ = offset;
  runs_until_ = kNever;
  SlotSet slots(slots_.size());
  for (std::uint32_t slot = 0; slot < slots_.size(); ++slot) {
    const auto [state, bound] = slots_[slot];
    slots[slot] = bound > offset ? state == State::leaving : state == State::stable;
    if (bound > offset) runs_until_ = std::min(runs_until_, bound);
  }
  runs_ = runs_of(slots);
  return runs_;
}

}  // namespace banyan::changes
