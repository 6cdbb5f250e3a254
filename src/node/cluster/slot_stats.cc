// CLUSTER SLOT-STATS: the slots with the most keys, or the highest costs.
#include <algorithm>

#include "node/clients/metrics.h"
#include "node/cluster/cluster_handlers.h"

namespace banyan::node {

using namespace commands;
using cluster::Slot;

namespace {

struct Figures {
  Slot slot;
  std::uint64_t keys = 0, bytes = 0;
  dispatch::SlotStats cost{};  // of all workers
};

struct Metric {
  const char* name;
  std::uint64_t (*of)(const Figures& slot, const Metrics& metrics);
};

// Only the first one exists while cluster-slot-stats-enabled is off.
constexpr Metric kMetrics[] = {
    {"key-count", [](const Figures& f, const Metrics&) { return f.keys; }},
    {"memory-bytes", [](const Figures& f, const Metrics&) { return f.bytes; }},
    {"cpu-usec",
     [](const Figures& f, const Metrics& metrics) {
       return static_cast<std::uint64_t>(metrics.to_us(f.cost.ticks));
     }},
    {"network-bytes-in", [](const Figures& f, const Metrics&) { return f.cost.bytes_in; }},
    {"network-bytes-out", [](const Figures& f, const Metrics&) { return f.cost.bytes_out; }},
    {"reads", [](const Figures& f, const Metrics&) { return f.cost.reads; }},
    {"writes", [](const Figures& f, const Metrics&) { return f.cost.writes; }},
};

// The figures of those of these slots that are ours, or our primary's.
std::vector<Figures> figures(ClusterDriver& driver, std::size_t first, std::size_t last) {
  const cluster::Node& me = driver.state().self();
  const cluster::Node* leader = me.is_primary() ? &me : driver.state().find(me.primary);
  std::vector<Figures> found;
  for (std::size_t i = first; leader != nullptr && i <= last; ++i) {
    const auto slot = static_cast<Slot>(i);
    if (!leader->slots.has(slot)) continue;
    Figures& its =
        found.emplace_back(slot, driver.slot_keys().count(slot), driver.slot_sizes().bytes(slot));
    for (const auto& worker : driver.node().workers())
      if (const auto& counted = worker->dispatcher().stats().slots; !counted.empty())
        its.cost += counted[slot];
  }
  return found;
}

struct Order {
  const Metric* by;
  std::int64_t limit = kClusterSlots;
  bool is_ascending = false;
};

// ORDERBY metric [LIMIT n] [ASC|DESC]
Result<Order> order_args(const Call& call, std::span<const Metric> metrics) {
  const auto by =
      std::ranges::find_if(metrics, [&](const Metric& m) { return call.is(3, m.name); });
  if (by == metrics.end()) return fail("Unrecognized sort metric for ORDERBY.");
  Order order{.by = &*by};
  for (std::size_t word = 4; word < call.size(); ++word) {
    if (call.is(word, "limit") && word + 1 < call.size()) {
      TRY(order.limit, call.int_arg(++word));
      if (order.limit < 1 || order.limit > kClusterSlots)
        return fail("Limit has to lie in between 1 and 16384 (maximum number of slots).");
    } else if (call.is(word, "asc") || call.is(word, "desc")) {
      order.is_ascending = call.is(word, "asc");
    } else {
      return fail(Errc::syntax);
    }
  }
  return order;
}

}  // namespace

// SLOTSRANGE first last | ORDERBY metric [LIMIT n] [ASC|DESC]
Result<> cluster_slot_stats(Call& call, ClusterDriver& driver) {
  const Metrics& measured = driver.node().metrics();
  const bool is_counting = driver.node().settings().cluster.slot_stats.bits != 0;
  const std::span<const Metric> metrics(kMetrics, is_counting ? std::size(kMetrics) : 1);
  std::vector<Figures> found;
  if (call.size() == 5 && call.is(2, "slotsrange")) {
    TRY(const Slot first, slot_arg(call, 3));
    TRY(const Slot last, slot_arg(call, 4));
    if (first > last)
      return fail(
          fmt::format("Start slot number {} is greater than end slot number {}", first, last));
    found = figures(driver, first, last);
  } else if (call.size() >= 4 && call.is(2, "orderby")) {
    TRY(const Order order, order_args(call, metrics));
    found = figures(driver, 0, kClusterSlots - 1);
    std::ranges::stable_sort(found, [&](const Figures& a, const Figures& b) {
      const std::uint64_t left = order.by->of(a, measured), right = order.by->of(b, measured);
      return order.is_ascending ? left < right : left > right;
    });
    if (found.size() > static_cast<std::size_t>(order.limit))
      found.erase(found.begin() + order.limit, found.end());
  } else {
    return fail(Errc::syntax);
  }
  call.reply.array(found.size());
  for (const Figures& slot : found) {
    call.reply.array(2);
    call.reply.integer(slot.slot);
    call.reply.map(metrics.size());
    for (const Metric& metric : metrics) {
      call.reply.bulk(metric.name);
      call.reply.integer(static_cast<std::int64_t>(metric.of(slot, measured)));
    }
  }
  return {};
}

}  // namespace banyan::node
