#include "dispatch/hot_keys.h"

#include <algorithm>

namespace banyan::dispatch {

void HotKeys::note(unsigned worker, std::span<const store::Key> keys, Cost cost, Rng& rng) {
  Share& share = shares_[worker];
  share.totals.all.add(cost);
  if (!request.slots.empty() && (keys.empty() || !request.slots.contains(keys.front().table)))
    return;
  share.totals.selected.add(cost);
  if (request.sample_ratio > 1 && rng.below(request.sample_ratio) != 0) return;
  share.totals.sampled.add(cost);
  for (const store::Key& key : keys) {
    if (share.keys.size() >= kKeysMax) forget_light(share.keys);
    share.keys[std::string(key.text)].add({cost.ticks / keys.size(), cost.bytes / keys.size()});
  }
}

void HotKeys::forget_light(Costs& keys) {
  const auto bound_of = [&](std::uint64_t Cost::* measure) {
    std::vector<std::uint64_t> all;
    all.reserve(keys.size());
    for (const auto& [key, cost] : keys) all.push_back(cost.*measure);
    const auto bound = all.begin() + static_cast<std::ptrdiff_t>(all.size() * 3 / 4);
    std::ranges::nth_element(all, bound);
    return *bound;
  };
  const Cost bound{bound_of(&Cost::ticks), bound_of(&Cost::bytes)};
  std::erase_if(keys, [&](const auto& each) {
    return each.second.ticks <= bound.ticks && each.second.bytes <= bound.bytes;
  });
}

HotKeys::Totals HotKeys::totals() const {
  Totals sum;
  for (const Share& share : shares_) {
    sum.all.add(share.totals.all);
    sum.selected.add(share.totals.selected);
    sum.sampled.add(share.totals.sampled);
  }
  return sum;
}

HotKeys::Ranking HotKeys::ranking(std::uint64_t Cost::* measure) const {
  std::unordered_map<std::string, std::uint64_t> sums;
  for (const Share& share : shares_)
    for (const auto& [key, cost] : share.keys) sums[key] += cost.*measure;
  Ranking ranked(sums.begin(), sums.end());
  std::ranges::sort(ranked, [](const auto& a, const auto& b) {
    return std::tie(b.second, a.first) < std::tie(a.second, b.first);
  });
  ranked.resize(std::min(ranked.size(), request.count));
  return ranked;
}

}  // namespace banyan::dispatch
