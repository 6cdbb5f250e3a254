#include "balancer/slot_counters.h"

#include <algorithm>

#include "base/slot_counts.h"
#include "json/reader.h"
#include "topology/placement.h"

namespace banyan::balancer {
namespace {

// A server serves no other client during one call, so each call covers few slots.
constexpr int kSlotsPerCall = 1024;
// cpu-usec covers only the command itself, and not its parsing, its reply and their system calls.
constexpr double kRequestUs = 1;

}  // namespace

std::vector<operations::Order> slot_stats_questions(const operations::Survey& survey) {
  std::vector<operations::Order> orders;
  for (const auto& [number, group] : survey.groups())
    for (int first = 0; first < kClusterSlots; first += kSlotsPerCall) {
      const int last = first + kSlotsPerCall - 1;
      const bool has_some = std::ranges::any_of(group.slots, [&](const auto& range) {
        return range.first <= last && range.second >= first;
      });
      if (has_some && survey.leader_of(group) != nullptr)
        orders.push_back(
            {group.primary,
             {"CLUSTER", "SLOT-STATS", "SLOTSRANGE", std::to_string(first), std::to_string(last)}});
    }
  return orders;
}

Result<std::vector<Load>> read_slot_counters(std::span<const resp::Value> replies) {
  std::vector<Load> slots(kClusterSlots);
  for (const resp::Value& reply : replies) {
    if (reply.is_error()) return fail("CLUSTER SLOT-STATS has failed with " + reply.text);
    for (const resp::Value& entry : reply.items) {
      if (entry.items.size() < 2 || entry.items[0].integer < 0 ||
          entry.items[0].integer >= kClusterSlots)
        continue;
      if (json::member(entry.items[1], "cpu-usec").is_null())
        return fail("every primary needs `cluster-slot-stats-enabled yes`");
      const auto figure = [&entry](Bytes name) {
        return static_cast<double>(json::member(entry.items[1], name).integer);
      };
      slots[static_cast<std::size_t>(entry.items[0].integer)].all = {
          (figure("cpu-usec") + kRequestUs * (figure("reads") + figure("writes"))) / 1e6,
          figure("network-bytes-in") + figure("network-bytes-out"), figure("memory-bytes")};
    }
  }
  return slots;
}

bool lists_running_migration(const resp::Value& migrations) {
  return std::ranges::any_of(migrations.items, [](const resp::Value& each) {
    const std::string& state = json::member(each, "state").text;
    return state != "success" && state != "failed" && state != "cancelled";
  });
}

}  // namespace banyan::balancer
