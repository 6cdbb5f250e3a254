// Slots of a cluster: what each costs, and moves.

#include <algorithm>
#include <optional>

#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using resp::Value;

// A server answers nobody else during one of these calls, so each asks for few slots.
constexpr int kSlotsPerCall = 1024;

std::vector<Order> questions_for(const Survey& survey) {
  std::vector<Order> orders;
  for (const auto& [number, group] : survey.groups())
    for (int first = 0; first < 16384; first += kSlotsPerCall) {
      const int last = first + kSlotsPerCall - 1;
      const bool has_some = std::ranges::any_of(group.slots, [&](const auto& range) {
        return range.first <= last && range.second >= first;
      });
      if (has_some && !group.primary.empty() && survey.nodes().at(group.primary).is_up())
        orders.push_back(
            {group.primary,
             {"CLUSTER", "SLOT-STATS", "SLOTSRANGE", std::to_string(first), std::to_string(last)}});
    }
  return orders;
}

// Where the servers do not tell: the keys of the last count.
void write_counted(const Call& call, const std::string& why) {
  const Census& census = call.desk.census;
  const bool is_counted = census.walk() != nullptr && !census.walk()->is_running();
  std::vector<std::string> metrics, errors;
  std::vector<std::vector<std::int64_t>> slots;
  for (std::size_t slot = 0; is_counted && slot < census.keys_by_slot().size(); ++slot)
    if (const std::int64_t keys = census.keys_by_slot()[slot])
      slots.push_back({static_cast<std::int64_t>(slot), keys});
  if (is_counted) metrics.emplace_back("key-count");
  if (!is_counted) errors.push_back(why + "; count the keys, under Data");
  call.reply({{"metrics", metrics}, {"slots", slots}, {"errors", errors}});
}

// Each server tells the slots that it owns; those without keys are left out.
void write_load(const std::vector<Value>& replies, const Call& call) {
  std::vector<std::string> metrics, errors;
  std::vector<std::vector<std::int64_t>> slots;
  for (const Value& reply : replies) {
    if (reply.is_error() && std::ranges::find(errors, reply.text) == errors.end())
      errors.push_back(reply.text);
    for (const Value& slot : reply.items) {
      if (slot.items.size() < 2) continue;
      const std::vector<Value>& figures = slot.items[1].items;
      std::vector<std::int64_t> row = {slot.items[0].integer};
      for (std::size_t i = 0; i + 1 < figures.size(); i += 2) {
        if (metrics.size() == i / 2) metrics.push_back(figures[i].text);
        row.push_back(figures[i + 1].integer);
      }
      if (figures.size() > 1 && figures[1].integer != 0) slots.push_back(std::move(row));
    }
  }
  if (metrics.empty() && !errors.empty()) return write_counted(call, errors[0]);
  call.reply({{"metrics", metrics}, {"slots", slots}, {"errors", errors}});
}

void show_load(const Call& call) {
  if (call.desk.board.survey().kind() != Survey::Kind::cluster)
    return write_counted(call, "only nodes of a cluster tell");
  call.desk.caller.call_each(
      questions_for(call.desk.board.survey()), true,
      [call](const std::vector<Value>& replies) { write_load(replies, call); });
}

void show_map(const Call& call) {
  const auto* const maps = call.desk.maps.get();
  if (maps == nullptr)
    return call.refuse(http::Status::conflict, "no map gives slots to groups here: see --slots");
  call.reply({{"map", maps->map().version == 0 ? std::nullopt : std::optional(maps->map().text())},
              {"trouble", maps->trouble()}});
}

constexpr Field kMove[] = {{"slots", Type::text, true, "As in 0-99, 200."},
                           {"to", Type::text, true, "The address of a primary."},
                           kPlanField};

void move_slots(const Call& call) {
  const Result<SlotRanges> slots = read_slots(call.text("slots"));
  if (!slots) return call.refuse(http::Status::bad_request, slots.error().describe());
  after_asking_for_slots(call, [call, slots = *slots] {
    show_or_start(call, "move slots",
                  plan_slot_move(call.desk.board.survey(), slots, call.text("to")));
  });
}

constexpr Field kBalance[] = {kPlanField};

void balance_slots(const Call& call) {
  after_asking_for_slots(call, [call] {
    show_or_start(call, "balance slots", plan_balance(call.desk.board.survey()));
  });
}

constexpr Route kSlotRoutes[] = {
    {"GET",
     "/api/slots",
     Role::look,
     "What each slot costs, as CLUSTER SLOT-STATS tells.",
     {},
     show_load},
    {"GET",
     "/api/slots/map",
     Role::look,
     "Which group has each slot, as proxies have it, where groups without cluster mode share keys.",
     {},
     show_map},
    {"POST", "/api/slots/move", Role::operate, "Moves slots with their keys to another group.",
     kMove, move_slots, Answerer::leader},
    {"POST", "/api/slots/balance", Role::operate, "Gives all groups the same number of slots.",
     kBalance, balance_slots, Answerer::leader},
};

}  // namespace

std::span<const Route> slot_routes() { return kSlotRoutes; }

}  // namespace banyan::dashboard
