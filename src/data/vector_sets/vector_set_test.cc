// Small sets, and searches in slices. Saving is tested in data/persist.
#include "data/vector_sets/vector_set.h"

#include <gtest/gtest.h>

#include <map>

#include "base/block_mover_for_test.h"
#include "base/rng.h"
#include "data/vector_sets/similar.h"

namespace banyan::vector_sets {
namespace {

struct SetTest : testing::Test {
  using Names = std::map<std::string, std::string>;  // with their attributes

  std::string draw() {
    std::vector<float> vector(set.form().dimension);
    for (float& each : vector) each = static_cast<float>(rng.unit() - 0.5);
    return set.form().store(vector);
  }
  void put(std::uint64_t number) {
    set.put(std::to_string(number), draw(), std::to_string(rng.below(4)));
    set.work(40);
  }
  void remove(std::uint64_t number) {
    if (const Element* const element = set.find(std::to_string(number))) set.remove(*element);
    set.work();
  }
  static Names names_of(const std::vector<Match>& matches) {
    Names names;
    for (const Match& each : matches)
      EXPECT_TRUE(names.emplace(each.element->name(), each.element->attributes()).second);
    EXPECT_TRUE(std::is_sorted(matches.begin(), matches.end()));
    return names;
  }
  static Names seen_by(const VectorSet& reader) {
    Names names;
    for (NodeId node = 0; node < reader.outline().node_limit; ++node)
      if (const Element* const each = reader.look_at(node)) {
        EXPECT_TRUE(names.emplace(each->name(), each->attributes()).second);
      }
    return names;
  }

  VectorSet set{Form{.dimension = 5}};
  Rng rng{1};
};

TEST_F(SetTest, a_small_set_has_no_graph_but_shows_links) {
  for (std::uint64_t number = 0; number < 33; ++number) put(number);
  const std::size_t bytes = set.memory_bytes();
  EXPECT_EQ(set.graph().memory_bytes(), 0U);
  Lists lists;
  ASSERT_EQ(set.look_at(set.find("7")->node, &lists), set.find("7"));
  EXPECT_EQ(lists.at(0).size(), 32U);
  put(33);
  EXPECT_EQ(set.graph().size(), 34U);
  EXPECT_EQ(set.graph().unlinked(), 0U);
  remove(5);
  EXPECT_EQ(set.memory_bytes(), bytes);
  EXPECT_EQ(set.copy().memory_bytes(), bytes);
}

TEST_F(SetTest, a_reader_keeps_its_elements_while_the_graph_comes_and_goes) {
  for (int round = 0; round < 40; ++round) {
    const Names before = seen_by(set);
    ASSERT_EQ(before.size(), set.size());
    VectorSet reader;
    const std::shared_ptr<encodings::Loan> loan = set.share_with(reader);
    for (int i = 0; i < 60; ++i) rng.chance(0.5) ? put(rng.below(66)) : remove(rng.below(66));
    EXPECT_EQ(seen_by(reader), before);
    ASSERT_TRUE(loan->end());
    loan->free_kept();
  }
}

TEST_F(SetTest, a_search_in_slices_finds_the_elements_of_its_beginning) {
  constexpr std::uint64_t kCount = 1500;
  const auto is_even = [](const Element& each, std::int64_t& work) {
    work -= 100;
    return each.attributes()[0] % 2 == 0;
  };
  const Likeness ways[] = {{.count = 5, .extra_width = 30},
                           {.count = 5, .extra_width = 10, .accepts = is_even},
                           {.count = 5, .compares_all = true, .accepts = is_even},
                           {.count = kCount}};
  for (const Likeness& wanted : ways)
    for (const std::uint64_t removed : {std::uint64_t{0}, kCount / 3, kCount - 5}) {
      for (std::uint64_t number = 0; number < kCount; ++number)
        if (set.find(std::to_string(number)) == nullptr) put(number);
      const std::string vector = draw();
      const Names best = names_of(find_similar(
          set, vector, {.count = wanted.count, .compares_all = true, .accepts = wanted.accepts}));
      SimilarSearch search(set, vector, wanted);
      ASSERT_FALSE(search.advance(1));
      set.put("newer", vector, "0");
      remove(std::stoull(best.begin()->first));
      for (std::uint64_t number = 0; number < removed; ++number) remove(number);
      EagerMover mover;
      while (!search.advance(5000)) {
        put(rng.below(kCount));
        remove(rng.below(kCount));
        (void)set.defragment(mover, 0);
      }
      EXPECT_EQ(names_of(search.matches()), best) << wanted.count << " " << removed;
      set.remove(*set.find("newer"));
    }
}

TEST_F(SetTest, a_search_in_slices_outlives_its_set) {
  for (std::uint64_t number = 0; number < 100; ++number) put(number);
  const std::string vector = draw();
  const Names best = names_of(find_similar(set, vector, {}));
  SimilarSearch search(set, vector, {});
  ASSERT_FALSE(search.advance(1));
  set = VectorSet();
  ASSERT_TRUE(search.advance(INT64_MAX));
  EXPECT_EQ(names_of(search.matches()), best);
}

TEST_F(SetTest, the_work_of_a_filter_ends_a_slice) {
  for (std::uint64_t number = 0; number < 1000; ++number) put(number);
  int calls = 0;
  const auto is_none = [&](const Element&, std::int64_t& work) {
    ++calls;
    work -= 1'000'000;
    return false;
  };
  SimilarSearch search(set, draw(), {.accepts = is_none});
  for (bool has_ended = false; !has_ended; calls = 0) {
    has_ended = search.advance(1'000'000);
    EXPECT_LE(calls, 64) << "more than the starts of the walk and the links of one node";
  }
  EXPECT_TRUE(search.matches().empty());
}

}  // namespace
}  // namespace banyan::vector_sets
