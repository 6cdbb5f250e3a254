#include "data/json_path/pattern.h"

#include <fmt/core.h>
#include <re2/re2.h>

#include "data/documents/spelling.h"

namespace banyan::json_path {

Result<Pattern> Pattern::compile(Bytes spelling) {
  if (spelling.size() > kPatternBytesMax)
    return fail(fmt::format("a regular expression may have at most {} bytes", kPatternBytesMax));
  RE2::Options options;
  options.set_log_errors(false);
  options.set_never_capture(true);
  options.set_max_mem(1 << 20);
  std::string room;
  Pattern pattern;
  pattern.compiled_ =
      std::make_shared<RE2>(std::string(documents::unspell(spelling, room)), options);
  if (!pattern.compiled_->ok())
    return fail("invalid regular expression: " + pattern.compiled_->error());
  // A class such as \p{L} has many instructions in UTF-8, of which few are active at a time. The
  // same expression for single bytes is therefore the better measure.
  constexpr int kSmallSize = 64;
  int size = pattern.compiled_->ProgramSize();
  if (size > kSmallSize) {
    options.set_encoding(RE2::Options::EncodingLatin1);
    const RE2 for_bytes(pattern.compiled_->pattern(), options);
    if (for_bytes.ok()) size = std::max(for_bytes.ProgramSize(), size / kSmallSize);
  }
  pattern.states_ = static_cast<std::size_t>(size);
  return pattern;
}

bool Pattern::is_found_in(Bytes spelling) const {
  std::string room;
  const Bytes text = documents::unspell(spelling, room);
  return compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::UNANCHORED, nullptr, 0);
}

bool Pattern::matches_all_of(Bytes spelling) const {
  std::string room;
  const Bytes text = documents::unspell(spelling, room);
  return compiled_->Match({text.data(), text.size()}, 0, text.size(), RE2::ANCHOR_BOTH, nullptr, 0);
}

std::size_t Pattern::size() const { return static_cast<std::size_t>(compiled_->ProgramSize()); }

}  // namespace banyan::json_path
