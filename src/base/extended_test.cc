#include "base/extended.h"

#include <gtest/gtest.h>

#include <cmath>
#include <cstdlib>

#include "base/number.h"
#include "base/rng.h"

namespace banyan {
namespace {

// With the precision of a double, the processor's own arithmetic is the reference everywhere.
constexpr int kDoubleBits = 53;

TEST(ExtendedTest, a_sum_is_rounded_once) {
  Rng rng(1);
  const auto any = [&] {
    const auto digits = static_cast<double>(rng.below(1ULL << kDoubleBits));
    return std::ldexp(rng.chance(0.5) ? digits : -digits, static_cast<int>(rng.below(70)));
  };
  for (int i = 0; i < 100'000; ++i) {
    const double a = any(), b = any();
    ASSERT_EQ(add_extended(a, b, kDoubleBits), a + b) << a << " + " << b;
  }
  // In 113 bits these sums are ties, which would be rounded the other way.
  EXPECT_EQ(add_extended(1, 0x1p-64L + 0x1p-127L), 1 + 0x1p-63L);
  EXPECT_EQ(add_extended(1 + 0x1p-63L, 0x1p-64L - 0x1p-127L), 1 + 0x1p-63L);
}

TEST(ExtendedTest, a_text_is_rounded_once) {
  for (const char* text : {"0.1", "-0.1", "9007199254740993", "9007199254740995", "1e23", "-inf",
                           "9007199254740993.000000000000000000000000000001",
                           "-9007199254740993.000000000000000000000000000001",
                           "9007199254740994.999999999999999999999999999999",
                           "-9007199254740994.999999999999999999999999999999"})
    EXPECT_EQ(read_extended(text, nullptr, kDoubleBits), std::strtod(text, nullptr)) << text;
}

TEST(ExtendedTest, a_short_decimal_is_read_as_any_other_text) {
  Rng rng(2);
  for (int i = 0; i < 20'000; ++i) {
    std::string text = std::to_string(rng.below(1ULL << rng.below(64)));
    if (rng.chance(0.9)) text.insert(rng.below(text.size() + 1), ".");
    if (rng.chance(0.5)) text.insert(0, "-");
    ASSERT_EQ(parse_long_double(text), read_extended(text.c_str(), nullptr)) << text;
  }
  EXPECT_TRUE(std::signbit(parse_long_double("-0.0").value_or(1)));
  for (const Bytes text : {"", "-", ".", "-.", "1.2.3", "--1", "1-"})
    EXPECT_FALSE(parse_long_double(text)) << text;
}

TEST(ExtendedTest, digits_and_range_are_the_same_on_every_processor) {
  EXPECT_EQ(format_long_double(add_extended(5000, parse_long_double("200.1").value_or(0))),
            "5200.10000000000000009");
  EXPECT_TRUE(std::isinf(add_extended(kExtendedMax, 0x1p16319L)));
  EXPECT_EQ(parse_long_double("0x1p-16445"), 0x1p-16445L);
  for (const Bytes text :
       {"0x1p-16446", "-0x1p-16450", "1e-5000", "0xf.fffffffffffffff8p16380", "1e5000", "-1e5000"})
    EXPECT_FALSE(parse_long_double(text)) << text;
}

}  // namespace
}  // namespace banyan
