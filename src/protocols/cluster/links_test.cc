#include "protocols/cluster/links.h"

#include <fmt/format.h>

#include "protocols/cluster/parts_for_test.h"

namespace banyan::cluster {
namespace {

// A node whose pings are all answered at once.
struct Pings : PartsForTest {
  struct Figures {
    double per_second = 0;
    Duration oldest_answer{}, median_answer{};  // the highest ages after any tick
  };

  Pings() : PartsForTest('a') {
    state.settings.node_timeout = 15s;
    state.is_ok = true;
  }

  void grow_to(std::size_t size) {
    while (state.nodes.size() < size) {
      const NodeId name = NodeId::parse(fmt::format("{:040}", state.nodes.size())).value();
      state.nodes[name] = {.id = name, .link = ++state.last_link, .is_connected = true};
    }
    for (auto& [name, each] : state.nodes) each.answered_at = each.heard_at = now;
  }

  Figures run(std::chrono::seconds length) {
    Figures figures;
    for (const Instant end = now + length; now < end; now += kTickLength) {
      Step now_step = step();
      out.clear();
      keep_links(now_step);
      std::vector<Duration> ages;
      for (auto& [name, each] : state.nodes) {
        if (name == me) continue;
        if (!each.pings.empty()) {
          figures.per_second += 1.0 / static_cast<double>(length.count());
          each.heard_at = now;
          on_answer(each, now_step);
        }
        ages.push_back(now - each.answered_at);
      }
      std::ranges::sort(ages);
      figures.oldest_answer = std::max(figures.oldest_answer, ages.back());
      figures.median_answer = std::max(figures.median_answer, ages[ages.size() / 2]);
    }
    return figures;
  }

  Figures settled(std::size_t size) {
    grow_to(size);
    EXPECT_LE(run(30s).oldest_answer, state.settings.node_timeout * 2 / 3);
    return run(30s);
  }
};

TEST_F(Pings, reach_each_node_of_a_small_cluster_three_times_in_the_timeout) {
  EXPECT_LE(settled(30).oldest_answer, 5s);
}

TEST_F(Pings, are_half_as_frequent_in_a_large_cluster_and_keep_half_of_the_answers_recent) {
  const Figures figures = settled(200);
  EXPECT_LE(figures.per_second, 20.1);
  EXPECT_LE(figures.oldest_answer, 10s);
  EXPECT_LE(figures.median_answer, 5s + kTickLength);
}

TEST_F(Pings, are_not_delayed_while_the_cluster_is_down) {
  state.is_ok = false;
  EXPECT_LE(settled(200).oldest_answer, 5s);
}

TEST_F(Pings, are_not_delayed_if_the_timeout_is_short) {
  state.settings.node_timeout = 6s;
  EXPECT_LE(settled(200).oldest_answer, 2s);
}

TEST_F(Pings, follow_the_interval_that_is_configured) {
  state.settings.ping_pause = 1s;
  EXPECT_LE(settled(200).oldest_answer, 1s);
}

}  // namespace
}  // namespace banyan::cluster
