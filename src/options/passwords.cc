#include "options/passwords.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

namespace banyan::options {
namespace {

// The beginning of a word up to the end of its password, and what is shown in its place. The rest
// of the word is left out, because an error may quote a URL without its port.
struct Mask {
  std::string text, shown;
};

std::optional<Mask> mask_of(const std::string& word) {
  const std::size_t equals = word.find('='), scheme = word.find("://"), at = word.rfind('@');
  if (equals < scheme && equals + 1 < word.size()) {
    const std::string name = lower(word.substr(0, equals));
    if (name.starts_with("--") || name.contains("pass") || name.contains("secret"))
      return Mask{word, word.substr(0, equals + 1).append(kHidden)};
  }
  const std::size_t login = scheme < at ? scheme + 3 : 0;
  if (at == std::string::npos || word.find(':', login) > at) return std::nullopt;
  return Mask{word.substr(0, at + 1), word.substr(0, login).append(kHidden).append("@")};
}

}  // namespace

std::string without_passwords(Bytes text, Words words) {
  std::vector<Mask> masks;
  for (const std::string& word : words)
    if (std::optional<Mask> mask = mask_of(word)) masks.push_back(*std::move(mask));
  // The longest texts go first, because a shorter one may be part of a longer one.
  std::ranges::sort(masks, std::greater(), [](const Mask& mask) { return mask.text.size(); });
  std::string out(text);
  for (const Mask& mask : masks)
    for (std::size_t at = out.find(mask.text); at != std::string::npos;
         at = out.find(mask.text, at + mask.shown.size()))
      out.replace(at, mask.text.size(), mask.shown);
  return out;
}

std::string refusal(Bytes program, const Error& error, Words words) {
  return fmt::format("{}: {}; --help describes the arguments\n", program,
                     without_passwords(error.describe(), words));
}

}  // namespace banyan::options
