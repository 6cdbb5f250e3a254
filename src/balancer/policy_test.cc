// The policy against a model of a cluster, whose slots have loads and take time to move.
#include "balancer/policy.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cmath>
#include <numeric>

#include "base/rng.h"
#include "base/slot_counts.h"

namespace banyan::balancer {
namespace {

using State = Decision::State;
constexpr double kMegabyte = 1e6, kMoveBytesPerSecond = 200 * kMegabyte;  // see performance.md

class Cluster {
 public:
  // Each shard has a gigabyte of data, room for four, and a third of its processor in use.
  explicit Cluster(std::size_t shards, Settings wanted = {.mode = Mode::load},
                   std::uint64_t seed = 1)
      : settings(wanted), rng(seed), count_(shards) {
    const double share = static_cast<double>(shards) / kClusterSlots;
    for (Load& each : slots)
      each.all = {share / 3, 1e6 * share, 1000 * kMegabyte * share * (0.7 + 0.6 * uniform())};
    divide();
    replace_leader();
  }

  double uniform() { return static_cast<double>(rng.below(1 << 20)) / (1 << 20); }
  void scale(std::size_t shard, Measure measure, double factor) {
    for (std::size_t slot = 0; slot < kClusterSlots; ++slot)
      if (owners[slot] == shard) slots[slot][measure] *= factor;
    changed();
  }
  // Call this after a change of `slots` or `owners`.
  void changed() {
    fold_counters();
    counted_ = slots;
    shards_.assign(count_, {});
    for (std::size_t slot = 0; slot < kClusterSlots; ++slot) {
      Shard& shard = shards_[owners[slot]];
      for (const Measure each : kMeasures) shard.load[each] += slots[slot][each];
      if (shard.slots.empty() || owners[slot - 1] != owners[slot])
        shard.slots.emplace_back(slot, slot);
      shard.slots.back().second = static_cast<int>(slot);
    }
    for (std::size_t i = 0; i < count_; ++i) {
      shards_[i].name = fmt::format("{:03}", i);
      shards_[i].capacity.all = {1, 125e6, memory_limit};
    }
  }
  void replace_leader() {
    std::vector<Decision> earlier = policy ? policy->report().decisions : std::vector<Decision>();
    policy.emplace(settings, std::move(earlier));
  }
  void run(Duration time, Duration step = 1s) {
    for (const Instant end = now_ + time; now_ < end; now_ += step) tick();
  }

  double peak(Measure measure) const {
    return std::ranges::max(shards_, {}, [&](const Shard& its) { return its.load[measure]; })
               .load[measure] /
           mean_of(shards_, measure);
  }
  std::size_t shard_count() const { return count_; }
  std::size_t range_count() const {
    return std::ranges::fold_left(
        shards_, 0UZ, [](std::size_t sum, const Shard& its) { return sum + its.slots.size(); });
  }
  bool is_moving() const { return move_.has_value(); }
  std::vector<Decision> decisions() const { return policy->report().decisions; }

  // No plan can move less: it takes the best slots of each shard, and a part of the last one.
  double necessary_bytes(Measure measure) const {
    std::vector<std::size_t> order(kClusterSlots);
    std::ranges::iota(order, 0);
    std::ranges::sort(order, std::ranges::greater(), [&](std::size_t slot) {
      return slots[slot][measure] / slots[slot][Measure::memory];
    });
    std::vector<double> excess;
    for (const Shard& each : shards_)
      excess.push_back(each.load[measure] - kSkew * mean_of(shards_, measure));
    double bytes = 0;
    for (const std::size_t slot : order) {
      const double part = std::clamp(excess[owners[slot]] / slots[slot][measure], 0.0, 1.0);
      excess[owners[slot]] -= slots[slot][measure];
      bytes += part * slots[slot][Measure::memory];
    }
    return bytes;
  }

  const Settings settings;
  Rng rng;
  std::vector<Load> slots = std::vector<Load>(kClusterSlots);
  std::vector<std::size_t> owners = std::vector<std::size_t>(kClusterSlots);
  double memory_limit = 4000 * kMegabyte, moved_bytes = 0;
  std::string obstacle, refusal;
  bool loses_moves = false;
  std::optional<Policy> policy;

 private:
  void divide() {
    for (std::size_t slot = 0; slot < kClusterSlots; ++slot)
      owners[slot] = slot * count_ / kClusterSlots;
    changed();
  }

  void fold_counters() {
    const double seconds =
        std::chrono::duration<double>(now_ - std::exchange(counted_at_, now_)).count();
    for (std::size_t slot = 0; slot < counted_.size(); ++slot) {
      for (const Measure each : {Measure::processor, Measure::traffic})
        counters_[slot][each] += counted_[slot][each] * seconds * (0.95 + 0.1 * uniform());
      counters_[slot][Measure::memory] = counted_[slot][Measure::memory];
    }
  }

  void begin(const operations::SlotMove& move) {
    ASSERT_FALSE(is_moving());
    ASSERT_EQ(obstacle, "");
    double bytes = 0;
    for (const auto& [first, last] : move.slots)
      for (auto slot = static_cast<std::size_t>(first); std::cmp_less_equal(slot, last); ++slot) {
        ASSERT_EQ(owners[slot], std::stoul(move.from));
        bytes += slots[slot][Measure::memory];
      }
    ASSERT_LE(shards_[std::stoul(move.to)].load[Measure::memory] + bytes,
              kRoomShare * memory_limit);
    moved_bytes += bytes;
    move_ = move;
    move_ends_ = now_ + std::chrono::milliseconds(std::llround(1000 * bytes / kMoveBytesPerSecond));
  }

  void tick() {
    if (move_ && now_ >= move_ends_) {
      for (const auto& [first, last] : loses_moves ? operations::SlotRanges() : move_->slots)
        std::fill(owners.begin() + first, owners.begin() + last + 1, std::stoul(move_->to));
      move_.reset();
      changed();
    }
    Sample sample{shards_, obstacle, is_moving(), now_};
    for (Shard& each : sample.shards) each.load[Measure::processor] *= 0.97 + 0.06 * uniform();
    const Policy::Actions actions = policy->look(sample);
    if (actions.reads_slots) fold_counters(), policy->on_slots(counters_, now_);
    if (actions.move) begin(*actions.move);
    if (actions.shards && !refusal.empty()) return policy->on_blocked(refusal);
    if (actions.shards) count_ = static_cast<std::size_t>(*actions.shards), divide();
  }

  std::size_t count_;
  std::vector<Shard> shards_;
  std::vector<Load> counted_, counters_ = std::vector<Load>(kClusterSlots);
  Instant now_ = {}, counted_at_ = {}, move_ends_ = {};
  std::optional<operations::SlotMove> move_;
};

void expect_cheap_relief(Cluster& cluster, Measure measure) {
  const double necessary = cluster.necessary_bytes(measure);
  ASSERT_GT(cluster.peak(measure), kSkew);
  cluster.run(170s);
  EXPECT_EQ(cluster.moved_bytes, 0);
  cluster.run(430s);
  EXPECT_LT(cluster.peak(measure), kSkew);
  EXPECT_LE(cluster.moved_bytes, 2 * necessary);
  const double moved = cluster.moved_bytes;
  cluster.run(7200s, 10s);
  EXPECT_EQ(cluster.moved_bytes, moved);
  ASSERT_EQ(cluster.decisions().size(), 1U);
  EXPECT_EQ(cluster.decisions()[0].state, State::done);
}

TEST(BalancerPolicy, mends_a_threefold_skew_in_ten_minutes_with_few_bytes) {
  for (const std::size_t shards : {3UZ, 10UZ, 100UZ})
    for (const Measure measure : {Measure::processor, Measure::memory})
      for (const std::size_t skewed : {1UZ, shards / 3}) {
        SCOPED_TRACE(fmt::format("{} of {} shards, {}", skewed, shards, name_of(measure)));
        Cluster cluster(shards);
        for (std::size_t shard = 0; shard < skewed; ++shard) cluster.scale(shard, measure, 3);
        expect_cheap_relief(cluster, measure);
        EXPECT_LT(cluster.range_count(), 1000U);
      }
}

TEST(BalancerPolicy, moves_the_few_hot_slots_of_a_zipf_load) {
  for (const std::size_t shards : {3UZ, 100UZ})
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
      SCOPED_TRACE(fmt::format("{} shards, seed {}", shards, seed));
      Cluster cluster(shards, {.mode = Mode::load}, seed);
      const std::size_t own = kClusterSlots / shards;
      for (std::size_t rank = 1; rank <= own; ++rank)
        cluster.slots[cluster.rng.below(own)][Measure::processor] +=
            2.0 / 3 / static_cast<double>(rank) / (std::log(own) + 0.58);
      cluster.changed();
      expect_cheap_relief(cluster, Measure::processor);
    }
}

TEST(BalancerPolicy, moves_nothing_in_a_day_of_even_load_and_short_spikes) {
  for (const std::size_t shards : {3UZ, 100UZ}) {
    Cluster cluster(shards);
    for (int hour = 0; hour < 24; ++hour)
      for (int spike = 0; spike < 2; ++spike) {
        const std::size_t shard = cluster.rng.below(shards);
        cluster.scale(shard, Measure::processor, 3);
        cluster.run(150s, 10s);
        cluster.scale(shard, Measure::processor, 1.0 / 3);
        cluster.run(1650s, 10s);
      }
    EXPECT_TRUE(cluster.decisions().empty());
  }
}

TEST(BalancerPolicy, leaves_the_skew_of_shards_that_are_not_busy) {
  Cluster cluster(3);
  for (const std::size_t shard : {0UZ, 1UZ, 2UZ})
    cluster.scale(shard, Measure::processor, shard == 0 ? 0.5 : 0.05);
  cluster.run(1800s, 10s);
  EXPECT_TRUE(cluster.decisions().empty());
}

TEST(BalancerPolicy, evens_out_processor_time_and_memory_together) {
  Cluster cluster(4);
  cluster.scale(0, Measure::processor, 3);
  cluster.scale(1, Measure::memory, 2.5);
  cluster.run(7200s, 5s);
  EXPECT_LT(cluster.peak(Measure::processor), kSkew);
  EXPECT_LT(cluster.peak(Measure::memory), kSkew);
  const double moved = cluster.moved_bytes;
  cluster.run(7200s, 10s);
  EXPECT_EQ(cluster.moved_bytes, moved);
}

TEST(BalancerPolicy, rests_during_an_incident_and_then_waits_anew) {
  Cluster cluster(3);
  cluster.scale(0, Measure::processor, 3);
  cluster.run(170s);
  cluster.obstacle = "A node is down.";
  cluster.run(600s);
  EXPECT_EQ(cluster.policy->report().activity, "Resting. A node is down.");
  cluster.obstacle = "";
  cluster.run(170s);
  EXPECT_EQ(cluster.moved_bytes, 0);
  while (!cluster.is_moving()) cluster.run(1s);
  cluster.obstacle = "A node is down.";
  cluster.run(600s);
  EXPECT_EQ(cluster.decisions().at(0).effect, "A node is down. 1 of 2 moves had ended.");
}

TEST(BalancerPolicy, a_new_leader_continues_after_the_move_of_its_predecessor) {
  Cluster cluster(100);
  cluster.scale(0, Measure::processor, 3);
  cluster.run(190s);
  ASSERT_EQ(cluster.decisions().at(0).state, State::running);
  cluster.replace_leader();
  cluster.run(600s);
  EXPECT_LT(cluster.peak(Measure::processor), kSkew);
  ASSERT_EQ(cluster.decisions().size(), 2U);
  EXPECT_EQ(cluster.decisions()[0].state, State::stopped);
  EXPECT_EQ(cluster.decisions()[1].state, State::done);
}

TEST(BalancerPolicy, does_not_report_a_move_whose_slots_have_not_arrived) {
  Cluster cluster(3);
  cluster.scale(0, Measure::processor, 3);
  cluster.loses_moves = true;
  cluster.run(300s);
  EXPECT_EQ(cluster.decisions().at(0).state, State::stopped);
}

TEST(BalancerPolicy, names_the_cause_of_a_failed_move_and_plans_it_again) {
  Cluster cluster(3);
  cluster.scale(0, Measure::processor, 3);
  cluster.loses_moves = true;
  while (!cluster.is_moving()) cluster.run(1s);
  cluster.policy->on_move_failed("NOPERM");
  ASSERT_TRUE(cluster.policy->stuck());
  EXPECT_TRUE(cluster.policy->stuck()->why.ends_with("NOPERM"));
  cluster.run(60s);
  cluster.loses_moves = false;
  cluster.moved_bytes = 0;
  const double necessary = cluster.necessary_bytes(Measure::processor);
  cluster.run(600s);
  EXPECT_LT(cluster.peak(Measure::processor), kSkew);
  EXPECT_LE(cluster.moved_bytes, 2 * necessary);
  EXPECT_FALSE(cluster.policy->stuck());
}

TEST(BalancerPolicy, a_dry_run_only_lists_its_last_proposal) {
  Cluster cluster(3, {.mode = Mode::dry_run});
  cluster.scale(0, Measure::processor, 3);
  cluster.run(1800s, 5s);
  EXPECT_EQ(cluster.moved_bytes, 0);
  ASSERT_EQ(cluster.decisions().size(), 1U);
  EXPECT_EQ(cluster.decisions()[0].state, State::proposed);
  EXPECT_TRUE(cluster.decisions()[0].reason.starts_with("000 has 1."));
}

TEST(BalancerPolicy, moves_nothing_to_shards_without_room) {
  Cluster cluster(3);
  cluster.memory_limit = 1200 * kMegabyte;
  cluster.scale(0, Measure::processor, 3);
  cluster.run(600s);
  EXPECT_EQ(cluster.moved_bytes, 0);
  ASSERT_TRUE(cluster.policy->stuck());
  EXPECT_TRUE(cluster.policy->stuck()->why.contains("80 % of its memory"));
}

TEST(BalancerRelief, counts_the_memory_of_indexes_for_the_slots_that_have_keys) {
  std::vector<Load> slots(kClusterSlots);
  for (std::size_t slot = 0; slot < 8; ++slot) slots[slot].all = {0.1, 0, kMegabyte};
  std::vector<Shard> shards(2);
  shards[0].slots = {{0, 8191}};
  shards[1].slots = {{8192, 16383}};
  shards[0].load.all = {0.8, 0, 80 * kMegabyte};  // the index takes nine times as much as its keys
  shards[1].load.all = {0, 0, 55 * kMegabyte};
  for (Shard& each : shards) each.capacity.all = {1, 125e6, 100 * kMegabyte};
  const Relief relief = plan_relief(
      {shards, slots, Measure::processor, {true, false}, std::vector<bool>(kClusterSlots), {}});
  ASSERT_EQ(relief.moves.size(), 1U);
  EXPECT_EQ(operations::count_slots(relief.moves[0].slots), 2);
  EXPECT_TRUE(relief.lacks_room);
}

TEST(BalancerPolicy, isolates_and_names_a_slot_that_is_too_heavy) {
  Cluster cluster(3);
  cluster.slots[7][Measure::processor] = 0.9;
  cluster.changed();
  cluster.run(1800s);
  ASSERT_TRUE(cluster.policy->stuck() && cluster.policy->stuck()->heavy);
  EXPECT_EQ(cluster.policy->stuck()->heavy->slot, 7);
  EXPECT_EQ(cluster.owners[7], 0U);
  EXPECT_LT(cluster.peak(Measure::processor), kSkew * 0.9 / (1.9 / 3));
  const double moved = cluster.moved_bytes;
  cluster.run(7200s, 10s);
  EXPECT_EQ(cluster.moved_bytes, moved);
  cluster.slots[7][Measure::processor] = 0;
  cluster.changed();
  cluster.run(3600s, 5s);
  EXPECT_FALSE(cluster.policy->stuck());
}

TEST(BalancerPolicy, separates_two_slots_that_fit_beside_no_other_load) {
  Cluster cluster(3);
  for (const std::size_t slot : {7UZ, 8UZ}) cluster.slots[slot][Measure::processor] = 0.45;
  cluster.changed();
  cluster.run(1800s);
  EXPECT_NE(cluster.owners[7], cluster.owners[8]);
  EXPECT_LT(cluster.peak(Measure::processor), kSkew);
}

TEST(BalancerPolicy, adds_and_removes_shards_within_the_range) {
  Cluster cluster(3, {.mode = Mode::load, .shards_min = 3, .shards_max = 5});
  const auto scale_all = [&](double factor) {
    for (std::size_t shard = 0; shard < cluster.shard_count(); ++shard)
      cluster.scale(shard, Measure::processor, factor);
  };
  scale_all(2.5);
  cluster.run(3 * 3600s, 10s);
  EXPECT_EQ(cluster.shard_count(), 4U);
  EXPECT_EQ(cluster.decisions().at(0).state, State::done);
  scale_all(2);
  cluster.run(1800s, 10s);
  EXPECT_EQ(cluster.shard_count(), 5U);
  EXPECT_EQ(cluster.policy->report().shards_needed, 9);
  scale_all(0.1);
  cluster.run(3500s, 10s);
  EXPECT_EQ(cluster.shard_count(), 5U);
  cluster.run(4 * 3600s, 10s);
  EXPECT_EQ(cluster.shard_count(), 3U);
}

TEST(BalancerPolicy, ends_a_decision_that_the_platform_refuses) {
  Cluster cluster(3, {.mode = Mode::load, .shards_min = 3, .shards_max = 5});
  for (std::size_t shard = 0; shard < 3; ++shard) cluster.scale(shard, Measure::processor, 2.5);
  cluster.refusal = "There is no room.";
  cluster.run(300s, 10s);
  ASSERT_EQ(cluster.decisions().size(), 1U);
  EXPECT_EQ(cluster.decisions()[0].state, State::stopped);
  EXPECT_EQ(cluster.decisions()[0].effect, cluster.refusal);
}

TEST(BalancerPolicy, says_when_the_memory_will_be_full) {
  Cluster cluster(3);
  cluster.run(600s, 10s);
  EXPECT_FALSE(cluster.policy->report().time_until_full);
  cluster.replace_leader();
  for (int minute = 0; minute < 60; ++minute) {  // each shard grows by 600 MB in this hour
    for (Load& each : cluster.slots) each[Measure::memory] += 30 * kMegabyte / kClusterSlots;
    cluster.changed();
    cluster.run(60s, 10s);
  }
  const Duration left = cluster.policy->report().time_until_full.value_or(0s);
  EXPECT_NEAR(std::chrono::duration<double>(left).count(), 4 * 3600, 400);
}

TEST(BalancerPolicy, takes_one_step_of_the_memory_for_no_trend) {
  Cluster cluster(3);
  cluster.run(600s, 10s);
  for (Load& each : cluster.slots) each[Measure::memory] += 600 * kMegabyte / kClusterSlots;
  cluster.changed();
  for (int minute = 0; minute < 70; ++minute) {
    cluster.run(60s, 10s);
    ASSERT_FALSE(cluster.policy->report().time_until_full) << "in minute " << minute;
  }
}

}  // namespace
}  // namespace banyan::balancer
