#include "data/vectors/graph.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>
#include <thread>

#include "base/check.h"
#include "base/rng.h"
#include "data/vectors/elements.h"

namespace banyan::vectors {
namespace {

// The vectors lie near a plane of six dimensions, and two of their elements are huge.
std::string draw_vector(Rng& rng, const Space& space) {
  const bool is_integer = space.element >= Element::int8;
  double place[6];
  for (double& each : place) each = rng.unit() - 0.5;
  std::string vector;
  for (std::uint32_t i = 0; i < space.dimension; ++i) {
    double number = (i % 50 == 7 && i < 100 ? 20 : 0) + 0.05 * rng.unit();
    for (std::uint32_t k = 0; k < 6; ++k) number += place[k] * std::sin((i + 1) * (k + 1.3));
    CHECK(append_element(space.element, is_integer ? std::round(30 + 4 * number) : number, vector));
  }
  return vector;
}

double plain_distance(const Space& space, Bytes first, Bytes second) {
  std::vector<double> a, b;
  decode(space, first, a);
  decode(space, second, b);
  double gaps = 0, dot = 0, aa = 0, bb = 0;
  for (std::size_t i = 0; i < a.size(); ++i) {
    gaps += std::pow(a[i] - b[i], 2);
    dot += a[i] * b[i];
    aa += a[i] * a[i];
    bb += b[i] * b[i];
  }
  if (space.metric == Metric::l2) return gaps;
  return 1 - (space.metric == Metric::cosine ? dot / std::sqrt(aa * bb) : dot);
}

TEST(Elements, halves_round_to_the_nearest_and_refuse_what_does_not_fit) {
  const auto round_trip = [](Element element, double number) -> std::optional<float> {
    std::string vector;
    if (!append_element(element, number, vector)) return std::nullopt;
    EXPECT_TRUE(is_valid({element, Metric::l2, 1}, vector));
    std::vector<float> floats;
    decode({element, Metric::l2, 1}, vector, floats);
    return floats[0];
  };
  EXPECT_EQ(round_trip(Element::float16, -65504), -65504);
  EXPECT_EQ(round_trip(Element::float16, 65520), std::nullopt);
  EXPECT_EQ(round_trip(Element::float16, 2049), 2048);
  EXPECT_EQ(round_trip(Element::float16, 2051), 2052);
  EXPECT_EQ(round_trip(Element::float16, 0x1p-24), 0x1p-24);
  EXPECT_EQ(round_trip(Element::bfloat16, 259), 260);
  EXPECT_EQ(round_trip(Element::int8, -128), -128);
  EXPECT_EQ(round_trip(Element::uint8, 256), std::nullopt);
  EXPECT_EQ(round_trip(Element::uint8, 0.5), std::nullopt);
  EXPECT_EQ(round_trip(Element::float64, 1e39), std::nullopt);
  EXPECT_FALSE(is_valid({Element::float32, Metric::l2, 1}, Bytes("\0\0\xc0\x7f", 4)));
}

TEST(Coder, distances_are_exact_and_the_bounds_hold_without_a_graph) {
  Rng rng(1);
  for (std::uint8_t element = 0; element < 6; ++element)
    for (const Metric metric : {Metric::l2, Metric::inner_product, Metric::cosine})
      for (const std::uint32_t dimension : {1U, 19U, 33U, 100U, 300U}) {
        const Space space{static_cast<Element>(element), metric, dimension};
        const Coder coder({space});
        const std::string query = draw_vector(rng, space);
        const Probe probe(coder, query);
        std::string code(coder.code_bytes(), '\0');
        for (int i = 0; i < 5; ++i) {
          const std::string vector = i == 0 ? query : draw_vector(rng, space);
          coder.encode(vector, code.data());
          const double exact = plain_distance(space, query, vector);
          EXPECT_NEAR(probe.distance_to(vector), exact, 1e-5 * (1 + std::abs(exact)));
          const double least = coder.least_distance(probe.target(), code.data(),
                                                    coder.estimate(probe.target(), code.data()));
          EXPECT_LE(least, probe.distance_to(vector));
          EXPECT_GE(least, exact - 0.5 * (1 + std::abs(exact)));
        }
      }
}

TEST(Coder, the_bounds_hold_for_huge_tiny_and_constant_elements) {
  Rng rng(1);
  for (const Metric metric : {Metric::l2, Metric::inner_product, Metric::cosine}) {
    const Space space{Element::float32, metric, 45};
    std::vector<std::string> all;
    for (const auto& [offset, scale] :
         {std::pair(0.0, 6e38), {0, 1e-42}, {0, 0}, {3, 0}, {1e6, 1}}) {
      std::string& vector = all.emplace_back();
      for (std::uint32_t i = 0; i < space.dimension; ++i)
        CHECK(append_element(space.element, offset + scale * (rng.unit() - 0.5), vector));
    }
    const Coder coder({space});
    std::string code(coder.code_bytes(), '\0');
    for (const std::string& query : all)
      for (const std::string& vector : all) {
        const Probe probe(coder, query);
        coder.encode(vector, code.data());
        const float estimate = coder.estimate(probe.target(), code.data());
        EXPECT_LE(coder.least_distance(probe.target(), code.data(), estimate),
                  probe.distance_to(vector));
      }
  }
}

class Collection {
 public:
  explicit Collection(std::uint32_t dimension, Metric metric = Metric::l2)
      : options{{Element::float32, metric, dimension}, 8, 40} {}

  // Calls `element` with the number of each dimension.
  std::string vector_of(const std::function<double(std::uint32_t)>& element) const {
    std::string vector;
    for (std::uint32_t i = 0; i < options.space.dimension; ++i)
      CHECK(append_element(Element::float32, element(i), vector));
    return vector;
  }

  void put(Owner owner, std::string vector = "") {
    erase(owner);
    if (vector.empty()) vector = draw();
    items[owner] = {graph->add(vector, owner), vector};
  }
  void erase(Owner owner) {
    if (const auto item = items.extract(owner)) graph->remove(item.mapped().first);
  }
  // Returns the number of the jobs.
  int rest() {
    int jobs = 0;
    for (Graph::Job job; (job = graph->next_job()); ++jobs) job();
    return jobs;
  }
  std::set<Owner> search(Bytes vector, std::size_t width, std::size_t count = 0) const {
    const Target target = graph->nodes().coder().target_of(vector);
    const auto found = graph->search(target, {width, count}, {}, SIZE_MAX);
    std::set<Owner> owners;
    for (const Neighbour& each : *found)
      EXPECT_TRUE(owners.insert(graph->nodes().owner(each.node)).second);
    return owners;
  }
  // The share of the best five that a search finds.
  double recall(std::size_t width = 15) {
    int hits = 0;
    for (int i = 0; i < 30; ++i) {
      const std::string query = draw();
      const Probe probe(graph->nodes().coder(), query);
      std::vector<std::pair<double, Owner>> all;
      for (const auto& [owner, item] : items)
        all.emplace_back(probe.distance_to(item.second), owner);
      std::ranges::partial_sort(all, all.begin() + 5);
      const std::set<Owner> found = search(query, width, 5);
      for (std::size_t k = 0; k < 5; ++k) hits += found.contains(all[k].second) ? 1 : 0;
    }
    return hits / 150.0;
  }
  std::vector<std::string> save() const {
    std::vector<std::string> pieces;
    for (Graph::Saving saving; !pieces.emplace_back(graph->save_piece(saving)).empty();) {
    }
    return pieces;
  }
  void load(const std::vector<std::string>& pieces) {
    const auto saved = std::make_shared<SavedGraph>();
    for (const std::string& piece : pieces) saved->add_piece(piece);
    graph = std::make_shared<Graph>(options);
    graph->begin_loading(saved);
    for (auto item = items.rbegin(); item != items.rend(); ++item)
      item->second.first = graph->add(item->second.second, item->first);
    graph->end_loading();
  }

  const GraphOptions options;
  Rng rng{1};
  std::function<std::string()> draw = [this] { return draw_vector(rng, options.space); };
  std::shared_ptr<Graph> graph = std::make_shared<Graph>(options);
  std::map<Owner, std::pair<NodeId, std::string>> items;
};

TEST(Graph, recall_lasts_through_churn_and_removed_nodes_are_freed) {
  for (const std::uint32_t dimension : {8U, 256U}) {
    Collection all(dimension);
    for (Owner owner = 0; owner < 400; ++owner) all.put(owner);
    EXPECT_GE(all.recall(), 0.99);  // nothing is linked yet
    (void)all.rest();
    EXPECT_EQ(all.graph->unlinked(), 0U);
    const std::size_t bytes = all.graph->memory_bytes();
    for (Owner change = 0; change < 1200; ++change) {
      all.put(change % 400);
      if (change % 20 == 0) (void)all.rest();
    }
    (void)all.rest();
    EXPECT_GE(all.recall(), 0.96);
    EXPECT_LE(all.graph->memory_bytes(), bytes + bytes / 4);
    for (Owner owner = 0; owner < 400; ++owner) {
      all.erase(owner);
      if (owner % 7 == 0) (void)all.rest();
      EXPECT_TRUE(owner != 350 || all.recall() >= 0.96);
    }
    (void)all.rest();
    EXPECT_EQ(all.graph->memory_bytes(), 0U);
  }
}

TEST(Graph, a_saved_graph_spares_the_linking_and_a_damaged_one_only_costs_time) {
  Collection all(8);
  for (Owner owner = 0; owner < 1200; ++owner) all.put(owner);
  const int jobs = all.rest();
  std::vector<std::string> pieces = all.save();
  all.load(pieces);
  EXPECT_EQ(all.save(), pieces);
  EXPECT_LE(all.rest(), 2);
  EXPECT_GE(all.recall(), 0.96);
  pieces[1][100] ^= 1;
  pieces.push_back(pieces[0]);
  for (Owner owner = 0; owner < 50; ++owner) all.put(owner);
  all.load(pieces);
  EXPECT_GE(all.recall(), 0.99);
  EXPECT_GT(all.rest(), jobs / 3);
  EXPECT_GE(all.recall(), 0.96);
}

TEST(Graph, removed_nodes_give_their_memory_back_wherever_they_lie) {
  Collection all(40);
  for (Owner owner = 0; owner < 3000; ++owner) all.put(owner);
  (void)all.rest();
  const std::size_t full = all.graph->memory_bytes();
  EXPECT_EQ(all.graph->passing_bytes(), 0U);
  all.erase(1);
  EXPECT_EQ(all.graph->passing_bytes(), 0U) << "no sweep is due for one node";
  for (Owner owner = 0; owner < 3000; ++owner) {
    if (owner % 4 != 0) all.erase(owner);
    if (owner == 1000) all.graph->next_job()();
  }
  EXPECT_LT(all.graph->memory_bytes() - all.graph->passing_bytes(), full * 2 / 5);
  (void)all.rest();
  EXPECT_LT(all.graph->memory_bytes(), full * 2 / 5);
  EXPECT_EQ(all.graph->passing_bytes(), 0U);
  EXPECT_GE(all.recall(), 0.96);
}

TEST(Graph, a_large_graph_starts_anew_in_steps_between_which_it_answers) {
  Collection all(4);
  for (Owner owner = 0; owner < 8400; ++owner) all.put(owner);
  (void)all.rest();
  for (Owner owner = 0; owner < 8400; ++owner)
    if (owner % 40 != 0) all.erase(owner);
  for (Owner step = 0; step < 4; ++step) {
    all.graph->next_job()();
    EXPECT_TRUE(step != 0 || all.graph->entry() != kNoNode);
    EXPECT_TRUE(step != 1 || all.graph->entry() == kNoNode);
    all.erase(40 * step), all.erase(8360 - 40 * step), all.put(9000 + step);
    EXPECT_GE(all.recall(), 0.96) << step;
  }
  (void)all.rest();
  EXPECT_EQ(all.graph->unlinked() + all.graph->passing_bytes(), 0U);
  while (!all.items.empty()) all.erase(all.items.begin()->first);
  (void)all.rest();
  EXPECT_EQ(all.graph->memory_bytes(), 0U);
}

TEST(Graph, a_saved_graph_is_passing_memory_until_its_links_are_in_place) {
  Collection all(8);
  for (Owner owner = 0; owner < 1200; ++owner) all.put(owner);
  (void)all.rest();
  const std::vector<std::string> pieces = all.save();
  all.load(pieces);
  EXPECT_GT(all.graph->passing_bytes(), pieces[0].size() + pieces[1].size() + 1200 * 24);
  (void)all.rest();
  EXPECT_EQ(all.graph->passing_bytes(), 0U);
}

TEST(Graph, the_inner_product_takes_only_links_that_were_chosen_for_it) {
  Collection by_distance(8), by_product(8, Metric::inner_product);
  for (Collection* const each : {&by_distance, &by_product})
    for (Owner owner = 0; owner < 600; ++owner) each->put(owner);
  const int jobs = std::min(by_distance.rest(), by_product.rest());
  by_product.load(by_product.save());
  EXPECT_LE(by_product.rest(), 2);
  by_product.load(by_distance.save());
  EXPECT_GE(by_product.rest(), jobs);
}

// Such are the factors of a recommender. A few long vectors are the best for all queries.
TEST(Graph, recall_holds_for_the_inner_product_of_non_negative_vectors) {
  for (const std::uint32_t dimension : {24U, 300U}) {
    Collection all(dimension, Metric::inner_product);
    all.draw = [&] {
      double weights[12];
      for (double& each : weights) each = -std::log(1 - all.rng.unit());
      Rng mix(7);
      return all.vector_of([&](auto) {
        double sum = 0;
        for (const double each : weights) sum += each * std::pow(mix.unit(), 4);
        return sum;
      });
    };
    for (Owner owner = 0; owner < 1500; ++owner) all.put(owner);
    (void)all.rest();
    EXPECT_GE(all.recall(), 0.96);
    EXPECT_EQ(all.search(all.draw(), 1500).size(), 1500U) << "the short ones are reached too";
    for (Owner owner = 0; owner < 1000; ++owner) {
      all.erase(owner);
      (void)all.rest();
    }
    EXPECT_GE(all.recall(), 0.96);
  }
}

TEST(Graph, recall_holds_for_vectors_of_very_different_lengths) {
  for (const Metric metric : {Metric::l2, Metric::inner_product, Metric::cosine}) {
    Collection all(12, metric);
    all.draw = [&] {
      const double length = std::exp(1.5 * all.rng.unit());
      return all.vector_of([&](auto) { return length * (all.rng.unit() - 0.5); });
    };
    for (Owner owner = 0; owner < 1200; ++owner) all.put(owner);
    (void)all.rest();
    EXPECT_GE(all.recall(40), 0.95);
    for (Owner owner = 0; owner < 840; ++owner) {
      all.erase(owner);
      (void)all.rest();
    }
    EXPECT_GE(all.recall(40), 0.95);
  }
}

// The clusters are tight, and unrelated to each other.
std::string draw_near(Collection& all, std::uint64_t cluster) {
  Rng centre(cluster + 1);
  return all.vector_of([&](auto) { return centre.unit() - 0.5 + 0.06 * (all.rng.unit() - 0.5); });
}

// A cluster is larger than the width, so a walk that begins in another one is lost.
TEST(Graph, clusters_are_found_also_after_the_oldest_have_been_removed) {
  constexpr Owner kClusters = 30, kSize = 120, kRemoved = 21;
  for (const Metric metric : {Metric::l2, Metric::inner_product, Metric::cosine}) {
    Collection all(32, metric);
    all.draw = [&] { return draw_near(all, kRemoved + all.rng.below(kClusters - kRemoved)); };
    for (Owner owner = 0; owner < kClusters * kSize; ++owner) {
      all.put(owner, draw_near(all, owner / kSize));
      (void)all.rest();
    }
    EXPECT_GE(all.recall(100), 0.98);
    for (Owner owner = 0; owner < kRemoved * kSize; ++owner) {
      all.erase(owner);
      (void)all.rest();
    }
    EXPECT_GE(all.recall(100), 0.98);
  }
}

TEST(Graph, a_search_widens_in_a_cluster_that_is_finer_than_the_codes) {
  for (const Metric metric : {Metric::l2, Metric::inner_product, Metric::cosine}) {
    Collection all(256, metric);
    all.draw = [&] { return draw_near(all, all.rng.below(3)); };
    for (Owner owner = 0; owner < 450; ++owner) all.put(owner);
    (void)all.rest();
    EXPECT_GE(all.recall(), 0.9);
  }
}

TEST(Graph, links_are_taken_in_portions_and_the_audit_joins_what_they_leave_apart) {
  constexpr NodeId kRing = 100;
  Collection all(8);
  for (Owner owner = 0; owner < 3 * kRing; ++owner) all.graph->add(all.draw(), owner, 0);
  for (NodeId first = 0; first < 3 * kRing; first += kRing) {
    std::vector<NodeId> ring(kRing);
    std::iota(ring.begin(), ring.end(), first);
    const auto lists = [&](const SavedGraph::Visit& visit) {
      for (const NodeId node : ring) visit(node, 0, {first + (node + 1) % kRing}, 0);
    };
    all.graph->take_links(lists, ring);
  }
  EXPECT_EQ(all.graph->unlinked(), 0U);
  EXPECT_EQ(all.search(all.draw(), 3 * kRing).size(), kRing);
  for (int i = 0; i < 2 * int{kRing}; ++i) all.graph->work_now(4, 40);
  EXPECT_EQ(all.search(all.draw(), 3 * kRing).size(), 3 * kRing);
}

void expect_that_equal_vectors_hide_none(Metric metric, float element, bool come_first) {
  Collection all(12, metric);
  const std::string same = all.vector_of([&](auto) { return element; });
  std::vector<Owner> others;
  for (Owner owner = 0; owner < 900; ++owner) {
    const bool is_same = come_first ? owner < 600 : owner % 3 != 0;
    all.put(owner, is_same ? same : all.vector_of([&](auto) { return all.rng.unit() - 0.5; }));
    if (!is_same) others.push_back(owner);
    (void)all.rest();
  }
  const auto is_found = [&](Owner owner) {
    return all.search(all.items[owner].second, 20).contains(owner);
  };
  // With L2 they lie at the centre, where even a single vector costs some recall.
  EXPECT_GE(std::ranges::count_if(others, is_found), metric == Metric::l2 ? 255 : 297);
  EXPECT_GE(all.search(same, 900).size(), 890U);
}

TEST(Graph, equal_vectors_hide_no_other_one) {
  for (const Metric metric : {Metric::l2, Metric::cosine})
    for (const float element : {0.0F, 0.1F})
      for (const bool come_first : {false, true}) {
        SCOPED_TRACE(testing::Message()
                     << int{std::to_underlying(metric)} << " " << element << " " << come_first);
        expect_that_equal_vectors_hide_none(metric, element, come_first);
      }
}

TEST(Graph, searches_and_changes_run_beside_a_job) {
  Collection all(40);
  for (int round = 0; round < 60; ++round) {
    const Graph::Job job = all.graph->next_job();
    const std::jthread thread([&job] { job ? job() : void(); });
    for (int i = 0; i < 12; ++i) {
      const auto owner = static_cast<Owner>(all.rng.below(200));
      all.put(owner);
      const std::set<Owner> found = all.search(all.items[owner].second, 5);
      EXPECT_TRUE(found.contains(owner));
      for (const Owner each : found) EXPECT_TRUE(all.items.contains(each));
    }
    (void)all.save();
  }
}

}  // namespace
}  // namespace banyan::vectors
