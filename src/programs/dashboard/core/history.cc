#include "programs/dashboard/core/history.h"

#include <algorithm>

#include "json/writer.h"

namespace banyan::dashboard {

History::Sample History::measure(const std::string& address, const Node& node) {
  Sample sample;
  sample.fill(kUnknown);
  if (!node.is_up()) return sample;
  const Facts& facts = node.facts;
  const Counters now = {facts.run_id, node.heard, facts.commands, facts.cpu_ms};
  const auto [entry, is_new] = counters_.try_emplace(address, now);
  const Counters before = std::exchange(entry->second, now);
  if (!is_new && before.run_id == now.run_id && before.time < now.time) {
    const UnixMs time = now.time - before.time;
    sample[kRequests] = std::max((now.commands - before.commands) * 1000 / time, std::int64_t{0});
    sample[kCpu] = std::max((now.cpu_ms - before.cpu_ms) * 100 / time, std::int64_t{0});
  }
  sample[kMemory] = facts.memory;
  if (facts.is_replica && node.behind) sample[kBehind] = *node.behind;
  return sample;
}

void History::look(const Survey& survey, UnixMs now) {
  if (now / kInterval == last_ / kInterval) return;
  last_ = now;
  Sample all;
  all.fill(kUnknown);
  std::map<std::string, std::deque<Sample>> samples = std::exchange(samples_, {});
  const auto keep = [&](const std::string& address, const Sample& sample) {
    std::deque<Sample>& its = samples_[address] = std::move(samples[address]);
    its.push_back(sample);
    if (its.size() > kSamplesMax) its.pop_front();
  };
  for (const auto& [address, node] : survey.nodes()) {
    if (node.is_sentinel) continue;
    const Sample sample = measure(address, node);
    keep(address, sample);
    for (std::size_t i = 0; i < kMeasures; ++i) {
      if (sample[i] == kUnknown || (i == kMemory && node.facts.is_replica)) continue;
      const bool is_sum = i == kRequests || i == kMemory;
      all[i] = is_sum ? std::max(all[i], std::int64_t{0}) + sample[i] : std::max(all[i], sample[i]);
    }
  }
  keep("", all);
  std::erase_if(counters_, [&](const auto& entry) { return !samples_.contains(entry.first); });
}

std::string History::write(const std::string& address) const {
  constexpr std::array kNames = {"requests_per_s", "memory_bytes", "behind_bytes", "cpu_percent"};
  static const std::deque<Sample> nothing;
  const auto found = samples_.find(address);
  const std::deque<Sample>& its = found == samples_.end() ? nothing : found->second;
  return json::write([&](json::Writer& out) {
    out.begin_object();
    out.members({{"end", last_}, {"interval_ms", kInterval}});
    for (std::size_t i = 0; i < kMeasures; ++i)
      out.member(kNames[i], json::list(its, [i](json::Writer& to, const Sample& sample) {
                   sample[i] == kUnknown ? to.value(nullptr) : to.value(sample[i]);
                 }));
    out.end_object();
  });
}

}  // namespace banyan::dashboard
