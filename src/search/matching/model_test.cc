// Random queries give the same keys as a scan of plain records, while random commands change the
// keys, also between the slices of a query.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include "base/seeds_for_test.h"
#include "search/matching/shard_for_test.h"

namespace banyan::search {
namespace {

struct Item {
  Words words = {};
  std::set<std::string> tags = {};
  std::optional<int> number = {};
  bool has_bad_number = false;
  UnixMs expiry = INT64_MAX, expiry_of_tags = INT64_MAX;
};

struct RandomQuery {
  std::string text;
  std::function<bool(const Item&)> holds;
};

class SearchTrial {
 public:
  SearchTrial(std::uint64_t seed, std::uint64_t keys) : rng_(seed), keys_(keys) {}

  void run(int rounds) {
    for (std::uint64_t i = 0; i < keys_ * 2; ++i) write();
    ASSERT_TRUE(shard_.define({"FT.CREATE", "i", "PREFIX", "1", "k", "SCHEMA", "t", "TEXT",
                               "NOSTEM", "g", "TAG", "INDEXMISSING"}));
    for (int i = 0; i < 20; ++i) write();
    (void)shard_.query({"FT.SEARCH", "i", "*"});
    ASSERT_TRUE(shard_.define({"FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC"}));
    for (int round = 0; round < rounds && !testing::Test::HasFailure(); ++round) {
      for (std::uint64_t left = rng_.below(20); left > 0; --left) write();
      check(any_query(3));
    }
    for (std::uint64_t i = 0; i < keys_; ++i) shard_.send({"DEL", fmt::format("k{}", i)});
    EXPECT_EQ(shard_.query({"FT.SEARCH", "i", "*"})->total, 0U);
    const Figures figures = shard_.indexes().figures_of(*shard_.indexes().find("i"));
    EXPECT_EQ(figures.terms + figures.records + figures.documents, 0);
  }

 private:
  // A few words are frequent, and most are rare.
  std::string any_word() { return fmt::format("w{}", rng_.below(rng_.chance(0.7) ? 4 : 300)); }
  std::string any_key() { return fmt::format("k{}", rng_.below(keys_)); }
  UnixMs now() const { return shard_.context.now; }

  // Removes what has expired, as a command would.
  Item* find(const std::string& key) {
    const auto found = items_.find(key);
    if (found == items_.end()) return nullptr;
    Item& item = found->second;
    if (item.expiry_of_tags < now()) item.tags.clear();
    if (item.expiry >= now()) return &item;
    items_.erase(found);
    return nullptr;
  }

  void set_field(const std::string& key) {
    Item& item = find(key) != nullptr ? items_[key] : items_[key] = {};
    Words command{"HSET", key, "other", "x"};
    if (rng_.chance(0.6)) {
      item.words.resize(1 + rng_.below(rng_.chance(0.02) ? 400 : 6));
      for (std::string& word : item.words) word = any_word();
      command.insert(command.end(), {"t", fmt::format("{}", fmt::join(item.words, " "))});
    }
    if (rng_.chance(0.6)) {
      item.tags = {any_word(), any_word()};
      item.expiry_of_tags = INT64_MAX;
      command.insert(command.end(), {"g", fmt::format("{}", fmt::join(item.tags, " , "))});
    }
    if (rng_.chance(0.6)) {
      item.number = static_cast<int>(rng_.between(-500, 500));
      item.has_bad_number = rng_.chance(0.03);
      command.insert(command.end(),
                     {"n", item.has_bad_number ? "?" : std::to_string(*item.number)});
    }
    shard_.send(command);
  }

  void write() {
    const std::string key = any_key();
    const std::uint64_t choice = rng_.below(20);
    Item* const item = find(key);
    const UnixMs soon = now() + rng_.between(1, 30);
    if (choice < 12 || item == nullptr) {
      set_field(key);
    } else if (choice == 12) {
      shard_.send({"SET", key, "text"});
      shard_.send({"DEL", key});
      items_.erase(key);
    } else if (choice == 13) {
      const std::string other = any_key();
      shard_.send({"RENAME", key, other});
      items_.insert_or_assign(other, std::move(items_.extract(key).mapped()));
    } else if (choice == 14) {
      shard_.send({"PEXPIREAT", key, std::to_string(item->expiry = soon)});
    } else if (choice == 15 && !item->tags.empty()) {
      shard_.send(
          {"HPEXPIREAT", key, std::to_string(item->expiry_of_tags = soon), "FIELDS", "1", "g"});
    } else if (choice == 16) {
      shard_.send({"HDEL", key, "t", "n"});
      *item = {.tags = item->tags, .expiry = item->expiry, .expiry_of_tags = item->expiry_of_tags};
    } else if (choice == 17) {
      shard_.indexes().settle(shard_.indexes().unsettled(), now());
    } else {
      shard_.advance(1);
    }
  }

  RandomQuery any_leaf() {
    const std::string word = any_word(), second = any_word();
    const int low = static_cast<int>(rng_.between(-500, 500));
    const int high = low + static_cast<int>(rng_.below(rng_.chance(0.5) ? 10 : 900));
    switch (rng_.below(7)) {
      case 0:
        return {word, [=](const Item& item) { return std::ranges::count(item.words, word) > 0; }};
      case 1:
        return {fmt::format("\"{} {}\"", word, second), [=](const Item& item) {
                  return !std::ranges::search(item.words, Words{word, second}).empty();
                }};
      case 2:
        return {word + "*", [=](const Item& item) {
                  return std::ranges::any_of(item.words,
                                             [&](Bytes w) { return w.starts_with(word); });
                }};
      case 3:
        return {fmt::format("@g:{{{}|{}}}", word, second), [=](const Item& item) {
                  return item.tags.contains(word) || item.tags.contains(second);
                }};
      case 4:
        return {fmt::format("@g:{{*{}}}", word.substr(1)), [=](const Item& item) {
                  return std::ranges::any_of(
                      item.tags, [&](Bytes tag) { return tag.ends_with(word.substr(1)); });
                }};
      case 5:
        return {"ismissing(@g)", [](const Item& item) { return item.tags.empty(); }};
      default:
        return {fmt::format("@n:[{} ({}]", low, high), [=](const Item& item) {
                  return item.number && *item.number >= low && *item.number < high;
                }};
    }
  }

  RandomQuery any_query(int depth) {
    if (depth == 0 || rng_.chance(0.25)) return any_leaf();
    const RandomQuery a = any_query(depth - 1), b = any_query(depth - 1);
    switch (rng_.below(4)) {
      case 0:
        return {fmt::format("({} {})", a.text, b.text),
                [=](const Item& item) { return a.holds(item) && b.holds(item); }};
      case 1:
        return {fmt::format("({} | {})", a.text, b.text),
                [=](const Item& item) { return a.holds(item) || b.holds(item); }};
      case 2:
        return {fmt::format("({} ~{})", a.text, b.text), a.holds};
      default:
        return {fmt::format("-({})", a.text), [=](const Item& item) { return !a.holds(item); }};
    }
  }

  // The rows of an aggregation are loaded while it matches, so they show outdated values too.
  void check(const RandomQuery& query) {
    const bool aggregates = rng_.chance(0.5);
    const Words words = aggregates ? Words{"FT.AGGREGATE", "i", query.text, "LOAD", "2",
                                           "__key",        "n", "DIALECT",  "2"}
                                   : Words{"FT.SEARCH", "i", query.text, "SORTBY",  "n",
                                           "LIMIT",     "0", "99999",    "DIALECT", "2"};
    Execution execution(views_of(words),
                        ShardForTest::settings(false, rng_.chance(0.3) ? kWorkOfSlice : 900));
    const Result<Found> found = shard_.query(execution, {}, [this] {
      for (std::uint64_t left = rng_.below(4); left > 0; --left) write();
    });
    ASSERT_TRUE(found) << query.text << ": " << found.error().text();
    std::multimap<std::string, std::string> actual, expected;
    for (const Row& row : found->rows)
      actual.emplace(cell(row, 0).text, cell(row, aggregates ? 1 : kSortSlot).as_text());
    for (std::uint64_t i = 0; i < keys_; ++i) {
      const std::string key = fmt::format("k{}", i);
      const Item* const item = find(key);
      if (item != nullptr && !item->has_bad_number && query.holds(*item))
        expected.emplace(key, item->number ? std::to_string(*item->number) : "");
    }
    EXPECT_EQ(found->total, expected.size()) << query.text;
    EXPECT_TRUE(actual == expected) << query.text;
    EXPECT_TRUE(aggregates || std::ranges::is_sorted(found->rows, [](const Row& a, const Row& b) {
                  return compare_for_sorting(a[kSortSlot], b[kSortSlot], false) < 0;
                }));
  }

  Rng rng_;
  const std::uint64_t keys_;
  ShardForTest shard_;
  std::map<std::string, Item> items_;
};

TEST(SearchModel, answers_equal_a_scan_of_few_keys) {
  for (const std::uint64_t seed : seeds_for_test(20)) {
    SCOPED_TRACE(seed);
    SearchTrial(seed, 60).run(150);
  }
}

TEST(SearchModel, answers_equal_a_scan_of_several_windows) {
  for (const std::uint64_t seed : seeds_for_test(2)) {
    SCOPED_TRACE(seed);
    SearchTrial(seed, 11000).run(20);
  }
}

}  // namespace
}  // namespace banyan::search
