#include "options/passwords.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::options {
namespace {

// Returns the word unchanged if it contains no password.
std::string masked(const std::string& word) {
  const std::size_t equals = word.find('='), scheme = word.find("://"), at = word.rfind('@');
  if (equals < scheme && equals + 1 < word.size()) {
    const std::string name = lower(word.substr(0, equals));
    if (name.starts_with("--") || name.contains("pass") || name.contains("secret"))
      return word.substr(0, equals + 1).append(kHidden);
  }
  const std::size_t login = scheme < at ? scheme + 3 : 0;
  if (at == std::string::npos || word.find(':', login) > at) return word;
  return word.substr(0, login).append(kHidden).append(word, at);
}

}  // namespace

std::string without_passwords(Bytes text, Words words) {
  // The longest words go first, because a shorter word may be part of a longer one.
  std::vector<std::string> by_length(words.begin(), words.end());
  std::ranges::sort(by_length, std::greater(), [](const std::string& word) { return word.size(); });
  std::string out(text);
  for (const std::string& word : by_length) {
    const std::string shown = masked(word);
    if (shown == word) continue;
    for (std::size_t at = out.find(word); at != out.npos; at = out.find(word, at + shown.size()))
      out.replace(at, word.size(), shown);
  }
  return out;
}

std::string refusal(Bytes program, const Error& error, Words words) {
  return fmt::format("{}: {}; --help describes the arguments\n", program,
                     without_passwords(error.describe(), words));
}

}  // namespace banyan::options
