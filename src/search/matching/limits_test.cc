// Queries and builds keep to their memory and their slices, and many indexes cost no more than one.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "search/matching/shard_for_test.h"

namespace banyan::search {
namespace {

void fill_items(ShardForTest& shard, int count) {
  for (int i = 0; i < count; ++i)
    shard.send({"HSET", fmt::format("item:{}", i), "kind", fmt::format("k{}", i % 10), "n",
                std::to_string(i)});
}

const Words kCreateItems{"FT.CREATE", "i", "SCHEMA", "kind", "TAG", "n", "NUMERIC"};

std::string rows_of(Result<Found> found) {
  if (!found) return found.error().reply_line();
  std::string text = std::to_string(found->total);
  for (Row row; found->rows.size() != 0;) {
    found->rows.pop(row);
    text += ';';
    for (const Value& value : row) text += ' ' + value.as_text();
  }
  return text;
}

TEST(SearchLimits, small_answers_take_little_memory_and_large_ones_share_the_account) {
  ShardForTest shard;
  ASSERT_TRUE(shard.define(kCreateItems));
  fill_items(shard, 20'000);
  Execution::Settings settings = ShardForTest::settings();
  settings.account.bytes_max = 500'000;
  std::uint64_t peak = 0;
  const auto ask = [&](const Words& words) {
    Execution execution(views_of(words), settings);
    return rows_of(
        shard.query(execution, {}, [&] { peak = std::max(peak, settings.account.bytes->load()); }));
  };
  EXPECT_EQ(ask({"FT.AGGREGATE", "i", "*", "GROUPBY", "0", "REDUCE", "MAX", "1", "n"}), "1; 19999");
  EXPECT_TRUE(ask({"FT.SEARCH", "i", "*", "NOCONTENT", "SORTBY", "kind", "DESC", "LIMIT", "1", "1"})
                  .ends_with("9 0 k9"));
  EXPECT_EQ(ask({"FT.AGGREGATE", "i", "*", "SORTBY", "2", "@n", "DESC", "MAX", "1"}),
            "20000; 19999");
  EXPECT_LT(peak, 10'000U);
  const Words all{"FT.AGGREGATE", "i", "*", "LOAD", "1", "__key"};
  EXPECT_TRUE(ask(all).starts_with("20000; item:"));
  EXPECT_TRUE(ask({"FT.AGGREGATE", "i", "*", "LOAD", "*", "LOAD", "1", "__key"})
                  .starts_with("ERR the query needs more than 500000 bytes"));
  Holding other(settings.account);
  ASSERT_TRUE(other.resize(400'000));
  EXPECT_TRUE(ask(all).starts_with("OOM Other queries and open cursors"));
  EXPECT_EQ(settings.account.bytes->load(), 400'000U);
}

TEST(SearchLimits, a_query_ends_although_its_best_matches_are_deleted_all_the_time) {
  ShardForTest shard;
  ASSERT_TRUE(shard.define(kCreateItems));
  fill_items(shard, 20'000);
  const Words words{"FT.SEARCH", "i", "*", "NOCONTENT", "SORTBY", "n", "LIMIT", "0", "1"};
  Execution execution(views_of(words), ShardForTest::settings(false, 3000));
  int deleted = 0;
  const Result<Found> found = shard.query(execution, {}, [&] {
    for (int i = 0; i < 50 && !execution.has_matched(); ++i)
      shard.send({"DEL", fmt::format("item:{}", deleted++)});
  });
  EXPECT_EQ(rows_of(found), fmt::format("{0}; item:{1} 0 {1}", 20'000 - deleted, deleted));
  EXPECT_GT(deleted, 200);
  EXPECT_LT(deleted, 2000);
}

TEST(SearchLimits, a_slot_that_leaves_during_a_query_is_left_out) {
  ShardForTest shard;
  ASSERT_TRUE(shard.define(kCreateItems));
  fill_items(shard, 9000);
  const Words words{"FT.SEARCH", "i", "*", "NOCONTENT", "SORTBY", "n"};
  const Scope half{.slot_count = kClusterSlots, .slots = ~Slots() >> (kClusterSlots / 2)};
  Execution whole(views_of(words), ShardForTest::settings());
  Execution narrowed(views_of(words), ShardForTest::settings(false, 3000));
  const std::string expected = rows_of(shard.query(whole, half, [] {}));
  Scope scope{.slot_count = kClusterSlots, .slots = ~Slots()};
  EXPECT_EQ(rows_of(shard.query(narrowed, scope, [&] { scope = half; })), expected);
  EXPECT_EQ(narrowed.slots(), half.slots);
}

TEST(SearchLimits, an_index_that_does_not_fit_fails_by_name_until_there_is_room) {
  ShardForTest shard;
  fill_items(shard, 20'000);
  std::int64_t limit = 300'000;
  const auto used = [&] {
    const Index* const index = shard.indexes().find("i");
    return static_cast<std::int64_t>(index->figures().memory_bytes());
  };
  shard.find_room = [&] { return Room{limit - used(), 0, used()}; };
  ASSERT_TRUE(shard.define(kCreateItems));
  ASSERT_TRUE(
      shard.define({"FT.CREATE", "small", "PREFIX", "1", "item:999", "SCHEMA", "n", "TAG"}));
  const Words count{"FT.SEARCH", "i", "*", "LIMIT", "0", "0"};
  EXPECT_TRUE(rows_of(shard.query(count)).starts_with("OOM The index 'i' does not fit"));
  EXPECT_EQ(shard.query({"FT.SEARCH", "small", "*"})->total, 11U);
  ASSERT_TRUE(shard.indexes().must_tend_failures());
  EXPECT_EQ(shard.indexes().tend_failures(0).size(), 1U);
  shard.send({"HSET", "item:new", "n", "1"});
  EXPECT_FALSE(shard.query(count));
  EXPECT_EQ(used(), 0);
  EXPECT_FALSE(shard.indexes().must_tend_failures());
  limit = 30'000'000;
  ASSERT_TRUE(shard.indexes().must_tend_failures());
  (void)shard.indexes().tend_failures(0);
  EXPECT_EQ(rows_of(shard.query(count)), "20001");
}

TEST(SearchLimits, an_altered_index_answers_at_once_on_its_old_fields) {
  ShardForTest shard;
  ASSERT_TRUE(shard.define({"FT.CREATE", "i", "SCHEMA", "kind", "TAG"}));
  fill_items(shard, 5000);
  ASSERT_TRUE(shard.define({"FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC"}));
  EXPECT_EQ(shard.query({"FT.SEARCH", "i", "@kind:{k1}"})->total, 500U);
  EXPECT_TRUE(shard.indexes().find("i")->build);
  EXPECT_EQ(shard.query({"FT.SEARCH", "i", "@n:[0 3999]"})->total, 4000U);
}

TEST(SearchLimits, added_fields_that_do_not_fit_are_removed_and_match_nothing) {
  ShardForTest shard;
  ASSERT_TRUE(shard.define({"FT.CREATE", "i", "SCHEMA", "n", "NUMERIC"}));
  for (int n = 0; n < 5000; ++n)
    shard.send({"HSET", std::to_string(n), "n", "1", "text", fmt::format("common w{}", n)});
  const auto total = [&](const char* query) {
    return rows_of(shard.query({"FT.SEARCH", "i", query, "LIMIT", "0", "0"}));
  };
  const auto used = [&] {
    return static_cast<std::int64_t>(shard.indexes().find("i")->figures().memory_bytes());
  };
  const auto scan = [&] {
    for (std::int64_t work = 0; const auto table = shard.indexes().table_to_scan(0);) {
      shard.indexes().scan_table(0, *table, 0, work = 20'000);
      if (shard.indexes().is_scanning()) {
        ASSERT_EQ(total("common"), "0");
      }
    }
  };
  ASSERT_EQ(total("*"), "5000");
  const std::int64_t before = used();
  std::int64_t limit = before + 200'000;
  shard.find_room = [&] { return Room{limit - used(), 0, used()}; };
  ASSERT_TRUE(shard.define({"FT.ALTER", "i", "SCHEMA", "ADD", "text", "TEXT"}));
  scan();
  shard.send({"HSET", "0", "text", "changed"});
  EXPECT_TRUE(total("@text:common").starts_with("OOM"));
  EXPECT_EQ(total("-common @n:[1 1]"), "5000");
  EXPECT_EQ(shard.indexes().find("i")->figures().terms, 0);
  EXPECT_FALSE(shard.indexes().must_tend_failures());
  limit = 30'000'000;
  (void)shard.indexes().tend_failures(0);
  EXPECT_EQ(total("@text:common"), "4999");
}

TEST(SearchLimits, the_prefixes_find_exactly_the_indexes_that_cover_a_key) {
  for (const std::uint64_t seed : seeds_for_test(10)) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    const auto any_text = [&] {
      std::string text(rng.below(6), 'a');
      for (char& each : text) each = "ab\xff"[rng.below(3)];
      return text;
    };
    Prefixes prefixes;
    Extractors extractors;
    std::vector<std::unique_ptr<Index>> all(12);
    for (int round = 0; round < 300; ++round) {
      std::unique_ptr<Index>& index = all[rng.below(all.size())];
      if (index != nullptr) prefixes.remove(*index);
      index = std::make_unique<Index>(
          "", std::make_shared<Definition>(false, Words{any_text(), any_text()}), extractors,
          HashSecret());
      prefixes.add(*index);
      const std::string key = any_text();
      std::multiset<const Index*> found, expected;
      prefixes.for_each(key, [&](const Index& each) { found.insert(&each); });
      for (const auto& each : all)
        if (each != nullptr && each->definition().covers(key)) expected.insert(each.get());
      ASSERT_EQ(found, expected);
    }
  }
}

TEST(SearchLimits, partial_groups_give_the_results_of_whole_ones) {
  for (int kind = 0; kind <= std::to_underlying(Reduction::Kind::first); ++kind) {
    SCOPED_TRACE(kind);
    const std::vector<Reduction> reductions{{static_cast<Reduction::Kind>(kind), 1, 0.3, {{1}}}};
    const auto make = [&] { return Grouping({{0}}, reductions, {SIZE_MAX, INT64_MAX}); };
    Grouping whole = make(), merged = make(), parts[] = {make(), make()};
    std::int64_t work = 0;
    for (int i = 0; i < 4000; ++i) {
      const Row row{Value::of_number(i % 3), Value::of_number(i * 7919 % 1009)};
      ASSERT_TRUE(whole.add(row, work) && parts[i / 3000].add(row, work));
    }
    Row row;
    for (Grouping& part : parts)
      while (part.emit(row, true, work) == Emitted::row) ASSERT_TRUE(merged.add_partial(row, work));
    const auto results_of = [&](Grouping& groups) {
      std::multiset<std::string> results;
      for (Emitted step; (step = groups.emit(row, false, work)) != Emitted::all;)
        if (step == Emitted::row)
          for (const Value& each : row[1].is(Value::Kind::list) ? row[1].items() : Row{row[1]})
            results.insert(row[0].as_text() + '=' + each.as_text());
      return results;
    };
    EXPECT_EQ(results_of(merged), results_of(whole));
    EXPECT_EQ(whole.memory_bytes(), 0U);
  }
}

}  // namespace
}  // namespace banyan::search
