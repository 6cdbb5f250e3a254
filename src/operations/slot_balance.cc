// An exact solution is bin packing, and the costs are only a sample, so the method is greedy.
#include "operations/slot_balance.h"

#include <algorithm>
#include <numeric>
#include <set>

namespace banyan::operations {
namespace {

constexpr double kLoadTolerance = 0.05;
// A slot that costs more than so many average slots of its group is moved before the others.
constexpr std::int64_t kHeavyFactor = 4;

class Balancer {
 public:
  Balancer(const std::vector<SlotRanges>& owned, const std::vector<std::int64_t>& costs)
      : costs_(costs), slots_(owned.size()), loads_(owned.size()) {
    for (std::size_t group = 0; group < owned.size(); ++group)
      for (const auto& [first, last] : owned[group])
        for (int slot = first; slot <= last; ++slot) {
          if (cost_of(slot) <= 0) continue;
          slots_[group].insert(slot);
          loads_[group] += cost_of(slot);
          if (!heaviest_ || cost_of(slot) > cost_of(*heaviest_)) heaviest_ = slot;
        }
  }

  Balance run() {
    Balance balance{
        .arrivals = std::vector<SlotRanges>(loads_.size()), .before = loads_, .after = loads_};
    if (!heaviest_) return balance;
    const std::int64_t total = std::accumulate(loads_.begin(), loads_.end(), std::int64_t{0});
    const std::int64_t mean = (total + std::ssize(loads_) - 1) / std::ssize(loads_);
    level_ = std::max(mean, cost_of(*heaviest_));
    tolerance_ = static_cast<std::int64_t>(static_cast<double>(level_) * kLoadTolerance);
    if (level_ > mean + tolerance_) balance.too_heavy = heaviest_;
    const bool has_idle_group = level_ == mean && loads_[lightest()] < mean - tolerance_ - 1;
    if (std::ranges::max(loads_) <= level_ + tolerance_ && !has_idle_group) return balance;

    const std::vector<std::set<int>> at_first = slots_;
    for (std::size_t round = 0; round < 4 * loads_.size(); ++round) {
      for (std::size_t group = 0; group < loads_.size(); ++group) shed_excess(group);
      if (!move_oversized_slot()) break;
    }
    for (std::size_t group = 0; group < loads_.size(); ++group) {
      SlotRanges arrivals;
      for (const int slot : slots_[group])
        if (!at_first[group].contains(slot)) arrivals.emplace_back(slot, slot);
      balance.arrivals[group] = join_slots(std::move(arrivals));
    }
    balance.after = loads_;
    return balance;
  }

 private:
  std::int64_t cost_of(int slot) const { return costs_.at(static_cast<std::size_t>(slot)); }

  std::size_t lightest() const {
    return static_cast<std::size_t>(std::ranges::min_element(loads_) - loads_.begin());
  }

  void move(int slot, std::size_t from, std::size_t to) {
    slots_[from].erase(slot);
    slots_[to].insert(slot);
    loads_[from] -= cost_of(slot);
    loads_[to] += cost_of(slot);
  }

  // Heavy slots come first, because few of them suffice. The others follow by number, because
  // neighbours form ranges, and every client has to load the list of all ranges.
  std::vector<int> candidates_of(std::size_t group) const {
    const std::int64_t heavy = kHeavyFactor * loads_[group] / std::ssize(slots_[group]);
    std::vector<int> slots(slots_[group].begin(), slots_[group].end());
    std::ranges::sort(slots, std::ranges::greater(), [&](int slot) {
      return std::pair(cost_of(slot) > heavy ? cost_of(slot) : 0, slot);
    });
    return slots;
  }

  // Gives away the slots that fit both into the excess of this group and into the room of another.
  void shed_excess(std::size_t source) {
    if (loads_[source] <= level_) return;
    const std::int64_t slack = tolerance_ / 2;
    std::size_t target = lightest();
    for (const int slot : candidates_of(source)) {
      if (loads_[source] <= level_) return;
      const std::int64_t cost = cost_of(slot);
      if (loads_[target] + cost > level_) target = lightest();
      const bool fits =
          loads_[source] - cost >= level_ - slack && loads_[target] + cost <= level_ + slack;
      if (fits && loads_[target] + cost < loads_[source]) move(slot, source, target);
    }
  }

  // The heaviest group may be left with slots that fit nowhere. One of them moves all the same if
  // that lowers the highest load, and its new owner sheds smaller ones in the next round.
  bool move_oversized_slot() {
    const auto source = static_cast<std::size_t>(std::ranges::max_element(loads_) - loads_.begin());
    const std::size_t target = lightest();
    if (loads_[source] <= level_ + tolerance_) return false;
    const auto peak_after = [&](int slot) {
      return std::max(loads_[source] - cost_of(slot), loads_[target] + cost_of(slot));
    };
    const int best = std::ranges::min(slots_[source], {}, peak_after);
    if (peak_after(best) >= loads_[source] - tolerance_) return false;
    move(best, source, target);
    return true;
  }

  const std::vector<std::int64_t>& costs_;
  std::vector<std::set<int>> slots_;  // of each group, without those that cost nothing
  std::vector<std::int64_t> loads_;
  std::optional<int> heaviest_;
  std::int64_t level_ = 0;  // the highest load cannot be brought below this
  std::int64_t tolerance_ = 0;
};

}  // namespace

Balance balance_costs(const std::vector<SlotRanges>& owned,
                      const std::vector<std::int64_t>& costs) {
  return Balancer(owned, costs).run();
}

std::vector<SlotRanges> balance_counts(const std::vector<SlotRanges>& owned, SlotRanges spare) {
  int all = count_slots(spare);
  for (const SlotRanges& slots : owned) all += count_slots(slots);
  const int groups = static_cast<int>(owned.size());
  std::vector<SlotRanges> arrivals;
  for (int place = 0; SlotRanges slots : owned) {
    const int share = all / groups + (place++ < all % groups ? 1 : 0), has = count_slots(slots);
    take_slots(slots, std::min(share, has));
    spare.insert(spare.end(), slots.begin(), slots.end());
    arrivals.push_back(has < share ? join_slots(take_slots(spare, share - has)) : SlotRanges());
  }
  return arrivals;
}

}  // namespace banyan::operations
