// Defines words by the rules of RediSearch, and compares them with patterns.
//
// Vocabulary   A *word* ends at white space, a control character or ASCII punctuation other than
//              the underscore, unless a backslash precedes that character. It also ends at the
//              quotation marks and spaces of Unicode (analysis/splitter.h). Words are *folded*,
//              which means that they are in lower case. Bytes that are not UTF-8 stay as they are.
// Threads      None; pure functions and values.
#pragma once

#include <algorithm>
#include <bitset>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace banyan::search {

constexpr bool is_word_byte(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || c == '_' ||
         static_cast<unsigned char>(c) >= 128;
}

void fold_case(std::string& text);
// Returns true only for text that folding would not change.
inline bool is_folded_ascii(Bytes text) {
  return std::ranges::all_of(
      text, [](char c) { return static_cast<unsigned char>(c) < 128 && to_lower(c) == c; });
}
std::string folded(Bytes text);
std::string in_upper_case(Bytes text);
// Removes each backslash that stands before a character which would end a word.
std::string unescaped(Bytes text);

// Returns the size of the quotation mark or space beyond ASCII with which the text begins, or 0.
std::size_t size_of_wide_separator(Bytes text);

class StopWords {
 public:
  static StopWords english();
  explicit StopWords(const std::vector<std::string>& words);

  bool contains(Bytes folded_word) const;
  const std::vector<std::string>& words() const { return words_; }
  bool operator==(const StopWords&) const = default;

 private:
  std::vector<std::string> words_;  // sorted
  std::bitset<1024> sketch_;        // rules out most other words
};

std::size_t count_characters(Bytes text);
// Returns whether so many insertions, deletions or replacements of characters make them equal.
bool is_within_edits(Bytes a, Bytes b, unsigned edits);
// In the pattern, '*' stands for any characters, '?' for one, and a backslash quotes the next byte.
bool matches_wildcard(Bytes pattern, Bytes word);

}  // namespace banyan::search
