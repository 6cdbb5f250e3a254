#include "search/postings/postings.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/rng.h"
#include "base/seeds_for_test.h"
#include "search/postings/hash_slots.h"
#include "search/postings/ordered_set.h"

namespace banyan::search {
namespace {

using Runs = std::map<std::pair<DocId, std::uint32_t>, std::string>;

void expect_runs(const Postings& postings, const Runs& expected, DocId target) {
  Runs actual;
  std::set<DocId> documents;
  for (Postings::Reader reader(postings); reader.doc() != kNoDoc; reader.advance()) {
    ASSERT_TRUE(documents.empty() || *documents.rbegin() <= reader.doc());
    actual[{reader.doc(), reader.run().field}] = reader.run().positions;
    documents.insert(reader.doc());
  }
  ASSERT_EQ(actual, expected);
  EXPECT_EQ(postings.document_count(), documents.size());
  Postings::Reader reader(postings);
  reader.seek(target);
  const auto next = documents.lower_bound(target);
  EXPECT_EQ(reader.doc(), next == documents.end() ? kNoDoc : *next);
}

TEST(PostingsTest, random_changes_match_a_map_and_leave_no_memory_behind) {
  for (const std::uint64_t seed : seeds_for_test(12)) {
    Rng rng(seed);
    const bool has_positions = seed % 3 != 0;
    const std::uint64_t spread = seed % 2 == 0 ? 1 : 100'000;
    Postings postings(has_positions);
    Runs runs;
    std::ptrdiff_t bytes = 0;
    for (int step = 0; step < 3000 || !runs.empty(); ++step) {
      const auto doc = static_cast<DocId>(rng.below(500) * spread);
      const std::pair place(doc, has_positions ? static_cast<std::uint32_t>(rng.below(3) * 4) : 0U);
      if (const auto next = runs.lower_bound(place); step >= 3000 || runs.contains(place)) {
        const auto gone = next == runs.end() ? runs.begin() : next;
        bytes += postings.erase(gone->first.first, gone->first.second);
        runs.erase(gone);
      } else {
        runs[place].assign(has_positions ? 1 + rng.below(rng.chance(0.02) ? 600 : 4) : 0, '\1');
        bytes += postings.insert(doc, {place.second, runs[place]});
      }
      ASSERT_EQ(bytes, static_cast<std::ptrdiff_t>(postings.memory_bytes()));
      if (step % 64 == 0) expect_runs(postings, runs, doc);
    }
    EXPECT_EQ(bytes, 0);
  }
}

TEST(PostingsTest, the_tree_and_the_hash_table_match_a_set) {
  Rng rng(1);
  OrderedSet<std::uint32_t> tree;
  HashSlots<std::uint32_t> slots;
  std::set<std::uint32_t> expected;
  const auto hash = [](std::uint32_t key) { return key / 3 * 0x9e3779b97f4a7c15ULL >> 20; };
  for (int step = 0; step < 60'000 || !expected.empty(); ++step) {
    auto key = static_cast<std::uint32_t>(step < 3000 ? step : rng.between(0, 20'000));
    if (step >= 60'000) key = *expected.lower_bound(std::min(key, *expected.rbegin()));
    ASSERT_EQ(slots.find(hash(key), [key](std::uint32_t each) { return each == key; }).has_value(),
              expected.contains(key));
    const bool is_new = expected.insert(key).second;
    is_new ? tree.insert(key) : tree.erase(key);
    is_new ? slots.insert(hash(key), key) : slots.erase(hash(key), key);
    if (!is_new) expected.erase(key);
    if (step % 2000 != 0) continue;
    std::vector<std::uint32_t> rest;
    tree.visit_from([key](std::uint32_t each) { return each < key; },
                    [&](std::uint32_t each) { return rest.push_back(each), true; });
    ASSERT_EQ(rest, std::vector(expected.lower_bound(key), expected.end()));
  }
  EXPECT_EQ(tree.memory_bytes(), 0U);
}

}  // namespace
}  // namespace banyan::search
