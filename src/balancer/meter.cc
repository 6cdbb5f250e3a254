#include "balancer/meter.h"

#include <fmt/format.h>

namespace banyan::balancer {
namespace {

using operations::Facts;
using operations::Node;
using operations::Survey;

// A server cannot tell how fast its network is, so each is taken to have one gigabit a second.
constexpr double kLinkBytesPerSecond = 125e6;

double memory_limit_of(const Facts& facts) {
  for (const std::int64_t limit : {facts.data_max(), facts.memory_budget, facts.machine_memory})
    if (limit > 0) return static_cast<double>(limit);
  return 1;
}

std::string trouble_of(const std::string& address, const Node& node) {
  const Facts& facts = node.facts;
  if (!node.is_up()) return address + " does not answer, or refuses the login.";
  if (facts.workers == 0)
    return address + " runs Redis, Valkey or a version of Banyan that is too old.";
  if (facts.is_loading) return address + " is loading its data.";
  if (facts.is_indexing) return address + " is building its indexes.";
  if (facts.is_replica && !node.is_following()) return address + " does not follow its primary.";
  if (!facts.disk_error.empty()) return fmt::format("{} {}.", address, facts.disk_error);
  if (facts.open_slot) return address + " has a slot that is moving key by key.";
  // A move is the remedy for a primary whose memory is full.
  if (const operations::Refusal refusal = operations::refusal_of(facts.writes_refusal);
      !facts.is_replica && refusal != operations::Refusal::none &&
      refusal != operations::Refusal::memory)
    return address + " refuses writes.";
  return "";
}

std::string obstacle_in(const Survey& survey) {
  if (survey.kind() != Survey::Kind::cluster || !survey.has_map())
    return "No cluster has been found.";
  std::set<std::string> versions;
  for (const auto& [address, node] : survey.nodes()) {
    if (std::string trouble = trouble_of(address, node); !trouble.empty()) return trouble;
    versions.insert(node.facts.version);
  }
  if (!survey.slots_without_owner().empty()) return "Some slots have no owner.";
  return versions.size() > 1 ? "The servers run different versions." : "";
}

// Each replica must have room for the data too.
Shard shard_of(const Survey& survey, const operations::Group& group, const Facts& facts) {
  Shard shard{{group.primary, facts.run_id, operations::join_slots(group.slots)}};
  shard.load[Measure::memory] = static_cast<double>(facts.data());
  shard.capacity.all = {static_cast<double>(facts.workers), kLinkBytesPerSecond,
                        memory_limit_of(facts)};
  for (const std::string& address : group.nodes)
    shard.capacity[Measure::memory] = std::min(shard.capacity[Measure::memory],
                                               memory_limit_of(survey.nodes().at(address).facts));
  shard.evicts = facts.evictions > 0;
  return shard;
}

}  // namespace

// A clock that is set back, or CONFIG RESETSTAT, only begins a new period.
void Meter::update(Gauge& gauge, const Facts& facts) const {
  const Counters now = {facts.clock_ms, facts.cpu_ms, facts.net_bytes};
  const std::int64_t passed_ms = now.clock_ms - gauge.last.clock_ms;
  const bool is_sound = passed_ms >= 0 && now.net_bytes >= gauge.last.net_bytes;
  if (is_sound && passed_ms < period_ / 1ms) return;
  const auto rate = [passed_ms](std::int64_t growth) {
    return static_cast<double>(growth) / static_cast<double>(passed_ms);
  };
  if (is_sound)
    gauge.rates = {{rate(now.cpu_ms - gauge.last.cpu_ms),
                    1000 * rate(now.net_bytes - gauge.last.net_bytes), 0}};
  gauge.last = now;
}

Sample Meter::look(const Survey& survey) {
  Sample sample{.obstacle = obstacle_in(survey)};
  const auto hinder = [&sample](std::string why) {
    if (sample.obstacle.empty()) sample.obstacle = std::move(why);
  };
  std::set<std::string> processes;
  for (const auto& [address, node] : survey.nodes())
    if (processes.insert(node.facts.run_id); !processes_.contains(node.facts.run_id))
      hinder("A server has just started or joined.");
  processes_ = std::move(processes);
  std::map<std::string, Gauge> gauges;
  for (const auto& [number, group] : survey.groups()) {
    if (group.slots.empty()) continue;
    const Node* const leader = survey.leader_of(group);
    if (leader == nullptr) {
      hinder("A shard has no primary.");
      continue;
    }
    const Facts& facts = leader->facts;
    gauges.insert(gauges_.extract(facts.run_id));
    Gauge& gauge =
        gauges.try_emplace(facts.run_id, Gauge{{facts.clock_ms, facts.cpu_ms, facts.net_bytes}})
            .first->second;
    update(gauge, facts);
    if (!gauge.rates) hinder("The load has not been measured yet.");
    Shard& shard = sample.shards.emplace_back(shard_of(survey, group, facts));
    for (const Measure each : {Measure::processor, Measure::traffic})
      shard.load[each] = gauge.rates.value_or(Load())[each];
  }
  gauges_ = std::move(gauges);
  if (sample.shards.empty()) hinder("No cluster has been found.");
  std::ranges::sort(sample.shards, {}, &Shard::name);
  return sample;
}

}  // namespace banyan::balancer
