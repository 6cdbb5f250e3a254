#include "config/typed_line.h"

#include <algorithm>
#include <span>

#include "config/words.h"

namespace banyan::config {
namespace {

struct Oddity {
  Bytes character, meant, name;
};
constexpr Bytes kQuotes = "curly quotes", kBlanks = "no-break spaces", kDashes = "dashes",
                kInvisible = "invisible characters";
constexpr Oddity kOddities[] = {
    {"\u201c", "\"", kQuotes},  {"\u201d", "\"", kQuotes},  {"\u201e", "\"", kQuotes},
    {"\u201f", "\"", kQuotes},  {"\u2018", "'", kQuotes},   {"\u2019", "'", kQuotes},
    {"\u201a", "'", kQuotes},   {"\u201b", "'", kQuotes},   {"\u00a0", " ", kBlanks},
    {"\u2002", " ", kBlanks},   {"\u2003", " ", kBlanks},   {"\u2007", " ", kBlanks},
    {"\u2009", " ", kBlanks},   {"\u202f", " ", kBlanks},   {"\u3000", " ", kBlanks},
    {"\u2010", "-", kDashes},   {"\u2011", "-", kDashes},   {"\u2012", "-", kDashes},
    {"\u2013", "-", kDashes},   {"\u2014", "-", kDashes},   {"\u2212", "-", kDashes},
    {"\u200b", "", kInvisible}, {"\u200e", "", kInvisible}, {"\u2060", "", kInvisible},
    {"\ufeff", "", kInvisible}, {"\u00ad", "", kInvisible},
};
// In texts of Windows that are not UTF-8.
constexpr Oddity kWindowsOddities[] = {
    {"\x93", "\"", kQuotes}, {"\x94", "\"", kQuotes}, {"\x91", "'", kQuotes},
    {"\x92", "'", kQuotes},  {"\xa0", " ", kBlanks},  {"\x96", "-", kDashes},
};

bool is_utf8(Bytes text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto first = static_cast<unsigned char>(text[at]);
    if (first < 0x80) continue;
    const std::size_t more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : 1;
    if (first < 0xc2 || at + more >= text.size()) return false;
    for (std::size_t i = 0; i < more; ++i)
      if ((static_cast<unsigned char>(text[++at]) & 0xc0) != 0x80) return false;
  }
  return true;
}

// What the text begins with.
const Oddity* oddity_at(Bytes text, bool in_utf8) {
  const std::span<const Oddity> known =
      in_utf8 ? std::span<const Oddity>(kOddities) : std::span<const Oddity>(kWindowsOddities);
  const auto found = std::ranges::find_if(
      known, [&](const Oddity& oddity) { return text.starts_with(oddity.character); });
  return found == known.end() ? nullptr : &*found;
}

void add_cause(std::string& causes, Bytes cause) {
  if (causes.find(cause) != std::string::npos) return;
  if (!causes.empty()) causes += " and ";
  causes += cause;
}

// The length of what gives a terminal another colour, at the beginning of `text`; 0: nothing.
std::size_t colour_size(Bytes text) {
  if (!text.starts_with("\x1b[")) return 0;
  const std::size_t end = text.find_first_not_of("0123456789;", 2);
  return end == Bytes::npos ? 0 : end + 1;
}

std::string as_meant(Bytes line, std::string& causes) {
  const bool in_utf8 = is_utf8(line);
  std::string text;
  while (!line.empty()) {
    if (const std::size_t size = colour_size(line); size > 0) {
      add_cause(causes, "terminal colour codes");
      line.remove_prefix(size);
      continue;
    }
    const Oddity* const oddity =
        static_cast<unsigned char>(line.front()) < 0x80 ? nullptr : oddity_at(line, in_utf8);
    text += oddity == nullptr ? line.substr(0, 1) : oddity->meant;
    if (oddity != nullptr) add_cause(causes, oddity->name);
    line.remove_prefix(oddity == nullptr ? 1 : oddity->character.size());
  }
  return text;
}

// A # that begins a word behind a value, outside of quotes, and is not the hash of a password.
void cut_comment(std::string& text, std::string& causes) {
  for (std::size_t at = text.find('#'); at != std::string::npos; at = text.find('#', at + 1)) {
    if (at == 0 || (text[at - 1] != ' ' && text[at - 1] != '\t')) continue;
    if (std::min(text.find_first_not_of("0123456789abcdef", at + 1), text.size()) > at + 16)
      continue;
    const auto before = split_words(Bytes(text).substr(0, at));
    if (!before || before->size() < 2) continue;
    text.resize(at);
    return add_cause(causes, "a comment after the value");
  }
}

// `name=value`, `name = value`, `name =value`; the same with a colon.
void split_at_sign(std::vector<std::string>& words, std::string& causes) {
  const auto cause = [](char sign) {
    return sign == '=' ? "an equals sign after the name" : "a colon after the name";
  };
  const std::size_t sign = words[0].find_first_of("=:");
  if (sign != std::string::npos && sign > 0) {
    add_cause(causes, cause(words[0][sign]));
    const std::string value = words[0].substr(sign + 1);
    words[0].resize(sign);
    if (!value.empty()) words.insert(words.begin() + 1, value);
  } else if (words.size() > 1 && (words[1].starts_with('=') || words[1].starts_with(':'))) {
    add_cause(causes, cause(words[1].front()));
    words[1].erase(0, 1);
    if (words[1].empty()) words.erase(words.begin() + 1);
  }
}

}  // namespace

std::optional<TypedLine> read_as_typed(Bytes line) {
  TypedLine typed;
  std::string text = as_meant(line, typed.cause);
  cut_comment(text, typed.cause);
  auto words = split_words(text);
  if (!words) return std::nullopt;
  if (!words->empty()) split_at_sign(*words, typed.cause);
  if (typed.cause.empty()) return std::nullopt;
  typed.words = *std::move(words);
  return typed;
}

std::optional<TypedLine> read_as_typed(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) line += quote_if_needed(word) + ' ';
  return read_as_typed(line);
}

std::string oddities(Bytes text) {
  std::string causes;
  (void)as_meant(text, causes);
  return causes;
}

}  // namespace banyan::config
