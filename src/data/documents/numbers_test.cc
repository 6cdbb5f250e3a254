#include "data/documents/numbers.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <cmath>

#include "base/rng.h"
#include "base/seeds_for_test.h"
#include "data/documents/text.h"

namespace banyan::documents {
namespace {

std::string significant_digits(std::string text) {
  text = text.substr(0, text.find('e'));
  std::erase_if(text, [](char c) { return c == '.' || c == '-'; });
  text.erase(text.find_last_not_of('0') + 1);
  return text.erase(0, text.find_first_not_of('0'));
}

double random_real(Rng& rng) {
  if (const auto any = std::bit_cast<double>(rng.next()); rng.chance(0.1) && std::isfinite(any))
    return any;
  const std::int64_t digits = static_cast<std::int64_t>(rng.next()) >> rng.below(64);
  return std::stod(fmt::format("{}e{}", digits, rng.between(-25, 3)));
}

TEST(JsonNumbers, reals_are_printed_as_redis_prints_them) {
  for (const char* text :
       {"0.0", "-0.0", "3.0", "0.1", "-12.75", "0.00001", "9.9e-6", "1e-7", "1e16",
        "1000000000000000.0", "0.30000000000000004", "5e-324", "-1.7976931348623157e308"})
    EXPECT_EQ(json_of(Scalar::real(std::strtod(text, nullptr)).value()), text);
}

TEST(JsonNumbers, integers_of_every_width_come_back) {
  for (int shift = 0; shift < 64; ++shift)
    for (const std::int64_t value :
         {INT64_MAX >> shift, INT64_MIN >> shift, ~(INT64_MAX / 3 >> shift)})
      EXPECT_EQ(json_of(Scalar::integer(value).value()), std::to_string(value));
  EXPECT_EQ(json_of(Scalar::natural(UINT64_MAX).value()), "18446744073709551615");
}

TEST(JsonNumbers, random_reals_keep_their_value_and_get_the_fewest_digits) {
  for (const std::uint64_t seed : seeds_for_test(2000)) {
    Rng rng(seed);
    std::vector<double> values(1 + rng.below(kRealsMax));
    for (double& value : values)
      value =
          seed % 2 == 0 ? random_real(rng) : static_cast<double>(rng.between(-99999, 99999)) / 1e4;
    std::string run(values.size() * kWordValueBytes, '\0');
    EncodedReals encoded = encode_reals(run.data(), values);
    Value in_run(run.data());
    for (const double value : values) {
      const std::string text = json_of(Scalar::real(value).value());
      ASSERT_EQ(std::strtod(text.c_str(), nullptr), value);
      ASSERT_EQ(significant_digits(text), significant_digits(fmt::format("{}", value)));
      ASSERT_EQ(json_of(in_run), text);
      ASSERT_EQ(in_run.real(), value);
      encoded.text -= text.size();
      in_run = Value(in_run.end());
    }
    ASSERT_EQ(encoded.text, 0U);
    ASSERT_EQ(in_run.data(), run.data() + encoded.bytes);
  }
}

TEST(JsonNumbers, rounding_keeps_the_digits_of_the_precision) {
  EXPECT_EQ(round_to(Precision::fp32, 3.14159265358979), 3.1415927);
  EXPECT_EQ(round_to(Precision::fp16, 1.23456), 1.234);
  EXPECT_EQ(round_to(Precision::bf16, 257), 256);
  EXPECT_EQ(round_to(Precision::fp16, 65519), 65504);
  EXPECT_EQ(round_to(Precision::fp16, 65520), std::nullopt);
  EXPECT_EQ(round_to(Precision::fp16, 1e-9), 0);
}

}  // namespace
}  // namespace banyan::documents
