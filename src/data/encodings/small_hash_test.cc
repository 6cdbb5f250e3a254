#include "data/encodings/small_hash.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/rng.h"

namespace banyan::encodings {
namespace {

struct SmallHashTest : testing::Test {
  using Pairs = std::vector<std::pair<std::string, std::string>>;
  using Outcome = SmallHash::Outcome;

  ~SmallHashTest() override { hash.destroy(); }

  static std::string listpack_of(const Pairs& pairs) {
    Listpack pack = Listpack::make();
    for (const auto& [field, value] : pairs) {
      pack.append(ListpackValue::of(field));
      pack.append(ListpackValue::of(value));
    }
    std::string bytes(pack.bytes());
    pack.destroy();
    return bytes;
  }
  // Integers of every width and sign, texts that look like them, and texts of every length.
  static std::string any_text(Rng& rng) {
    const std::int64_t number = static_cast<std::int64_t>(rng.next()) >> rng.below(64);
    if (rng.chance(0.4)) return std::to_string(number);
    if (rng.chance(0.2)) return "0" + std::to_string(number);
    return std::string(rng.below(SmallHash::kTextBytesMax + 1), static_cast<char>(rng.below(3)));
  }
  std::string value_of(Bytes field) const {
    auto at = hash.find(field);
    if (!at) return "none";
    IntegerText room;
    EXPECT_EQ(hash.read(*at).as_text(room), field);
    return std::string(hash.read(*at).as_text(room));
  }

  SmallHash hash = SmallHash::make();
};

TEST_F(SmallHashTest, holds_what_a_listpack_would_after_any_changes) {
  Rng rng(1);
  std::vector<std::string> names(60);
  for (std::string& name : names) name = any_text(rng);
  Pairs model;
  for (int step = 0; step < 5000; ++step) {
    const std::string& field = names[rng.below(names.size())];
    const auto known = std::ranges::find(model, field, &Pairs::value_type::first);
    const bool exists = known != model.end();
    ASSERT_EQ(value_of(field), exists ? known->second : "none");
    if (rng.chance(0.3)) {
      ASSERT_EQ(hash.erase(field), exists);
      if (exists) model.erase(known);
    } else {
      const std::string value = any_text(rng);
      ASSERT_EQ(hash.set(field, value), exists ? Outcome::replaced : Outcome::added);
      (exists ? *known : model.emplace_back()) = {field, value};
    }
    const std::string pack = listpack_of(model);
    ASSERT_EQ(hash.to_listpack(), pack);
    ASSERT_LT(hash.total_bytes(), pack.size());
  }
}

TEST_F(SmallHashTest, keeps_the_integers_at_the_border_of_each_width) {
  for (unsigned bits = 0; bits < 64; ++bits) {
    const auto highest = static_cast<std::int64_t>((std::uint64_t{1} << bits) - 1);
    for (const std::int64_t number : {highest, -highest, -highest - 1}) {
      const std::string text = std::to_string(number);
      hash.set(text, text);
      EXPECT_EQ(value_of(text), text);
    }
  }
  EXPECT_TRUE(validate_listpack(hash.to_listpack(), true));
}

TEST_F(SmallHashTest, tells_an_integer_from_the_text_with_the_same_bytes) {
  hash.set("65", "integer");
  hash.set("A", "text");
  EXPECT_EQ(value_of("65"), "integer");
  EXPECT_EQ(value_of("A"), "text");
}

TEST_F(SmallHashTest, refuses_what_exceeds_the_layout_and_stays_as_it_was) {
  const std::string longest(SmallHash::kTextBytesMax, 'x');
  EXPECT_EQ(hash.set("short", longest + "x"), Outcome::does_not_fit);
  EXPECT_EQ(hash.set(longest + "x", "v"), Outcome::does_not_fit);
  EXPECT_FALSE(hash.find(longest + "x"));
  for (std::size_t i = 0; i < SmallHash::kFieldsMax; ++i)
    ASSERT_EQ(hash.set(std::to_string(i), ""), Outcome::added);
  EXPECT_EQ(hash.set("one more", ""), Outcome::does_not_fit);
  std::size_t grown = 0;
  while (hash.set(std::to_string(grown), longest) == Outcome::replaced) ++grown;
  EXPECT_GT(hash.total_bytes() + longest.size(), SmallHash::kBytesMax);
  EXPECT_EQ(value_of(std::to_string(grown)), "");
  EXPECT_EQ(value_of(std::to_string(grown - 1)), longest);
  EXPECT_EQ(hash.size(), SmallHash::kFieldsMax);
}

TEST_F(SmallHashTest, is_made_of_a_listpack_that_fits) {
  const std::string fitting = listpack_of({{"f", "-70000"}, {"12", ""}});
  std::optional<SmallHash> made = SmallHash::from_listpack(ListpackView(fitting.data()));
  EXPECT_EQ(made.value().to_listpack(), fitting);
  made.value().destroy();
  const std::string too_long = listpack_of({{"f", std::string(128, 'x')}});
  EXPECT_FALSE(SmallHash::from_listpack(ListpackView(too_long.data())));
}

TEST_F(SmallHashTest, finds_an_integer_that_a_foreign_listpack_held_as_text) {
  Listpack pack = Listpack::make();
  for (const Bytes text : {"7", "v"}) pack.append({.text = text});
  hash.destroy();
  hash = SmallHash::from_listpack(pack).value();
  pack.destroy();
  EXPECT_EQ(value_of("7"), "v");
}

}  // namespace
}  // namespace banyan::encodings
