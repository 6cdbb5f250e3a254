// The routes that report the load of each slot and move slots.

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "balancer/slot_counters.h"
#include "base/slot_counts.h"
#include "programs/dashboard/api.h"
#include "programs/dashboard/balancing.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using resp::Value;

// If the servers report no slot statistics, the answer has the numbers of keys from the last count.
void write_counted(const Call& call, const std::string& why) {
  const Census& census = call.context.census;
  const bool is_counted = census.walk() != nullptr && !census.walk()->is_running();
  std::vector<std::string> metrics, errors;
  std::vector<std::vector<std::int64_t>> slots;
  for (std::size_t slot = 0; is_counted && slot < census.keys_by_slot().size(); ++slot)
    if (const std::int64_t keys = census.keys_by_slot()[slot])
      slots.push_back({static_cast<std::int64_t>(slot), keys});
  if (is_counted) metrics.emplace_back("key-count");
  if (!is_counted) errors.push_back(why + "; count the keys on the Data page");
  call.reply({{"metrics", metrics}, {"slots", slots}, {"errors", errors}});
}

// Each server reports the slots that it owns. Slots without any load are left out.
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
      if (std::any_of(row.begin() + 1, row.end(), [](std::int64_t each) { return each != 0; }))
        slots.push_back(std::move(row));
    }
  }
  if (metrics.empty() && !errors.empty()) return write_counted(call, errors[0]);
  call.reply({{"metrics", metrics}, {"slots", slots}, {"errors", errors}});
}

void show_load(const Call& call) {
  if (call.context.board.survey().kind() != Survey::Kind::cluster)
    return write_counted(call, "only cluster nodes report statistics for slots");
  call.context.caller.call_each(
      balancer::slot_stats_questions(call.context.board.survey()), true,
      [call](const std::vector<Value>& replies) { write_load(replies, call); });
}

void show_map(const Call& call) {
  const auto* const maps = call.context.maps.get();
  if (maps == nullptr)
    return call.refuse(
        http::Status::conflict,
        "this deployment has no slot map, because the dashboard was started without --slots");
  call.reply({{"map", maps->map().version == 0 ? std::nullopt : std::optional(maps->map().text())},
              {"trouble", maps->trouble()}});
}

constexpr Field kMove[] = {
    {"slots", Type::text, true, "Slots and ranges of slots, such as 0-99, 200."},
    {"to", Type::text, true, "The address of a primary."},
    kPlanField};

void move_slots(const Call& call) {
  const Result<SlotRanges> slots = read_slots(call.text("slots"));
  if (!slots) return call.refuse(http::Status::bad_request, slots.error().describe());
  after_asking_for_slots(call, [call, slots = *slots] {
    show_or_start(call, "move slots",
                  plan_slot_move(call.context.board.survey(), slots, call.text("to")));
  });
}

// A quantity that can be balanced. It is the sum of one or two metrics of CLUSTER SLOT-STATS.
struct SlotMeasure {
  Bytes name, metric, second_metric;
  bool is_counter;  // it accumulates, so the current load is the difference of two samples
};
constexpr SlotMeasure kSlotMeasures[] = {
    {"keys", "key-count", "", false},
    {"memory", "memory-bytes", "", false},
    {"cpu", "cpu-usec", "", true},
    {"network", "network-bytes-in", "network-bytes-out", true}};
constexpr Duration kSampleTime = 2s;

Result<SlotCosts> read_costs(const std::vector<Value>& replies, const SlotMeasure& measure) {
  SlotCosts read{std::string(measure.name), std::vector<std::int64_t>(kClusterSlots),
                 std::vector<std::int64_t>(kClusterSlots)};
  for (const Value& reply : replies) {
    if (reply.is_error()) return fail("CLUSTER SLOT-STATS has failed: " + reply.text);
    for (const Value& entry : reply.items) {
      if (entry.items.size() < 2) continue;
      const auto slot = static_cast<std::size_t>(entry.items[0].integer);
      if (slot >= kClusterSlots) continue;
      const Value& figures = entry.items[1];
      bool is_reported = false;
      for (std::size_t i = 0; i + 1 < figures.items.size(); i += 2) {
        const std::string& name = figures.items[i].text;
        if (name == "key-count") read.keys[slot] = figures.items[i + 1].integer;
        if (name != measure.metric && name != measure.second_metric) continue;
        read.costs[slot] += figures.items[i + 1].integer;
        is_reported = true;
      }
      if (!is_reported)
        return fail(
            fmt::format("balancing by {} needs `cluster-slot-stats-enabled yes` on every primary",
                        measure.name));
    }
  }
  return read;
}

// For servers that report nothing about their slots.
Result<SlotCosts> counted_costs(const ApiContext& context, const SlotMeasure& measure) {
  if (measure.name != "keys")
    return fail(
        fmt::format("only the nodes of a cluster report the {} of slots; balance by keys instead",
                    measure.name));
  const auto* const walk = context.census.walk();
  const std::vector<std::int64_t>& keys = context.census.keys_by_slot();
  if (walk == nullptr || walk->is_running() || !walk->error.empty() ||
      keys.size() != context.board.survey().slots())
    return fail(
        "these servers do not report the number of keys in each slot; first count the keys on the "
        "Data page of the leading dashboard");
  return SlotCosts{.measure = "keys", .costs = keys, .keys = keys};
}

void offer_balance(const Call& call, const Result<SlotCosts>& costs) {
  if (!costs) return call.refuse(http::Status::conflict, costs.error().describe());
  Result<Plan> plan = plan_balance_by(call.context.board.survey(), *costs);
  if (plan) call.context.offers.add(*plan, call.context.env.main_loop().now());
  show_or_start(call, "balance slots", std::move(plan));
}

void ask_costs(const Call& call, const SlotMeasure& measure,
               std::function<void(Result<SlotCosts>)> next) {
  call.context.caller.call_each(
      balancer::slot_stats_questions(call.context.board.survey()), true,
      [&measure, next = std::move(next)](const std::vector<Value>& replies) {
        next(read_costs(replies, measure));
      });
}

// Turns two samples of counters into amounts per second.
void offer_balance_of_rates(const Call& call, const SlotMeasure& measure,
                            const SlotCosts& earlier) {
  call.context.env.main_loop().call_after(kSampleTime, [call, &measure, earlier] {
    ask_costs(call, measure, [call, earlier](Result<SlotCosts> later) {
      for (std::size_t slot = 0; later && slot < later->costs.size(); ++slot) {
        const std::int64_t growth =
            std::max<std::int64_t>(later->costs[slot] - earlier.costs[slot], 0);
        later->costs[slot] = growth / (kSampleTime / 1s);
      }
      offer_balance(call, later);
    });
  });
}

// The load differs in every measurement, so a confirmation uses the plan that its preview showed.
void balance_load(const Call& call, const SlotMeasure& measure) {
  const Survey& survey = call.context.board.survey();
  const Plan* const shown =
      call.context.offers.find(call.text("plan"), call.context.env.main_loop().now());
  if (shown != nullptr && shown->measure == measure.name && can_still_move(survey, *shown))
    return show_or_start(call, "balance slots", *shown);
  if (survey.slots() == 0)
    return call.refuse(http::Status::conflict, "these servers have no slots");
  if (survey.kind() != Survey::Kind::cluster)
    return offer_balance(call, counted_costs(call.context, measure));
  ask_costs(call, measure, [call, &measure](const Result<SlotCosts>& costs) {
    if (costs && measure.is_counter) return offer_balance_of_rates(call, measure, *costs);
    const Result<SlotCosts> counted = costs ? costs : counted_costs(call.context, measure);
    offer_balance(call, counted ? counted : costs);
  });
}

constexpr Field kBalance[] = {
    {"by", Type::text, false, "slots (the default), keys, memory, cpu or network."}, kPlanField};

void balance_slots(const Call& call) {
  const std::string by = call.find("by") == nullptr ? "slots" : call.text("by");
  const SlotMeasure* const measure = std::ranges::find(kSlotMeasures, by, &SlotMeasure::name);
  if (by != "slots" && measure == std::end(kSlotMeasures))
    return call.refuse(http::Status::bad_request,
                       "'by' must be slots, keys, memory, cpu or network");
  after_asking_for_slots(call, [call, measure] {
    if (measure != std::end(kSlotMeasures)) return balance_load(call, *measure);
    show_or_start(call, "balance slots", plan_balance(call.context.board.survey()));
  });
}

void show_balancer(const Call& call) {
  const balancer::Report report = stored_report(call.context.store);
  call.reply_document(json::write([&](json::Writer& out) { write_report(out, report); }));
}

constexpr Route kSlotRoutes[] = {
    {"GET",
     "/api/slots",
     Role::look,
     "Returns the load of each slot, as CLUSTER SLOT-STATS reports it.",
     {},
     show_load},
    {"GET",
     "/api/slots/map",
     Role::look,
     "Returns the slot map that proxies use for sharded groups without cluster mode.",
     {},
     show_map},
    {"GET",
     "/api/slots/balancer",
     Role::look,
     "Returns what the balancer is doing, and its last decisions.",
     {},
     show_balancer},
    {"POST", "/api/slots/move", Role::operate, "Moves slots with their keys to another group.",
     kMove, move_slots, Answerer::leader},
    {"POST", "/api/slots/balance", Role::operate,
     "Gives all groups the same number of slots, or the same load.", kBalance, balance_slots,
     Answerer::leader},
};

}  // namespace

std::span<const Route> slot_routes() { return kSlotRoutes; }

}  // namespace banyan::dashboard
