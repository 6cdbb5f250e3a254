#include "balancer/relief.h"

#include <algorithm>
#include <map>

namespace banyan::balancer {
namespace {

// These are multiples of the mean. A shard is relieved until it has kEnough. It goes on towards
// kGoal only while that raises the bytes that it gives away by less than kExtraBytes times.
constexpr double kEnough = 1.22, kGoal = 1.05, kExtraBytes = 1.1;
// A target is filled to this load before the next one is used, so that there are few moves.
constexpr double kFilled = 1.1;
constexpr double kNearMedian = 1.5;
// A slot up to this size always fits on the lightest shard. The others are *large*.
constexpr double kSmallSlot = kEnough - 1;

class Planner {
 public:
  explicit Planner(const ReliefRequest& request)
      : request_(request), shards_(request.shards.size()) {
    for (std::size_t i = 0; i < shards_.size(); ++i) take_stock(i);
    for (double& each : mean_.all) each /= static_cast<double>(shards_.size());
  }

  Relief run() {
    if (!heaviest_ || mean() <= 0) return {};
    const double heaviest = cost_of(heaviest_->slot);
    level_ = std::max(mean(), heaviest);
    heaviest_->share = heaviest / mean() / static_cast<double>(shards_.size());
    if (heaviest > kSkew * mean()) relief_.heavy = heaviest_;
    for (std::size_t i = 0; i < shards_.size(); ++i)
      for (const auto& [first, last] : request_.shards[i].slots)
        for (int slot = first; slot <= last; ++slot) shards_[i].large_load += large_part(slot);
    const double peak_before = peak();
    // A shard becomes a source again only by receiving a slot, and no slot moves twice.
    while (const std::optional<std::size_t> source = next_source()) {
      shards_[*source].is_source = false;
      shed(*source);
    }
    if (peak() > peak_before) moves_.clear();  // a target could not make room
    for (std::size_t i = 0; i < shards_.size(); ++i)
      if (request_.is_skewed[i])
        relief_.peak_after = std::max(relief_.peak_after, load_of(i) / mean());
    for (auto& [route, move] : moves_) {
      move.slots = operations::join_slots(std::move(move.slots));
      relief_.moves.push_back(std::move(move));
    }
    return relief_;
  }

 private:
  struct Stock {
    Load load = {};
    std::vector<int> movable = {};
    int count = 0;
    double bytes_per_byte = 1;  // what no slot explains, such as indexes, goes with the keys
    double arriving_bytes = 0, large_load = 0;
    bool is_source = false;
  };

  const Load& load_of_slot(int slot) const {
    return request_.slots[static_cast<std::size_t>(slot)];
  }
  double cost_of(int slot) const { return load_of_slot(slot)[request_.measure]; }
  double load_of(std::size_t shard) const { return shards_[shard].load[request_.measure]; }
  double mean() const { return mean_[request_.measure]; }
  double bytes_of(int slot, std::size_t owner) const {
    return std::max(load_of_slot(slot)[Measure::memory], 1.0) * shards_[owner].bytes_per_byte;
  }

  double large_part(int slot) const {
    return cost_of(slot) > kSmallSlot * mean() ? cost_of(slot) : 0;
  }
  double peak() const {
    double most = 0;
    for (std::size_t i = 0; i < shards_.size(); ++i) most = std::max(most, load_of(i));
    return most;
  }

  void take_stock(std::size_t shard) {
    Stock& stock = shards_[shard];
    stock.is_source = request_.is_skewed[shard];
    for (const auto& [first, last] : request_.shards[shard].slots)
      for (int slot = first; slot <= last; ++slot) {
        ++stock.count;
        for (const Measure each : kMeasures) stock.load[each] += load_of_slot(slot)[each];
        if (cost_of(slot) <= 0) continue;
        if (!request_.is_resting[static_cast<std::size_t>(slot)]) stock.movable.push_back(slot);
        if (!heaviest_ || cost_of(slot) > cost_of(heaviest_->slot)) heaviest_ = {slot, shard, 0};
      }
    for (const Measure each : kMeasures) mean_[each] += stock.load[each];
    stock.bytes_per_byte = std::max(request_.shards[shard].load[Measure::memory] /
                                        (stock.load[Measure::memory] + stock.count + 1),
                                    1.0);
  }

  std::optional<std::size_t> next_source() const {
    std::optional<std::size_t> found;
    for (std::size_t i = 0; i < shards_.size(); ++i)
      if (shards_[i].is_source && load_of(i) > kEnough * level_ &&
          (!found || load_of(i) > load_of(*found)))
        found = i;
    return found;
  }

  // Slots that bring much relief for their price come first. Those near the median follow by
  // number, because neighbours form ranges, and every client has to load the list of all ranges.
  // A balance of memory pays with processor time, and the others pay with bytes.
  void sort_candidates(std::size_t source) {
    Stock& stock = shards_[source];
    const auto price_of = [&](int slot) {
      return request_.measure != Measure::memory
                 ? bytes_of(slot, source)
                 : load_of_slot(slot)[Measure::processor] +
                       (stock.load[Measure::processor] + 1e-9) / stock.count;
    };
    const auto yield_of = [&](int slot) { return cost_of(slot) / price_of(slot); };
    if (stock.movable.empty()) return;
    const auto middle = stock.movable.begin() + std::ssize(stock.movable) / 2;
    std::ranges::nth_element(stock.movable, middle, {}, yield_of);
    std::ranges::sort(
        stock.movable, std::ranges::greater(), [&, median = yield_of(*middle)](int slot) {
          const double ratio = yield_of(slot) / median;
          return std::pair(ratio > kNearMedian || ratio < 1 / kNearMedian ? ratio : 1, slot);
        });
  }

  bool would_skew(std::size_t target, int slot, Measure measure) const {
    const double added = load_of_slot(slot)[measure];
    return request_.is_contended[measure] && added > 0 &&
           shards_[target].load[measure] + added > kEnough * mean_[measure];
  }

  bool is_filled(std::size_t target, int slot) const {
    return load_of(target) + cost_of(slot) > kFilled * mean() ||
           std::ranges::any_of(kMeasures, [&](Measure it) { return would_skew(target, slot, it); });
  }

  bool admits(std::size_t target, int slot, std::size_t source) {
    const Stock& stock = shards_[target];
    for (const Measure each : kMeasures)
      if (each < request_.measure && would_skew(target, slot, each)) return false;
    const bool fits =
        has_room(request_.shards[target], stock.arriving_bytes + bytes_of(slot, source));
    relief_.lacks_room = relief_.lacks_room || !fits;
    return fits;
  }

  // A filled shard is chosen only if all are.
  std::optional<std::size_t> lightest_target(int slot, std::size_t source) {
    const auto rank_of = [&](std::size_t i) { return std::pair(is_filled(i, slot), load_of(i)); };
    std::optional<std::size_t> found;
    for (std::size_t i = 0; i < shards_.size(); ++i)
      if (i != source && (!found || rank_of(i) < rank_of(*found)) && admits(i, slot, source))
        found = i;
    return found;
  }

  void move(int slot, std::size_t from, std::size_t to) {
    Move& route = moves_.try_emplace({from, to}, Move{from, to}).first->second;
    route.slots.emplace_back(slot, slot);
    route.bytes += bytes_of(slot, from);
    shards_[to].arriving_bytes += bytes_of(slot, from);
    --shards_[from].count;
    shards_[from].large_load -= large_part(slot);
    shards_[to].large_load += large_part(slot);
    for (const Measure each : kMeasures) {
      shards_[from].load[each] -= load_of_slot(slot)[each];
      shards_[to].load[each] += load_of_slot(slot)[each];
    }
  }

  // A target may get too much, and then sheds smaller slots itself. That is done if it has to shed
  // much less than the source would, or if the source's small slots cannot suffice.
  bool is_worth_moving(int slot, std::size_t source, std::size_t target) const {
    const double overflow = load_of(target) + cost_of(slot) - kEnough * mean();
    if (overflow <= 0) return true;
    if (large_part(slot) == 0 || shards_[target].large_load + cost_of(slot) > kEnough * mean())
      return false;
    return 2 * overflow < std::min(cost_of(slot), load_of(source) - kEnough * level_) ||
           shards_[source].large_load > kEnough * level_;
  }

  void shed(std::size_t source) {
    sort_candidates(source);
    std::optional<std::size_t> target;
    double spent = 0, budget = 0;
    std::vector<int> kept;
    const auto try_move = [&](int slot) {
      const bool is_needed = load_of(source) > kEnough * level_;
      if (load_of(source) <= kGoal * level_ || shards_[source].count == 1 ||
          (!is_needed && spent + bytes_of(slot, source) > budget))
        return false;
      if (!target || is_filled(*target, slot) || !admits(*target, slot, source))
        target = lightest_target(slot, source);
      if (!target ||
          (is_needed ? !is_worth_moving(slot, source, *target) : is_filled(*target, slot)))
        return false;
      move(slot, source, *target);
      if (load_of(*target) > kEnough * mean()) shards_[*target].is_source = true;
      spent += bytes_of(slot, source);
      if (is_needed) budget = kExtraBytes * spent;
      return true;
    };
    for (const int slot : shards_[source].movable)
      if (!try_move(slot)) kept.push_back(slot);
    shards_[source].movable = std::move(kept);
  }

  const ReliefRequest& request_;
  std::vector<Stock> shards_;
  Load mean_;
  std::optional<HeavySlot> heaviest_;
  double level_ = 0;  // the highest load cannot be brought below this
  std::map<std::pair<std::size_t, std::size_t>, Move> moves_;
  Relief relief_;
};

}  // namespace

Relief plan_relief(const ReliefRequest& request) { return Planner(request).run(); }

}  // namespace banyan::balancer
