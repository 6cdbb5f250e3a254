#include "data/suggestions/suggestions.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <map>

#include "base/rng.h"

namespace banyan::suggestions {
namespace {

using Model = std::map<std::pair<std::u32string, std::string>, std::pair<float, std::string>>;
using Listed = std::vector<std::tuple<std::string, float, std::string>>;

std::string draw_text(Rng& rng, std::size_t length) {
  constexpr Bytes kLetters[] = {"a", "b", "c", "A", "é", "É"};
  std::string text;
  while (length-- > 0) text += kLetters[rng.below(std::size(kLetters))];
  return text;
}

// Returns the least number of edits between the prefix and a beginning of the text.
std::size_t distance_of(const std::u32string& prefix, const std::u32string& text) {
  std::vector<std::size_t> row(text.size() + 1);
  for (std::size_t j = 0; j < row.size(); ++j) row[j] = j;
  for (const char32_t wanted : prefix) {
    const std::vector<std::size_t> above = row;
    ++row[0];
    for (std::size_t j = 1; j < row.size(); ++j)
      row[j] = std::min({above[j] + 1, row[j - 1] + 1, above[j - 1] + (text[j - 1] != wanted)});
  }
  return std::ranges::min(row);
}

Listed complete_by_model(const Model& model, Bytes prefix, bool is_fuzzy, std::size_t count) {
  Listed all;
  const std::u32string wanted = folded_characters(prefix);
  for (const auto& [name, value] : model) {
    const auto& [characters, text] = name;
    const std::size_t edits = distance_of(wanted, characters);
    if (edits > (is_fuzzy ? 1U : 0U)) continue;
    const bool is_prefix = characters == wanted && !text.contains('A') && !text.contains("É");
    const auto score = static_cast<float>((is_prefix ? 0x1p31 : value.first) *
                                          std::exp(-2.0 * static_cast<double>(edits)));
    const double difference =
        std::abs(static_cast<double>(characters.size()) - static_cast<double>(prefix.size()));
    all.emplace_back(text, static_cast<float>(score / std::sqrt(1 + difference)), value.second);
  }
  std::ranges::stable_sort(all, std::greater(), [](const auto& each) { return std::get<1>(each); });
  all.resize(std::min(count, all.size()));
  return all;
}

void expect_content(const Suggestions& all, const Model& model) {
  ASSERT_EQ(all.size(), model.size());
  for (std::size_t rank = 0; const auto& [name, value] : model) {
    const Suggestion each = all.at(rank++);
    ASSERT_EQ(each.text, name.second);
    ASSERT_EQ(std::pair(each.score, std::string(each.payload)), value);
  }
}

void change_both(Rng& rng, Suggestions& all, Model& model) {
  const std::string text = draw_text(rng, 1 + rng.below(6));
  const auto name = std::pair(folded_characters(text), text);
  if (rng.chance(0.3)) {
    ASSERT_EQ(all.remove(text), model.erase(name) == 1);
    return;
  }
  const auto& [score, payload] =
      model[name] = {static_cast<float>(rng.between(-3, 9)),
                     std::string(rng.chance(0.05) ? 3000 : rng.below(2), 'p')};
  all.put({text, score, payload});
}

TEST(Suggestions, CompleteLikeASearchThroughAllEntries) {
  Rng rng(1);
  Suggestions all;
  Model model;
  for (int round = 0; round < 300; ++round) {
    for (int i = 0; i < 5; ++i) change_both(rng, all, model);
    const std::string prefix = draw_text(rng, rng.below(5));
    const bool is_fuzzy = rng.chance(0.5);
    const std::size_t count = rng.chance(0.8) ? 5 : 10'000;
    Listed found;
    for (const Suggestion& each : all.complete(prefix, is_fuzzy, count))
      found.emplace_back(each.text, each.score, each.payload);
    ASSERT_EQ(found, complete_by_model(model, prefix, is_fuzzy, count)) << prefix << is_fuzzy;
  }
  expect_content(all, model);
}

TEST(Suggestions, ReadersAndCopiesKeepWhatTheyHaveSeen) {
  Rng rng(2);
  Suggestions all, reader;
  Model model;
  for (int i = 0; i < 2000; ++i) change_both(rng, all, model);
  const Model before = model;
  const Suggestions copy = all.copy();
  const auto loan = all.share_with(reader);
  for (int i = 0; i < 2000; ++i) change_both(rng, all, model);
  expect_content(all, model);
  for (const auto& [name, value] : model) ASSERT_TRUE(all.remove(name.second));
  EXPECT_EQ(all.size(), 0U);
  EXPECT_LT(all.memory_bytes(), 200U);
  expect_content(reader, before);
  expect_content(copy, before);
  EXPECT_TRUE(loan->end());
}

}  // namespace
}  // namespace banyan::suggestions
