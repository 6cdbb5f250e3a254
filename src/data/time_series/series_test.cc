#include "data/time_series/series.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cfloat>
#include <cmath>
#include <map>
#include <numeric>

#include "base/block_mover_for_test.h"
#include "base/rng.h"
#include "data/time_series/label_index.h"
#include "data/time_series/queries/reading.h"
#include "data/time_series/recipe.h"

namespace banyan::time_series {
namespace {

using SampleMap = std::map<Timestamp, double>;
using Listed = std::vector<std::pair<Timestamp, std::uint64_t>>;  // with the bits of the values

Listed list_of(const Samples& samples, TimeRange range = {}, bool is_reverse = false) {
  Listed all;
  Cursor cursor(samples, range, is_reverse);
  for (std::span<Sample> some = cursor.next(); !some.empty(); some = cursor.next())
    for (const Sample& each : some)
      all.emplace_back(each.time, std::bit_cast<std::uint64_t>(each.value));
  return all;
}

Listed list_of(const SampleMap& model, TimeRange range = {}, bool is_reverse = false) {
  Listed all;
  for (const auto& [time, value] : model)
    if (time >= range.from && time <= range.to)
      all.emplace_back(time, std::bit_cast<std::uint64_t>(value));
  if (is_reverse) std::ranges::reverse(all);
  return all;
}

// The values and intervals need codes of every width.
double any_value(Rng& rng) {
  constexpr double kEdges[] = {0.0, -0.0, 1, 1e308, -1e-308, 5e-324, 20.5};
  if (rng.below(3) == 0) return kEdges[rng.below(std::size(kEdges))];
  return static_cast<double>(rng.below(1ULL << rng.below(60))) / (rng.below(2) == 0 ? 1 : 7);
}

Timestamp any_step(Rng& rng) { return static_cast<Timestamp>(rng.below(1ULL << rng.below(45))); }

void change_at_random(Series& series, SampleMap& model, Rng& rng) {
  const Timestamp last = model.empty() ? 0 : model.rbegin()->first;
  const Timestamp earlier =
      model.empty() ? 0
                    : std::next(model.begin(), static_cast<long>(rng.below(model.size())))->first;
  const std::uint64_t choice = rng.below(40);
  if (choice == 0) {
    const Timestamp to = earlier + any_step(rng);
    const std::size_t count = std::erase_if(
        model, [&](const auto& each) { return each.first >= earlier && each.first <= to; });
    ASSERT_EQ(series.erase(earlier, to), count);
    return;
  }
  const Sample sample{choice < 5 ? earlier : (choice < 12 ? earlier : last) + 1 + any_step(rng),
                      any_value(rng)};
  const Added added = series.add(sample, DuplicatePolicy::last);
  if (added != Added::ignored) model[sample.time] = sample.value;
}

TEST(Series, holds_the_bits_of_its_samples_while_views_keep_their_moment) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    Series series;
    series.options.chunk_bytes = seed % 3 == 0 ? 4096 : 48 + 8 * static_cast<std::uint32_t>(seed);
    series.options.is_uncompressed = seed % 5 == 0;
    SampleMap model;
    for (int round = 0; round < 12; ++round) {
      const View view = series.view();
      const Listed before = list_of(model);
      for (int i = 0; i < 50; ++i) change_at_random(series, model, rng);
      ASSERT_EQ(list_of(view.samples), before);
      ASSERT_EQ(list_of(series.samples()), list_of(model));
      ASSERT_EQ(series.samples().size(), model.size());
      const Timestamp from = 10 * any_step(rng);
      const TimeRange range{from, from + 100 * any_step(rng)};
      ASSERT_EQ(list_of(series.samples(), range, true), list_of(model, range, true));
    }
    EXPECT_EQ(list_of(series.copy().samples()), list_of(model));
  }
}

TEST(Series, defragmentation_moves_all_blocks_except_those_of_a_view) {
  Rng rng(1);
  Series series;
  series.options.chunk_bytes = 48;
  series.set_name("name");
  SampleMap model;
  for (int i = 0; i < 2000; ++i) change_at_random(series, model, rng);
  const auto moved_blocks = [&series] {
    EagerMover mover;
    for (std::uint64_t cursor = 0; (cursor = series.defragment(mover, cursor)) != 0;) continue;
    return mover.hits;
  };
  {
    const View view = series.view();
    EXPECT_EQ(moved_blocks(), 0U);
  }
  EXPECT_EQ(moved_blocks(), 1 + series.samples().chunk_count());
  EXPECT_EQ(list_of(series.samples()), list_of(model));
  EXPECT_EQ(series.identity().name(), "name");
}

TEST(Series, resolves_a_duplicate_by_the_policy) {
  using enum DuplicatePolicy;
  for (const auto& [policy, added, value] : {std::tuple{block, Added::refused, 2.0},
                                             {last, Added::replaced, 3.0},
                                             {first, Added::kept, 2.0},
                                             {min, Added::kept, 2.0},
                                             {max, Added::replaced, 3.0},
                                             {sum, Added::replaced, 5.0}}) {
    Series series;
    ASSERT_EQ(series.add({10, 2}, policy), Added::appended);
    EXPECT_EQ(series.add({10, 3}, policy), added);
    EXPECT_EQ(series.samples().find(10), value);
    EXPECT_EQ(series.add({10, NAN}, policy) == Added::refused, policy != last && policy != first);
    EXPECT_EQ(series.samples().find(10), value);
  }
}

TEST(Series, frees_expired_chunks_and_refuses_expired_samples) {
  Series series;
  series.options = {.retention = 1000, .chunk_bytes = 128};
  for (Timestamp time = 0; time <= 100'000; ++time)
    ASSERT_EQ(series.add({time, static_cast<double>(time % 7)}, DuplicatePolicy::block),
              Added::appended);
  EXPECT_EQ(series.horizon(), 99'000);
  EXPECT_EQ(list_of(series.samples(), {.from = series.horizon()}).size(), 1001U);
  EXPECT_LT(series.samples().size(), 1400U);
  EXPECT_EQ(series.add({98'999, 0}, DuplicatePolicy::last), Added::expired);
}

TEST(Series, needs_two_bits_for_a_sample_that_repeats_interval_and_value) {
  Series series;
  for (Timestamp i = 0; i < 100'000; ++i) (void)series.add({i * 1000, 7}, DuplicatePolicy::block);
  EXPECT_LT(series.memory_bytes(), 100'000U * 2 / 8 * 5 / 4);
}

// Rebuilds a series from the pieces of its recipe.
struct Rebuilder final : encodings::RecipeWriter {
  void command(Bytes, std::span<const Bytes> arguments) override {
    if (arguments[0] == "HEAD") {
      series = series_from_piece(arguments[1]).value();
    } else {
      EXPECT_FALSE(append_piece(series, arguments[1].substr(0, arguments[1].size() - 1)));
      EXPECT_TRUE(append_piece(series, arguments[1]));
      EXPECT_FALSE(append_piece(series, arguments[1]));
    }
  }
  void spend(std::size_t) override {}
  std::size_t work_left() const override { return SIZE_MAX; }
  bool is_for_banyan() const override { return true; }
  std::shared_ptr<void>& any_notes() override { return kept; }

  Series series;
  std::shared_ptr<void> kept;
};

TEST(SavedSeries, keeps_its_samples_and_the_open_bucket_of_a_maximum_from_redis) {
  Series series;
  series.options.chunk_bytes = 64;
  SampleMap model;
  Rng rng(1);
  for (int i = 0; i < 200; ++i) change_at_random(series, model, rng);
  const Accumulator of_redis{.aggregator = Aggregator::max, .count = 1, .low = DBL_MAX, .high = -5};
  series.links_to_change().rules.push_back({"other", 10, 0, of_redis, Bucket::of(0, 10, 0)});
  Rebuilder rebuilder;
  ASSERT_TRUE(write_recipe(rebuilder, series));
  EXPECT_EQ(list_of(rebuilder.series.samples()), list_of(model));
  const Accumulator& loaded = rebuilder.series.links()->rules.at(0).gathered;
  ASSERT_NE(loaded.count, 0U);
  EXPECT_EQ(loaded.result(), -5);
}

// Returns the rows of the answer, which is computed in slices of this much work.
std::vector<double> rows_of(const Series& series, std::vector<Bytes> options, bool is_reverse,
                            std::int64_t slice) {
  options.insert(options.begin(), {"TS.RANGE", "key", "-", "+"});
  const RangeQuery query = parse_range_query(options, is_reverse).value();
  const View view = series.view();
  Reading reading(view, query);
  std::string rows;
  for (std::int64_t work = slice; !reading.advance(rows, work);) work = slice;
  std::vector<double> cells;
  for (std::size_t at = 0; at < rows.size(); at += 8)
    cells.push_back(at % bytes_of_row(query.width()) == 0
                        ? static_cast<double>(load<Timestamp>(&rows[at]))
                        : load<double>(&rows[at]));
  return cells;
}

TEST(Reading, aggregates_buckets_whatever_the_chunks_and_slices_are) {
  Rng rng(1);
  Series series;
  series.options.chunk_bytes = 64;
  std::map<Timestamp, std::vector<double>> buckets;
  for (Timestamp time = 0; time < 20'000; time += 1 + static_cast<Timestamp>(rng.below(60))) {
    const auto value = static_cast<double>(rng.below(100));
    (void)series.add({time, value}, DuplicatePolicy::block);
    buckets[time / 50 * 50].push_back(value);
  }
  std::vector<double> forward, backward;
  for (const auto& [start, values] : buckets) {
    const auto time = static_cast<double>(start), count = static_cast<double>(values.size());
    const double sum = std::accumulate(values.begin(), values.end(), 0.0);
    const std::vector row{time, sum, sum / count, std::ranges::max(values), count};
    forward.append_range(row);
    backward.insert_range(backward.begin(), row);
  }
  for (const std::int64_t slice : {1, 300, 1'000'000}) {
    const std::vector<Bytes> options{"AGGREGATION", "sum,avg,max,count", "50"};
    EXPECT_EQ(rows_of(series, options, false, slice), forward);
    EXPECT_EQ(rows_of(series, options, true, slice), backward);
  }
}

TEST(Reading, keeps_the_digits_of_a_small_variance_of_large_values) {
  Series series;
  for (const Timestamp time : {1, 2, 3})
    (void)series.add({time, 1e12 + static_cast<double>(time)}, DuplicatePolicy::block);
  EXPECT_EQ(rows_of(series, {"AGGREGATION", "var.s", "10"}, false, 1000), (std::vector{0.0, 1.0}));
}

TEST(LabelIndex, finds_the_series_that_are_in_it) {
  const HashSecret secret{1, 2};
  std::vector<Series> all(500);
  LabelIndex index;
  for (std::size_t i = 0; i < all.size(); ++i) {
    std::string labels;
    Identity::append_text(labels, "rest");
    Identity::append_text(labels, std::to_string(i % 7));
    all[i].set_labels(labels);
    index.add(all[i], std::to_string(i), secret);
  }
  for (std::size_t i = 30; i < all.size(); ++i) index.remove(all[i]);
  std::vector<Bytes> names;
  index.for_each(LabelIndex::hash_of({"rest", "3"}, secret),
                 [&](const Series& each) { names.push_back(each.identity().name()); });
  std::ranges::sort(names);
  EXPECT_EQ(names, (std::vector<Bytes>{"10", "17", "24", "3"}));
}

}  // namespace
}  // namespace banyan::time_series
