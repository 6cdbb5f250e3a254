#include "data/t_digests/t_digest.h"

#include <gtest/gtest.h>

#include <cmath>
#include <random>

#include "base/rng.h"
#include "data/persist/owned_entry.h"
#include "data/persist/rdb_shape.h"
#include "data/persist/value_module.h"
#include "data/persist/values.h"
#include "data/values/opaque_body.h"

namespace banyan::t_digests {
namespace {

using namespace persist;
using DigestBody = values::OpaqueBody<values::Type::t_digest>;

constexpr double kLargest = std::numeric_limits<double>::max();

std::string saved(const TDigest& digest) {
  const OwnedEntry entry(store::Entry::make_collection("key", DigestBody::kType));
  DigestBody::assign(entry->body(), digest.copy());
  std::string out;
  ValueProgress progress;
  do {
    progress.work = 500;
  } while (!append_module_value(out, *entry, Compression::off, progress));
  return out;
}

Result<TDigest> loaded(Bytes payload) {
  const values::EncodingLimits limits;
  RdbReader reader(payload);
  TRY(store::Entry * made, load_value(reader, RdbType::module_2, "key", {.limits = limits}));
  return DigestBody::of(OwnedEntry(made)->body()).copy();
}

// The figures at the positions 3 to 6 are integers, and all others are doubles.
std::string by_hand(const std::vector<double>& figures) {
  std::string out;
  append_length(out, module_id("TDIS-TYPE", 0));
  for (std::size_t i = 0; i < figures.size(); ++i) {
    const bool is_integer = i >= 3 && i <= 6;
    append_length(out, is_integer ? kModuleUnsigned : kModuleDouble);
    is_integer ? append_length(out, static_cast<std::uint64_t>(figures[i]))
               : append_double(out, figures[i]);
  }
  return out + '\0';
}

TDigest digest_of(std::span<const double> values, std::uint32_t compression = 100) {
  TDigest digest({.compression = compression});
  for (const double value : values) digest.add(value);
  return digest;
}

std::vector<double> drawn(unsigned seed, std::size_t count) {
  std::mt19937_64 random(seed);
  std::vector<double> values(count);
  for (double& value : values) {
    const double share = static_cast<double>(random() >> 11) * 0x1p-53;
    value = seed % 2 == 0 ? share * 200 - 100 : -std::log1p(-share);
  }
  if (seed % 3 == 0) std::ranges::sort(values);
  return values;
}

// The model is the sorted vector of all values. The error that is allowed shrinks towards the ends.
void expect_close_to(const TDigest& digest, std::vector<double> model) {
  std::ranges::sort(model);
  const auto count = static_cast<double>(model.size());
  const Distribution& all = digest.distribution();
  ASSERT_EQ(all.total(), count);
  for (const double q : {0.0001, 0.001, 0.01, 0.1, 0.3, 0.5, 0.7, 0.9, 0.99, 0.999, 0.9999}) {
    const double rank = std::floor(q * count), allowed = 2 + 0.06 * q * (1 - q) * count;
    const auto found = std::ranges::lower_bound(model, all.value_at(rank)) - model.begin();
    EXPECT_NEAR(static_cast<double>(found), rank, allowed) << q;
    EXPECT_NEAR(all.position_of(model[static_cast<std::size_t>(rank)]), rank, allowed) << q;
  }
  EXPECT_EQ(all.value_at(0), model.front());
  EXPECT_EQ(all.value_at(count), model.back());
}

TEST(TDigest, estimates_are_close_to_the_ranks_in_a_sorted_vector) {
  for (unsigned seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    const std::vector<double> values = drawn(seed, 400UL * seed * seed);
    expect_close_to(digest_of(values), values);
  }
}

TEST(TDigest, merged_digests_estimate_the_union_of_their_values) {
  std::vector<double> all;
  std::vector<TDigest> parts;
  for (unsigned seed = 2; seed <= 40; seed += 2) {
    const std::vector<double> values = drawn(seed, 100UL * seed);
    all.insert(all.end(), values.begin(), values.end());
    parts.push_back(digest_of(values));
  }
  std::vector<const TDigest*> sources;
  for (const TDigest& part : parts) sources.push_back(&part);
  expect_close_to(*TDigest::merged(100, sources), all);
}

TEST(TDigest, a_hundred_observations_are_kept_exactly) {
  std::vector<double> values = drawn(1, 100);
  const TDigest digest = digest_of(values);
  std::ranges::sort(values);
  for (std::size_t i = 0; i < values.size(); ++i) {
    EXPECT_EQ(digest.distribution().value_at(static_cast<double>(i)), values[i]);
    EXPECT_EQ(digest.distribution().position_of(values[i]), static_cast<double>(i) + 0.5);
  }
}

TEST(TDigest, queries_and_reloads_do_not_change_what_later_writes_give) {
  Rng random(7);
  TDigest untouched({.compression = 10}), used({.compression = 10});
  for (int i = 0; i < 5000; ++i) {
    // Few different values and both zeros give many ties.
    const double value = static_cast<double>(random() % 7) * (random() % 2 == 0 ? 0.1 : -0.1);
    untouched.add(value);
    used.add(value);
    if (random() % 5 == 0) used.distribution();
    if (random() % 50 != 0) continue;
    used = *loaded(saved(used));
    ASSERT_EQ(saved(used), saved(untouched)) << i;
    ASSERT_EQ(used.distribution().value_at(i / 3.0),
              untouched.copy().distribution().value_at(i / 3.0));
  }
}

TEST(TDigest, a_reader_keeps_the_old_state) {
  TDigest digest = digest_of(drawn(1, 1000)), reader;
  const std::string before = saved(digest);
  const auto loan = digest.share_with(reader);
  digest.replace_by(TDigest());
  EXPECT_EQ(digest.loan(), loan.get());
  EXPECT_EQ(saved(reader), before);
  EXPECT_TRUE(loan->end());
}

TEST(TDigest, the_largest_numbers_give_finite_answers) {
  TDigest digest({.compression = 2});
  for (int i = 0; i < 1000; ++i) digest.add(i % 2 == 0 ? kLargest : -kLargest);
  const Distribution& all = digest.distribution();
  for (int i = 0; i < 1000; ++i) EXPECT_TRUE(std::isfinite(all.value_at(i))) << i;
  EXPECT_NEAR(all.position_of(0), 500, 250);
  EXPECT_LT(std::fabs(all.trimmed_mean(0, 1)), kLargest / 1000);
}

TEST(TDigest, the_nodes_fit_the_capacity_until_the_observations_overflow) {
  for (const std::uint32_t compression : {1U, 2U, 100U}) {
    TDigest digest = digest_of(drawn(2, 1000), compression);
    int doublings = 0;
    while (auto next =
               TDigest::merged(compression, std::array<const TDigest*, 2>{&digest, &digest})) {
      digest = *std::move(next);
      ASSERT_LT(++doublings, 64);
      ASSERT_LT(digest.node_count(), capacity_for(compression));
      ASSERT_EQ(saved(*loaded(saved(digest))), saved(digest));
    }
    EXPECT_EQ(doublings, 53);
  }
}

TEST(TDigest, a_huge_compression_takes_memory_only_for_its_observations) {
  EXPECT_LT(digest_of(drawn(1, 10), kCompressionMax).memory_bytes(), 1000U);
  EXPECT_LT(digest_of(drawn(1, 200'000), kCompressionMax).node_count(),
            capacity_for(kEffectiveCompressionMax));
}

TEST(TDigest, the_saved_form_is_that_of_redis_bloom) {
  EXPECT_EQ(saved(digest_of(std::array{3.0, -1.0})),
            by_hand({100, -1, 3, 610, 2, 0, 0, 2, 0, -1, 3, 1, 1}));
  EXPECT_EQ(saved(TDigest()), by_hand({100, kLargest, -kLargest, 610, 0, 0, 0, 0, 0}));
  const TDigest heavy = *loaded(by_hand({1, 0, 10, 16, 2, 0, 5, 8, 0, 2, 8, 4, 4}));
  EXPECT_EQ(heavy.distribution().value_at(4), 5);
  EXPECT_EQ(heavy.distribution().position_of(1), 1.5);
}

TEST(TDigest, a_single_observation_from_redis_bloom_is_recovered) {
  EXPECT_EQ(saved(*loaded(by_hand({100, 7, 7, 610, 0, 1, 0, 0, 1}))),
            saved(digest_of(std::array{7.0})));
  EXPECT_EQ(loaded(by_hand({100, 7, 8, 610, 2, 0, 1, 2, 0, 0, 8, 0, 1}))->node_count(), 1U);
}

TEST(TDigest, invalid_figures_are_refused) {
  const std::vector<double> valid{100, -1, 3, 610, 2, 0, 0, 2, 0, -1, 3, 1, 1};
  ASSERT_TRUE(loaded(by_hand(valid)));
  const std::pair<std::size_t, double> faults[] = {
      {0, 0},   {0, 100.5}, {0, 1e18}, {1, 4},   {2, HUGE_VAL}, {3, 611},  {4, 3},
      {4, 611}, {5, 1},     {9, NAN},  {11, -1}, {11, 1.5},     {12, 1e19}};
  for (const auto& [at, figure] : faults) {
    std::vector<double> figures = valid;
    figures[at] = figure;
    EXPECT_FALSE(loaded(by_hand(figures))) << at << ": " << figure;
  }
}

}  // namespace
}  // namespace banyan::t_digests
