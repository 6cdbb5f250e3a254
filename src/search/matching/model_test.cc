// Random queries give the same keys as a scan of plain records, while random commands change the
// keys, also between the slices of a query.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <climits>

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
    ASSERT_TRUE(shard_.define({"FT.ALTER", "i", "SCHEMA", "ADD", "n", "NUMERIC", "n", "AS", "copy",
                               "NUMERIC", "SORTABLE", "NOINDEX"}));
    (void)shard_.query({"FT.SEARCH", "i", "@n:[0 0]"});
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

  void write(bool may_take_time = true) {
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
    } else if (may_take_time) {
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

  using Numbers = std::map<std::string, std::optional<int>>;  // by key
  Numbers scan(const RandomQuery& query) {
    Numbers matches;
    for (std::uint64_t i = 0; i < keys_; ++i) {
      const std::string key = fmt::format("k{}", i);
      const Item* const item = find(key);
      if (item != nullptr && !item->has_bad_number && query.holds(*item))
        matches.emplace(key, item->number);
    }
    return matches;
  }

  // The clients go on writing while the rows are read, but the result is that of the moment at
  // which the matching has ended. The clock stands still until then.
  std::vector<Row> run(const RandomQuery& query, Words words, Numbers& matches,
                       std::uint64_t& total) {
    words.insert(words.begin() + 1, {"i", query.text});
    words.insert(words.end(), {"DIALECT", "2"});
    Execution execution(views_of(words),
                        ShardForTest::settings(false, rng_.chance(0.3) ? kWorkOfSlice : 900));
    bool is_known = false;
    const auto look = [&] {
      if (execution.has_matched() && !std::exchange(is_known, true)) matches = scan(query);
    };
    Result<Found> found = shard_.query(execution, {}, [&] {
      look();
      for (std::uint64_t left = rng_.below(4); left > 0; --left) write(is_known);
    });
    EXPECT_TRUE(found) << found.error().text();
    look();
    total = found ? found->total : 0;
    std::vector<Row> rows(found ? found->rows.size() : 0);
    for (Row& row : rows) found->rows.pop(row);
    return rows;
  }

  static std::string text_of(std::optional<int> number) {
    return number ? std::to_string(*number) : "";
  }

  void check_rows(const RandomQuery& query) {
    Numbers matches;
    std::uint64_t total = 0;
    std::multimap<std::string, std::string> actual, expected;
    for (const Row& row : run(query, {"FT.AGGREGATE", "LOAD", "2", "__key", "n"}, matches, total))
      actual.emplace(cell(row, 0).text, cell(row, 1).as_text());
    for (const auto& [key, number] : matches) expected.emplace(key, text_of(number));
    EXPECT_EQ(total, matches.size());
    EXPECT_TRUE(actual == expected);
  }

  void check_groups(const RandomQuery& query) {
    Numbers matches;
    std::uint64_t total = 0;
    std::map<std::string, int> actual, expected;
    for (const Row& row :
         run(query, {"FT.AGGREGATE", "GROUPBY", "1", "n", "REDUCE", "COUNT", "0"}, matches, total))
      actual[cell(row, 0).as_text()] += static_cast<int>(cell(row, 1).number);
    for (const auto& [key, number] : matches) ++expected[text_of(number)];
    EXPECT_EQ(total, expected.size());
    EXPECT_TRUE(actual == expected);
  }

  // The index has the numbers of `n`, while those of `copy` must be read from the keys.
  void check_page(const RandomQuery& query) {
    const bool is_descending = rng_.chance(0.5);
    const std::size_t offset = rng_.below(30), count = rng_.chance(0.7) ? 5 : 99999;
    Numbers matches;
    std::uint64_t total = 0;
    const std::vector<Row> rows = run(
        query,
        {"FT.SEARCH", "RETURN", "1", "n", "SORTBY", rng_.chance(0.5) ? "n" : "copy",
         is_descending ? "DESC" : "ASC", "LIMIT", std::to_string(offset), std::to_string(count)},
        matches, total);
    std::vector<std::optional<int>> sorted;
    for (const auto& [key, number] : matches) sorted.push_back(number);
    std::ranges::sort(sorted, {}, [&](std::optional<int> number) {
      return number ? (is_descending ? -*number : *number) : INT_MAX;
    });
    EXPECT_EQ(total, matches.size());
    ASSERT_EQ(rows.size(), std::min(count, sorted.size() - std::min(offset, sorted.size())));
    for (std::size_t place = offset; const Row& row : rows) {
      const auto match = matches.extract(cell(row, kKeySlot).text);
      ASSERT_TRUE(match && match.mapped() == sorted[place++]);
      ASSERT_EQ(cell(row, kFirstReturnedSlot).text, text_of(match.mapped()));
    }
  }

  void check(const RandomQuery& query) {
    SCOPED_TRACE(query.text);
    const std::uint64_t choice = rng_.below(4);
    choice == 0 ? check_rows(query) : choice == 1 ? check_groups(query) : check_page(query);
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
