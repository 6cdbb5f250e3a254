#include "data/arrays/array.h"

#include <gtest/gtest.h>

#include <deque>
#include <map>
#include <set>

#include "base/block_mover_for_test.h"
#include "base/rng.h"
#include "data/arrays/walk.h"
#include "json/writer.h"

namespace banyan::arrays {
namespace {

using Model = std::map<Index, std::string>;
using Listed = std::vector<std::pair<Index, std::string>>;

Listed list_of(const Array& array, Range range = {}) {
  Listed all;
  walk(array, range, [&](Index index, Cell cell) {
    CellText room;
    all.emplace_back(index, cell.text(room));
    return true;
  });
  return all;
}

Listed list_of(const Model& model, Range range = {}) {
  Listed all(model.lower_bound(range.low()), model.upper_bound(range.high()));
  if (range.is_backwards()) std::ranges::reverse(all);
  return all;
}

Array array_of(const Model& model) {
  Array array;
  for (const auto& [index, text] : model) array.set(index, Cell::of(text));
  return array;
}

// The indices crowd around the places where a level of the tree ends.
Index draw_index(Rng& rng) {
  const Index centre = rng.below(3) == 0 ? 0 : Index{1} << rng.below(64);
  const std::uint64_t spread = std::uint64_t{4} << 3 * rng.below(5);
  return std::min(centre + rng.below(2 * spread) - spread, kIndexMax);
}

std::string draw_text(Rng& rng) {
  const std::string number = std::to_string(rng.below(1000));
  const std::string kinds[] = {number, number + ".5", "t" + number, "a longer text " + number};
  return kinds[rng.below(std::size(kinds))];
}

void change_both(Rng& rng, Array& array, Model& model) {
  const Index at = draw_index(rng);
  if (const std::uint64_t choice = rng.below(100); choice < 70) {
    for (Index i = at, left = choice < 5 ? 150 : 1; left-- > 0 && i <= kIndexMax; ++i) {
      const std::string text = draw_text(rng);
      ASSERT_EQ(array.set(i, Cell::of(text)), model.insert_or_assign(i, text).second);
    }
  } else {
    const Range range = {at, choice == 99 ? draw_index(rng) : at | (choice % 3 == 0 ? 127 : 0)};
    const std::size_t before = model.size();
    model.erase(model.lower_bound(range.low()), model.upper_bound(range.high()));
    ASSERT_EQ(array.remove(range.low(), range.high()), before - model.size());
  }
}

void expect_equal(const Array& array, const Model& model) {
  ASSERT_EQ(list_of(array), list_of(model));
  EXPECT_EQ(array.size(), model.size());
  EXPECT_EQ(array.length(), model.empty() ? 0 : model.rbegin()->first + 1);
  std::set<Index> slices;
  for (const auto& each : model) slices.insert(each.first / kSliceSize);
  EXPECT_EQ(array.slice_count(), slices.size());
  // The layout does not depend on the history, so no memory may be left over from it.
  EXPECT_EQ(array.memory_bytes(), array_of(model).memory_bytes());
}

TEST(Cell, every_text_reads_back_exactly) {
  using Kind = Cell::Kind;
  const std::pair<std::string, Kind> cases[] = {{"", Kind::short_text},
                                                {std::string(7, '\0'), Kind::short_text},
                                                {"\xff\xfe", Kind::short_text},
                                                {"-0", Kind::short_text},
                                                {"007", Kind::short_text},
                                                {"1.50", Kind::short_text},
                                                {"3.14", Kind::short_text},
                                                {"0", Kind::integer},
                                                {"2305843009213693951", Kind::integer},
                                                {"-2305843009213693952", Kind::integer},
                                                {"3.0", Kind::real},
                                                {"-0.0", Kind::real},
                                                {"-1234567.25", Kind::real},
                                                {"2305843009213693952", Kind::long_text},
                                                {"eight ..", Kind::long_text},
                                                {std::string(65'534, 'x'), Kind::long_text},
                                                {std::string(65'535, 'y'), Kind::long_text}};
  Array array;
  for (const auto& [text, kind] : cases) {
    array.set(0, Cell::of(text));
    EXPECT_EQ(array.find(0)->kind(), kind) << text;
    EXPECT_EQ(list_of(array.copy()), (Listed{{0, text}}));
  }
}

TEST(Array, agrees_with_a_map_after_random_changes) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    Array array;
    Model model;
    for (int step = 0; step < 1500 && !HasFailure(); ++step) {
      change_both(rng, array, model);
      const Range range = {draw_index(rng), draw_index(rng)};
      ASSERT_EQ(array.find(range.from) != nullptr, model.contains(range.from));
      if (step % 50 != 0 && step > 30) continue;
      ASSERT_EQ(list_of(array, range), list_of(model, range));
      expect_equal(array, model);
    }
    expect_equal(array.copy(), model);
    while (!model.empty()) {
      ASSERT_EQ(array.remove(model.begin()->first, model.begin()->first), 1U);
      model.erase(model.begin());
    }
    expect_equal(array, model);
  }
}

TEST(Array, defragmentation_reaches_every_long_text_in_short_steps) {
  Rng rng(3);
  Array array;
  Model model;
  for (int step = 0; step < 2000; ++step) change_both(rng, array, model);
  for (Index i = 0; i < 5000; ++i) array.set(i, Cell::of(model[i] = "a longer text"));
  EagerMover mover;
  std::uint64_t cursor = 0;
  do {
    const std::uint64_t before = mover.hits;
    cursor = array.defragment(mover, cursor);
    ASSERT_LT(mover.hits - before, 200U);
  } while (cursor != 0);
  const auto is_long = [](const auto& each) { return each.second.starts_with("a longer"); };
  EXPECT_GT(mover.hits, static_cast<std::uint64_t>(std::ranges::count_if(model, is_long)));
  expect_equal(array, model);
}

TEST(Array, readers_keep_their_moments_under_writes) {
  struct Reading {
    Array reader;
    Model expected;
    std::shared_ptr<encodings::Loan> loan;
  };
  Rng rng(7);
  Array array;
  Model model;
  std::deque<Reading> readings;
  for (int round = 0; round < 200 && !HasFailure(); ++round) {
    if (round < 180 && rng.below(3) == 0) {
      Reading& reading = readings.emplace_back(Array(), model);
      reading.loan = array.share_with(reading.reader);
    }
    for (int step = 0; step < 30; ++step) change_both(rng, array, model);
    if (round % 40 == 39) {
      array.fit_ring(3);
      const Listed kept = list_of(array);
      model = {kept.begin(), kept.end()};
    }
    if (readings.empty() || (round < 180 && rng.below(2) == 0)) continue;
    expect_equal(readings.front().reader, readings.front().expected);
    if (readings.front().loan->end()) readings.front().loan->free_kept();
    readings.pop_front();
  }
  EXPECT_EQ(array.loan(), nullptr);
  expect_equal(array, model);
}

TEST(Array, a_write_beside_a_reader_copies_one_path_and_only_once) {
  Array array, reader;
  for (Index i = 0; i < 200'000; ++i) array.set(i, Cell::of("a text with a block"));
  const auto loan = array.share_with(reader);
  std::size_t kept = 0;
  loan->count_with([&kept](std::size_t bytes) { kept += bytes; });
  for (int i = 0; i < 1000; ++i) array.set(5000, Cell::of("another text with a block"));
  EXPECT_GT(kept, 0U);
  EXPECT_LT(kept, 4096U);
  EXPECT_EQ(list_of(reader, {5000, 5000}), (Listed{{5000, "a text with a block"}}));
  ASSERT_TRUE(loan->end());
  loan->free_kept();
}

TEST(Array, a_ring_of_another_size_keeps_its_newest_elements_in_order) {
  const auto fitted = [](const Model& model, std::uint64_t cursor, std::uint64_t size) {
    Array array = array_of(model);
    array.seek(cursor);
    array.fit_ring(size);
    return std::pair(list_of(array), array.cursor());
  };
  const Model wrapped = {{0, "d"}, {1, "b"}, {2, "c"}};
  EXPECT_EQ(fitted(wrapped, 1, 3), std::pair(list_of(wrapped), 1UL));
  EXPECT_EQ(fitted(wrapped, 1, 2), std::pair(Listed{{0, "c"}, {1, "d"}}, 2UL));
  EXPECT_EQ(fitted(wrapped, 1, 9), std::pair(Listed{{0, "b"}, {1, "c"}, {2, "d"}}, 3UL));
  EXPECT_EQ(fitted({{0, "old"}, {kIndexMax, "new"}}, 0, INT64_MAX),
            std::pair(Listed{{0, "new"}}, 1UL));
}

TEST(Array, an_element_takes_little_more_than_its_cell) {
  const auto bytes_each = [](Index step, Bytes text) {
    Array array;
    for (Index i = 0; i < 100'000; ++i) array.set(i * step, Cell::of(text));
    return static_cast<double>(array.memory_bytes()) / 100'000;
  };
  EXPECT_LT(bytes_each(1, "12345678"), 8.5);
  EXPECT_LT(bytes_each(1, "sixteen bytes..."), 24.5);
  EXPECT_LT(bytes_each(10'000, "12345678"), 28);
}

TEST(Array, json_has_the_indices_as_strings) {
  Array array = array_of({{1, "7"}, {kIndexMax, "\xff"}});
  array.seek(2);
  std::string text;
  json::Writer out(text);
  array.write_json(out);
  EXPECT_EQ(text, R"({"cursor":"2","elements":[["1","7"],["18446744073709551614",{"hex":"ff"}]]})");
}

}  // namespace
}  // namespace banyan::arrays
