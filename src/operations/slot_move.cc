#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/amounts.h"
#include "operations/plan.h"
#include "operations/slot_balance.h"

namespace banyan::operations {
namespace {

// The maximum number of steps of one move. With more steps a move could pause sooner but would take
// longer, because each step has its own handover and, without cluster mode, its own snapshot.
constexpr int kStepsMax = 10, kStepsMaxWithMap = 4;

// In a cluster, the servers move slots themselves (CLUSTER). With a SlotMap, the dashboard moves
// them, and handles the MAP commands itself.
std::string mover(const Survey& survey) {
  return survey.kind() == Survey::Kind::cluster ? "CLUSTER" : "MAP";
}

struct Wish {
  SlotRanges slots;
  std::string to;
};

Result<> check_version(const Survey& survey, const std::string& address) {
  const auto found = survey.nodes().find(address);
  if (found == survey.nodes().end()) return fail("a group has no known primary");
  const Node& node = found->second;
  if (!node.is_up()) return fail(address + " cannot be reached");
  if (survey.kind() != Survey::Kind::cluster) return {};
  if (node.facts.version.starts_with("Banyan")) return {};
  return fail(fmt::format(
      "{} runs Redis {}, which moves slots key by key; use redis-cli --cluster reshard {}", address,
      node.facts.version, address));
}

Result<std::vector<SlotMove>> find_moves(const Survey& survey, const Wish& wish) {
  const auto target = std::ranges::find_if(
      survey.groups(), [&](const auto& entry) { return entry.second.primary == wish.to; });
  if (survey.slots() == 0) return fail("these servers have no slots");
  if (target == survey.groups().end())
    return fail(wish.to + " is not a primary of this deployment");
  if (!common_slots(wish.slots, survey.slots_without_owner()).empty())
    return fail("some of these slots have no owner");
  TRY_DO(check_version(survey, wish.to));
  std::vector<SlotMove> moves;
  for (const auto& [number, group] : survey.groups()) {
    SlotRanges leaving = common_slots(wish.slots, group.slots);
    if (number == target->first || leaving.empty()) continue;
    TRY_DO(check_version(survey, group.primary));
    moves.push_back({.from = group.primary, .to = wish.to, .slots = std::move(leaving)});
  }
  return moves;
}

void add_steps(const Survey& survey, SlotMove move, int steps, Plan& plan) {
  const int size = (count_slots(move.slots) + steps - 1) / steps;
  for (std::size_t i = 0; !move.slots.empty(); ++i) {
    if (plan.steps.size() == i) plan.steps.emplace_back();
    const SlotRanges slots = take_slots(move.slots, size);
    client::Words words = {mover(survey), "MIGRATESLOTS", "SLOTSRANGE"};
    for (const auto& [first, last] : slots)
      words.insert(words.end(), {std::to_string(first), std::to_string(last)});
    words.insert(words.end(), {"NODE", survey.nodes().at(move.to).id});
    plan.steps[i].orders.push_back({move.from, std::move(words)});
    plan.steps[i].moves.push_back({.from = move.from, .to = move.to, .slots = slots});
  }
}

// Without figures for each slot, the keys are assumed to be spread evenly.
std::int64_t keys_of(const Survey& survey, const SlotMove& move,
                     const std::vector<std::int64_t>& keys_by_slot) {
  if (keys_by_slot.empty())
    return survey.nodes().at(move.from).facts.keys * count_slots(move.slots) /
           count_slots(survey.find_group(move.from)->slots);
  std::int64_t sum = 0;
  for (const auto& [first, last] : move.slots)
    for (int slot = first; slot <= last; ++slot)
      sum += keys_by_slot.at(static_cast<std::size_t>(slot));
  return sum;
}

Result<Plan> plan_moves(const Survey& survey, const std::vector<Wish>& wishes,
                        const std::vector<std::int64_t>& keys_by_slot = {}) {
  const int most = survey.kind() == Survey::Kind::cluster ? kStepsMax : kStepsMaxWithMap;
  Plan plan;
  int moved = 0;
  std::vector<std::string> targets;
  for (const Wish& wish : wishes) {
    TRY(const std::vector<SlotMove> moves, find_moves(survey, wish));
    if (moves.empty()) return fail(wish.to + " already owns these slots");
    targets.push_back(wish.to);
    for (const SlotMove& move : moves) {
      const int leaving = count_slots(move.slots);
      moved += leaving;
      plan.effects.push_back(fmt::format("{} of the slots move from {} to {}, with about {} keys.",
                                         leaving, move.from, move.to,
                                         keys_of(survey, move, keys_by_slot)));
      if (std::ranges::find(plan.questions, move.from, &Order::address) == plan.questions.end()) {
        plan.questions.push_back({move.from, {mover(survey), "GETSLOTMIGRATIONS"}});
        plan.withdrawal.push_back({move.from, {mover(survey), "CANCELSLOTMIGRATIONS"}});
      }
      add_steps(survey, move, most, plan);
    }
  }
  plan.title = fmt::format("Move {} to {}", counted(moved, "slot"), fmt::join(targets, " and "));
  plan.effects.emplace_back(
      survey.kind() == Survey::Kind::cluster
          ? "Clients are redirected. Writes to these slots wait for a moment when their owner "
            "changes."
          : "Requests for these slots wait for a moment when their owner changes.");
  plan.effects.push_back(fmt::format(
      "The move takes {} steps and can be paused between them. If it is cancelled, the slots of "
      "completed steps stay with their new owner, and the other slots do not move.",
      plan.steps.size()));
  return plan;
}

}  // namespace

Result<Plan> plan_slot_move(const Survey& survey, const SlotRanges& slots, const std::string& to) {
  return plan_moves(survey, {{.slots = slots, .to = to}});
}

Result<Plan> plan_balance(const Survey& survey) {
  if (survey.slots() == 0) return fail("these servers have no slots");
  std::vector<const Group*> groups;
  for (const auto& [number, group] : survey.groups()) groups.push_back(&group);
  // The groups with the most slots keep the remainder of the division. Ties are broken by address,
  // so that every dashboard makes the same plan.
  std::ranges::sort(groups, std::ranges::greater(), [](const Group* group) {
    return std::pair(count_slots(group->slots), group->primary);
  });
  std::vector<Wish> wishes;
  std::vector<SlotRanges> owned;
  for (const Group* group : groups) owned.push_back(group->slots);
  const std::vector<SlotRanges> arrivals = balance_counts(owned, {});
  for (std::size_t i = 0; i < groups.size(); ++i)
    if (!arrivals[i].empty()) wishes.push_back({.slots = arrivals[i], .to = groups[i]->primary});
  if (wishes.empty()) return fail("the slots are already divided evenly among the groups");
  TRY(Plan plan, plan_moves(survey, wishes));
  plan.measure = "slots";
  const std::vector<SlotMove> routes = plan.routes();
  for (const auto& [number, group] : survey.groups()) {
    const int before = count_slots(group.slots);
    int after = before;
    for (const SlotMove& route : routes) {
      if (route.to == group.primary) after += count_slots(route.slots);
      if (route.from == group.primary) after -= count_slots(route.slots);
    }
    plan.loads.push_back({.group = group.name, .before = before, .after = after});
  }
  return plan;
}

Result<Plan> plan_balance_by(const Survey& survey, const SlotCosts& costs) {
  if (survey.slots() == 0) return fail("these servers have no slots");
  std::vector<const Group*> groups;
  std::vector<SlotRanges> owned;
  for (const auto& [number, group] : survey.groups()) {
    TRY_DO(check_version(survey, group.primary));  // otherwise its load would count as zero
    groups.push_back(&group);
    owned.push_back(group.slots);
  }
  const Balance balance = balance_costs(owned, costs.costs);
  std::int64_t total = 0;
  std::vector<Wish> wishes;
  std::vector<LoadChange> loads;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    total += balance.before[i];
    loads.push_back({groups[i]->name, balance.before[i], balance.after[i]});
    if (!balance.arrivals[i].empty()) wishes.push_back({balance.arrivals[i], groups[i]->primary});
  }
  if (total == 0) return fail(fmt::format("no slot has any load by {}", costs.measure));
  std::string obstacle;
  if (balance.too_heavy)
    obstacle = fmt::format(
        "Slot {} alone has {} % of the load by {}, which is more than the share of a group. A slot "
        "cannot be divided, so the groups stay uneven.",
        *balance.too_heavy, costs.costs[static_cast<std::size_t>(*balance.too_heavy)] * 100 / total,
        costs.measure);
  if (wishes.empty())
    return fail(fmt::format("No move would improve the balance by {} noticeably.{}{}",
                            costs.measure, obstacle.empty() ? "" : " ", obstacle));
  TRY(Plan plan, plan_moves(survey, wishes, costs.keys));
  if (!obstacle.empty()) plan.effects.insert(plan.effects.begin(), std::move(obstacle));
  plan.measure = costs.measure;
  plan.loads = std::move(loads);
  return plan;
}

bool can_still_move(const Survey& survey, const Plan& plan) {
  return std::ranges::all_of(plan.routes(), [&](const SlotMove& route) {
    const auto moves = find_moves(survey, {.slots = route.slots, .to = route.to});
    return moves && moves->size() == 1 && moves->front().from == route.from &&
           moves->front().slots == route.slots;
  });
}

Result<Plan> plan_undo(const Survey& survey, const Plan& ended) {
  if (ended.promotion) return plan_promotion(survey, ended.promotion->from);
  std::vector<Wish> wishes;
  for (const Step& step : ended.steps)
    for (const SlotMove& move : step.moves) {
      const Group *home = survey.find_group(move.from), *now = survey.find_group(move.to);
      if (home == nullptr || now == nullptr)
        return fail("the servers of this operation are no longer known");
      const SlotRanges there = common_slots(move.slots, now->slots);
      if (there.empty()) continue;
      auto wish = std::ranges::find(wishes, home->primary, &Wish::to);
      if (wish == wishes.end()) wish = wishes.insert(wish, Wish{.slots = {}, .to = home->primary});
      wish->slots.insert(wish->slots.end(), there.begin(), there.end());
    }
  if (wishes.empty()) return fail("none of the slots of this operation are with its targets");
  for (Wish& wish : wishes) wish.slots = join_slots(std::move(wish.slots));
  return plan_moves(survey, wishes);
}

}  // namespace banyan::operations
