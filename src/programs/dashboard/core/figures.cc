#include "programs/dashboard/core/figures.h"

#include <algorithm>
#include <cmath>

#include "operations/judge.h"
#include "operations/slot_ranges.h"

namespace banyan::dashboard {
namespace {

std::optional<double> as_figure(std::optional<std::int64_t> value) {
  return value.transform([](std::int64_t known) { return static_cast<double>(known); });
}

std::optional<double> percent_of(double part, double whole) {
  return whole > 0 ? std::optional(100 * part / whole) : std::nullopt;
}

// Each Sentinel publishes to a server every two seconds. A replica also applies what its primary
// gets, so a window of five seconds has up to six messages of one Sentinel.
void estimate_requests(const std::optional<Latencies::Rates>& rates, std::int64_t sentinels,
                       Load& load) {
  load[Measure::tool_requests].reset();
  if (!rates) return;
  const double hellos = std::min(rates->publish, 1.4 * static_cast<double>(sentinels));
  load[Measure::requests] = std::round(std::max(rates->others - hellos, 0.0));
  load[Measure::tool_requests] = std::round(rates->housekeeping + hellos);
}

}  // namespace

void Figures::take_rates(const Node& node, Counters& counters, Load& load) {
  if (node.heard == counters.time) return;
  const Facts& facts = node.facts;
  const Counters before = std::exchange(counters, {.run_id = facts.run_id,
                                                   .time = node.heard,
                                                   .commands = facts.commands,
                                                   .tool_commands = facts.tool_commands,
                                                   .cpu_ms = facts.cpu_ms,
                                                   .hits = facts.hits,
                                                   .misses = facts.misses,
                                                   .evictions = facts.evictions,
                                                   .errors = facts.errors,
                                                   .disk_misses = facts.disk.misses,
                                                   .disk_waits = facts.disk.waits,
                                                   .disk_wait_us = facts.disk.wait_us});
  // A restart and CONFIG RESETSTAT reset the counters. The server's own estimate of its
  // requests includes those of tools, so it is used only if nothing better can follow.
  if (before.time == 0 || before.time > node.heard || before.run_id != facts.run_id ||
      before.commands > facts.commands) {
    load = {};
    if (facts.tool_commands < 0) load[Measure::requests] = as_figure(facts.requests);
    return;
  }
  const auto rate = [&](std::int64_t Counters::* counter) {
    const double growth =
        static_cast<double>(counters.*counter) - static_cast<double>(before.*counter);
    return std::max(growth, 0.0) * 1000 / static_cast<double>(node.heard - before.time);
  };
  counters.hits_per_s = rate(&Counters::hits);
  counters.lookups_per_s = counters.hits_per_s + rate(&Counters::misses);
  const double tools = rate(&Counters::tool_commands);
  load[Measure::requests] = std::round(std::max(rate(&Counters::commands) - tools, 0.0));
  if (facts.tool_commands >= 0) load[Measure::tool_requests] = std::round(tools);
  load[Measure::cpu] = rate(&Counters::cpu_ms) / 10;
  load[Measure::evictions] = rate(&Counters::evictions);
  load[Measure::errors] = rate(&Counters::errors);
  load[Measure::hits] = percent_of(counters.hits_per_s, counters.lookups_per_s);
  load.disk_misses_per_s = rate(&Counters::disk_misses);
  const double waits = rate(&Counters::disk_waits);
  load.disk_wait_us =
      waits > 0 ? std::optional(rate(&Counters::disk_wait_us) / waits) : std::nullopt;
}

void Figures::look(const Survey& survey, const Latencies& latencies) {
  const auto is_gone = [&](const auto& entry) { return !survey.nodes().contains(entry.first); };
  std::erase_if(counters_, is_gone);
  std::erase_if(loads_, is_gone);
  const auto sentinels = std::ranges::count_if(
      survey.nodes(), [](const auto& entry) { return entry.second.is_sentinel; });
  for (const auto& [address, node] : survey.nodes()) {
    Load& load = loads_[address];
    if (node.heard == 0) continue;
    take_rates(node, counters_[address], load);
    if (node.facts.tool_commands < 0) estimate_requests(latencies.rates(address), sentinels, load);
    load[Measure::memory] = as_figure(node.facts.memory);
    load[Measure::keys] = as_figure(node.facts.keys);
    load[Measure::clients] = as_figure(node.facts.clients);
    load[Measure::p99] = latencies.p99_us(address);
    // While a replica is disconnected, the lag that its primary last reported is out of date.
    const bool follows = node.is_up() && node.facts.is_replica && node.facts.is_linked;
    load[Measure::behind] = node.facts.is_replica ? as_figure(node.behind) : std::nullopt;
    load[Measure::lag] = follows ? as_figure(node.lag_ms) : std::nullopt;
  }
  add_up(survey);
  add_up_groups(survey);
  total_[Measure::p99] = latencies.p99_us("");
}

void Figures::add_up(const Survey& survey) {
  total_ = {};
  double hits = 0, lookups = 0;
  for (const auto& [address, node] : survey.nodes()) {
    if (node.is_sentinel || node.heard == 0 || node.state == Node::State::down) continue;
    const Load& load = loads_.at(address);
    for (const Measure measure : {Measure::requests, Measure::tool_requests, Measure::clients,
                                  Measure::evictions, Measure::errors})
      if (load[measure]) total_[measure] = total_[measure].value_or(0) + *load[measure];
    for (const Measure measure : {Measure::cpu, Measure::behind, Measure::lag})
      total_[measure] = std::max(total_[measure], load[measure]);
    hits += counters_.at(address).hits_per_s;
    lookups += counters_.at(address).lookups_per_s;
  }
  total_[Measure::hits] = percent_of(hits, lookups);
}

// A sum without one of the primaries would look like a loss of keys.
void Figures::add_up_groups(const Survey& survey) {
  double keys = 0, memory = 0, all = 0, unserved = 0;
  bool is_complete = !survey.groups().empty();
  if (survey.kind() == Survey::Kind::cluster)
    all = unserved = count_slots(survey.slots_without_owner());
  for (const auto& [number, group] : survey.groups()) {
    const double share = survey.slots() != 0 ? count_slots(group.slots) : 1;
    all += share;
    if (outage_of(survey, group) != Outage::none) unserved += share;
    const auto primary = survey.nodes().find(group.primary);
    if (primary == survey.nodes().end() || primary->second.heard == 0 ||
        primary->second.state == Node::State::down || primary->second.facts.is_loading) {
      is_complete &= !survey.serves_keys(group);
      continue;
    }
    keys += static_cast<double>(primary->second.facts.keys);
    memory += static_cast<double>(primary->second.facts.memory);
  }
  if (std::ranges::none_of(survey.nodes(), [](const auto& entry) {
        return entry.second.state == Node::State::waiting;
      }))
    total_[Measure::unserved] = percent_of(unserved, all);
  if (!is_complete) return;
  total_[Measure::keys] = keys;
  total_[Measure::memory] = memory;
}

}  // namespace banyan::dashboard
