#include "scripts/source.h"

#include <fmt/core.h>
#include <openssl/sha.h>
#include <algorithm>
#include <array>
#include <memory>
#include <vector>

#include "base/quoted_words.h"

namespace banyan::scripts {
namespace {

struct FirstLine {
  std::vector<std::string> words;
  Bytes code;
};

// Fails if the line has unbalanced quotes or no line break.
Result<FirstLine> read_first_line(Bytes text, std::string_view what) {
  const std::size_t end = text.find('\n');
  std::vector<Bytes> words;
  std::unique_ptr<char[]> storage;
  if (end == Bytes::npos || !split_quoted(text.substr(0, end), words, storage) || words.empty())
    return fail(fmt::format("Invalid {}", what));
  return FirstLine{{words.begin(), words.end()}, text.substr(end)};
}

Result<Trait> read_traits(Bytes list) {
  Trait traits = Trait::none;
  while (!list.empty()) {
    const std::size_t end = std::min(list.find(','), list.size());
    const Trait trait = find_trait(list.substr(0, end));
    if (trait == Trait::none)
      return fail(fmt::format("Unexpected flag in script shebang: {}", list.substr(0, end)));
    traits = traits | trait;
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return traits;
}

}  // namespace

Trait find_trait(std::string_view name) {
  const auto* const found = std::ranges::find(kTraits, name, &NamedTrait::name);
  return found == std::end(kTraits) ? Trait::none : found->trait;
}

Result<Source> read_script(Bytes text) {
  if (!text.starts_with("#!")) return Source{.code = text};
  TRY(const FirstLine line, read_first_line(text, "script shebang"));
  if (line.words[0] != "#!lua")
    return fail("Unexpected engine in script shebang: " + line.words[0]);
  Source source{.code = line.code, .traits = Trait::none};
  for (std::size_t i = 1; i < line.words.size(); ++i) {
    const Bytes word = line.words[i];
    constexpr Bytes kFlags = "flags=";
    if (!word.starts_with(kFlags)) return fail(fmt::format("Unknown lua shebang option: {}", word));
    TRY(const Trait traits, read_traits(word.substr(kFlags.size())));
    source.traits = source.traits | traits;
  }
  return source;
}

Result<LibrarySource> read_library(Bytes text) {
  if (!text.starts_with("#!")) return fail("Missing library metadata");
  TRY(const FirstLine line, read_first_line(text, "library metadata"));
  LibrarySource library{.name = {}, .code = line.code};
  bool has_name = false;
  for (std::size_t i = 1; i < line.words.size(); ++i) {
    const Bytes word = line.words[i];
    constexpr Bytes kName = "name=";
    if (!equals_ignoring_case(word.substr(0, kName.size()), kName))
      return fail(fmt::format("Invalid metadata value given: {}", word));
    if (std::exchange(has_name, true))
      return fail("Invalid metadata value, name argument was given multiple times");
    library.name = word.substr(kName.size());
  }
  if (!has_name) return fail("Library name was not given");
  if (!is_valid_name(library.name))
    return fail(
        "Library names can only contain letters, numbers, or underscores(_) and must be at least "
        "one character long");
  const Bytes engine = Bytes(line.words[0]).substr(2);
  if (!equals_ignoring_case(engine, "lua"))
    return fail(fmt::format("Engine '{}' not found", engine));
  return library;
}

bool is_valid_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
  });
}

std::string script_digest(Bytes text) {
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  constexpr char kDigits[] = "0123456789abcdef";
  std::string hex;
  hex.reserve(2 * digest.size());
  for (const unsigned char byte : digest) {
    hex += kDigits[byte >> 4];
    hex += kDigits[byte & 15];
  }
  return hex;
}

}  // namespace banyan::scripts
