#include "search/text/words.h"

#include <utf8proc.h>

#include <algorithm>

namespace banyan::search {
namespace {

bool is_continuation(char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; }

// Requires: the text is not empty.
Bytes first_character(Bytes text) {
  std::size_t size = 1;
  while (size < text.size() && is_continuation(text[size])) ++size;
  return text.substr(0, size);
}

std::string map_characters(Bytes text, utf8proc_int32_t (*map)(utf8proc_int32_t)) {
  std::string out;
  while (!text.empty()) {
    utf8proc_int32_t character = 0;
    const utf8proc_ssize_t size =
        utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()),
                         static_cast<utf8proc_ssize_t>(text.size()), &character);
    if (size <= 0) {
      out += text.front();
      text.remove_prefix(1);
      continue;
    }
    utf8proc_uint8_t encoded[4];
    const utf8proc_ssize_t written = utf8proc_encode_char(map(character), encoded);
    out.append(reinterpret_cast<const char*>(encoded), static_cast<std::size_t>(written));
    text.remove_prefix(static_cast<std::size_t>(size));
  }
  return out;
}

std::size_t place_in_sketch(Bytes word) {
  const auto byte = [](char c) { return std::size_t{static_cast<unsigned char>(c)}; };
  return word.empty()
             ? 0
             : (byte(word.front()) * 37 + byte(word.back()) * 11 + word.size() * 301) % 1024;
}

}  // namespace

void fold_case(std::string& text) {
  unsigned all_bits = 0;
  for (char& c : text) {
    all_bits |= static_cast<unsigned char>(c);
    c = to_lower(c);
  }
  if (all_bits < 128) return;
  text = map_characters(text, utf8proc_tolower);
  // Most programs turn the Turkish U+0130 into an i with a combining dot, and utf8proc into an i.
  for (std::size_t at = 0; (at = text.find("i\xcc\x87", at)) != Bytes::npos;) text.erase(at + 1, 2);
}

std::string folded(Bytes text) {
  std::string out(text);
  fold_case(out);
  return out;
}

std::string in_upper_case(Bytes text) { return map_characters(text, utf8proc_toupper); }

std::string unescaped(Bytes text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool quotes = text[i] == '\\' && i + 1 < text.size() &&
                        (!is_word_byte(text[i + 1]) || text[i + 1] == '_');
    out += text[quotes ? ++i : i];
  }
  return out;
}

std::size_t size_of_wide_separator(Bytes text) {
  const auto byte = [text](std::size_t at) {
    return at < text.size() ? static_cast<unsigned char>(text[at]) : 0U;
  };
  if (byte(0) == 0xc2) return byte(1) == 0xa0 || byte(1) == 0xab || byte(1) == 0xbb ? 2 : 0;
  if ((byte(0) != 0xe2 && byte(0) != 0xe3) || byte(1) >> 6 != 2 || byte(2) >> 6 != 2) return 0;
  const unsigned code = (byte(0) & 15) << 12 | (byte(1) & 63) << 6 | (byte(2) & 63);
  const bool is_space = code <= 0x200a || code == 0x2028 || code == 0x2029 || code == 0x202f ||
                        code == 0x205f || code == 0x3000;
  const bool is_quote = (code >= 0x2018 && code <= 0x201f) || code == 0x2039 || code == 0x203a;
  return is_space || is_quote ? 3 : 0;
}

StopWords StopWords::english() {
  static const StopWords words(
      {"a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
       "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
       "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"});
  return words;
}

StopWords::StopWords(const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    words_.push_back(folded(word));
    sketch_.set(place_in_sketch(words_.back()));
  }
  std::ranges::sort(words_);
  words_.erase(std::unique(words_.begin(), words_.end()), words_.end());
}

bool StopWords::contains(Bytes folded_word) const {
  return sketch_[place_in_sketch(folded_word)] &&
         std::binary_search(words_.begin(), words_.end(), folded_word, std::less<>());
}

std::size_t count_characters(Bytes text) {
  return text.size() - static_cast<std::size_t>(std::ranges::count_if(text, is_continuation));
}

// With at most three edits, trying each kind of edit is faster than filling a table.
bool is_within_edits(Bytes a, Bytes b, unsigned edits) {
  while (!a.empty() && !b.empty() && first_character(a) == first_character(b)) {
    const std::size_t size = first_character(a).size();
    a.remove_prefix(size);
    b.remove_prefix(size);
  }
  if (a.empty() || b.empty()) return count_characters(a) + count_characters(b) <= edits;
  if (edits == 0) return false;
  const Bytes rest_of_a = a.substr(first_character(a).size());
  const Bytes rest_of_b = b.substr(first_character(b).size());
  return is_within_edits(rest_of_a, rest_of_b, edits - 1) ||
         is_within_edits(rest_of_a, b, edits - 1) || is_within_edits(a, rest_of_b, edits - 1);
}

bool matches_wildcard(Bytes pattern, Bytes word) {
  std::size_t p = 0, w = 0, after_star = Bytes::npos, star_took = 0;
  while (w < word.size()) {
    const bool is_quoted = p + 1 < pattern.size() && pattern[p] == '\\';
    if (p < pattern.size() && pattern[p] == '*') {
      after_star = ++p;
      star_took = w;
    } else if (p < pattern.size() && pattern[p] == '?') {
      ++p;
      w += first_character(word.substr(w)).size();
    } else if (p < pattern.size() && pattern[is_quoted ? p + 1 : p] == word[w]) {
      p += is_quoted ? 2 : 1;
      ++w;
    } else if (after_star != Bytes::npos) {
      p = after_star;
      w = star_took += first_character(word.substr(star_took)).size();
    } else {
      return false;
    }
  }
  return pattern.find_first_not_of('*', p) == Bytes::npos;
}

}  // namespace banyan::search
