#include "search/analysis/sounds.h"

#include <algorithm>
#include <ranges>

namespace banyan::search {
namespace {

// `letters` sound like `code` between `before` and `after`. These two list alternatives, and a
// leading '!' negates the list. V is a vowel, N a consonant, '.' any letter, and '^' and '$' are
// the ends of the word.
struct SoundRule {
  Bytes before, letters, after, code;
};

// The first rule that fits applies. A letter without a rule is silent.
// clang-format off
constexpr SoundRule kSoundRules[] = {
    {"^", "g", "n", ""}, {"^", "k", "n", ""}, {"^", "p", "n", ""}, {"^", "w", "r", ""},
    {"^", "p", "s", ""}, {"^", "x", "", "S"}, {"^", "V", "", "A"}, {"", "bb", "", "P"},
    {"", "b", "", "P"}, {"", "\xc3\xa7", "", "S"}, {"", "\xc3\xb1", "", "N"},
    {"ba|ma", "ch", "er", "K"}, {"Na", "ch", "!i|e", "K"}, {"^", "c", "aesar", "S"},
    {"", "ch", "ia", "K"}, {".", "ch", "ae", "K"}, {"^", "ch", "ore", "X"},
    {"^", "ch", "arac|aris|or|ym|ia|em", "K"}, {"or", "ch", "es|id", "K"}, {"ar", "ch", "it", "K"},
    {"", "ch", "t|s", "K"}, {"^|a|o|u|e", "ch", "l|r|n|m|b|h|f|v|w|$", "K"}, {"^mc", "ch", "", "K"},
    {"", "ch", "", "X"}, {"!wi", "cz", "", "S"}, {"", "cci", "a", "X"}, {"^m", "cc", "", "K"},
    {"", "cc", "hu", "K"}, {"^a", "cc", "i|e|h", "KS"}, {"u", "cc", "ee|es", "KS"},
    {"", "cch", "", "X"}, {"", "cc", "i|e", "X"}, {"", "cc", "", "K"}, {"", "ck", "", "K"},
    {"", "cg", "", "K"}, {"", "cq", "", "K"}, {"", "c", "i|e|y", "S"}, {"", "c", "", "K"},
    {"", "dg", "i|e|y", "J"}, {"", "dg", "", "TK"}, {"", "dt", "", "T"}, {"", "dd", "", "T"},
    {"", "d", "", "T"}, {"", "ff", "", "F"}, {"", "f", "", "F"}, {"N", "gh", "", "K"},
    {"^", "gh", "i", "J"}, {"^", "gh", "", "K"}, {"b.|h.|d.|b..|h..|d..|b...|h...", "gh", "", ""},
    {"c.u|g.u|l.u|r.u|t.u", "gh", "", "F"}, {"i", "gh", "", ""}, {"", "gh", "", "K"},
    {"^V", "gn", "", "KN"}, {"", "gn", "ey", "KN"}, {"", "gn", "", "N"}, {"", "gl", "i", "KL"},
    {"^", "g", "y|es|ep|eb|el|ey|ib|il|in|ie|ei|er", "K"}, {"^dan|^ran|^man", "g", "er", "J"},
    {"r|o", "g", "y", "J"}, {"!e|i", "g", "er|y", "K"}, {"", "g", "et", "K"},
    {"", "g", "e|i|y", "J"}, {"a|o", "gg", "i", "J"}, {"", "gg", "", "K"}, {"", "g", "", "K"},
    {"^|V", "h", "V", "H"}, {"^", "j", "ose$", "H"}, {"", "jj", "", "J"}, {"", "j", "", "J"},
    {"", "kk", "", "K"}, {"", "k", "", "K"}, {"", "ll", "", "L"}, {"", "l", "", "L"},
    {"u", "mb", "$|er", "M"}, {"", "mm", "", "M"}, {"", "m", "", "M"}, {"", "nn", "", "N"},
    {"", "n", "", "N"}, {"", "ph", "", "F"}, {"", "pp", "", "P"}, {"", "pb", "", "P"},
    {"", "p", "", "P"}, {"", "qq", "", "K"}, {"", "q", "", "K"}, {"meie|maie", "r", "", "R"},
    {"ie", "r", "$", ""}, {"", "rr", "", "R"}, {"", "r", "", "R"}, {"i|y", "s", "l", ""},
    {"^", "s", "ugar", "X"}, {"", "sh", "eim|oek|olm|olz", "S"}, {"", "sh", "", "X"},
    {"", "sz", "", "S"}, {"", "sch", "er|en", "X"}, {"", "sch", "oo|uy|ed|em", "SK"},
    {"", "sch", "", "X"}, {"", "sc", "i|e|y", "S"}, {"", "sc", "", "SK"}, {"ai|oi", "s", "$", ""},
    {"", "ss", "", "S"}, {"", "s", "", "S"}, {"", "ti", "on|a", "X"}, {"", "tch", "", "X"},
    {"", "th", "om|am", "T"}, {"", "th", "", "0"}, {"", "tth", "", "0"}, {"", "tt", "", "T"},
    {"", "td", "", "T"}, {"", "t", "", "T"}, {"", "vv", "", "F"}, {"", "v", "", "F"},
    {"", "wr", "", "R"}, {"^", "w", "V|h", "A"}, {"", "wicz", "", "TS"}, {"", "witz", "", "TS"},
    {"iau|eau|au|ou", "x", "$", ""}, {"", "xc", "", "KS"}, {"", "xx", "", "KS"},
    {"", "x", "", "KS"}, {"", "zh", "", "J"}, {"", "zz", "", "S"}, {"", "z", "", "S"},
};
// clang-format on

bool fits_letter(char pattern, char letter) {
  if (pattern == letter) return true;
  if (letter == '^' || letter == '$') return false;
  const bool is_vowel = Bytes("aeiouy").contains(letter);
  return pattern == '.' || (pattern == 'V' && is_vowel) || (pattern == 'N' && !is_vowel);
}

bool fits_context(Bytes list, Bytes text, bool at_end) {
  if (list.starts_with('!')) return !fits_context(list.substr(1), text, at_end);
  for (const auto part : std::views::split(list, '|')) {
    const Bytes pattern(part.begin(), part.end());
    if (pattern.size() <= text.size() &&
        std::ranges::equal(pattern,
                           text.substr(at_end ? text.size() - pattern.size() : 0, pattern.size()),
                           fits_letter))
      return true;
  }
  return list.empty();
}

}  // namespace

std::string sound_of(Bytes word) {
  constexpr std::size_t kBytesMin = 3, kBytesRead = 64, kCodeSize = 5;
  if (word.size() < kBytesMin) return "";
  const std::string padded = '^' + std::string(word.substr(0, kBytesRead)) + '$';
  std::string code(1, kSoundMark);
  for (std::size_t at = 1; at < padded.size() && code.size() < kCodeSize;) {
    const Bytes before = Bytes(padded).substr(0, at), rest = Bytes(padded).substr(at);
    const SoundRule* const rule = std::ranges::find_if(kSoundRules, [&](const SoundRule& each) {
      return (each.letters[0] == rest[0] || each.letters[0] == 'V') &&
             fits_context(each.letters, rest, false) && fits_context(each.before, before, true) &&
             fits_context(each.after, rest.substr(each.letters.size()), false);
    });
    const bool is_silent = rule == std::end(kSoundRules);
    if (!is_silent) code += rule->code;
    at += is_silent ? 1 : rule->letters.size();
  }
  return code.size() == 1 ? "" : code.substr(0, kCodeSize);
}

}  // namespace banyan::search
