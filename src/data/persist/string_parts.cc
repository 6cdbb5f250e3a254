#include "data/persist/string_parts.h"

#include <algorithm>

#include "base/check.h"
#include "base/lzf.h"

namespace banyan::persist {
namespace {

// See base/lzf.h for the format.
constexpr std::size_t kLzfWindowBytes = 8192, kLzfLiteralsMax = 32;

struct LzfRun {
  std::size_t packed_bytes = 0, text_bytes = 0;
};

// Measures the whole instructions at the beginning of `packed`, until they make `text_max` bytes.
LzfRun first_run(Bytes packed, std::size_t text_max) {
  LzfRun run;
  while (run.packed_bytes < packed.size() && run.text_bytes < text_max) {
    const auto control = static_cast<std::uint8_t>(packed[run.packed_bytes]);
    const std::size_t match = control >> 5;
    const std::size_t size = match == 0 ? control + 2U : match == 7 ? 3 : 2;
    if (size > packed.size() - run.packed_bytes) break;
    run.text_bytes += match == 0 ? control + 1U : match + 2;
    if (match == 7) run.text_bytes += static_cast<std::uint8_t>(packed[run.packed_bytes + 1]);
    run.packed_bytes += size;
  }
  return run;
}

}  // namespace

Result<std::uint64_t> StringParts::begin(RdbReader& reader) {
  TRY(const RdbReader::StringHead head, reader.string_head());
  form_ = head.form;
  const bool is_integer = form_ == RdbReader::StringHead::Form::integer;
  text_ = is_integer ? std::to_string(head.value) : "";
  stored_left_ = head.stored_bytes;
  text_left_ = is_integer ? text_.size() : head.text_bytes;
  return text_left_;
}

Result<Bytes> StringParts::next(RdbReader& reader) {
  CHECK(!at_end());
  if (form_ == RdbReader::StringHead::Form::lzf) return unpack_some(reader);
  Bytes part = text_;
  if (form_ == RdbReader::StringHead::Form::plain) {
    TRY(part, reader.raw(std::min<std::uint64_t>(text_left_, kPartBytes)));
  }
  text_left_ -= part.size();
  return part;
}

// The text to which matches may refer is put in front of the run, as literals.
Result<Bytes> StringParts::unpack_some(RdbReader& reader) {
  const std::size_t begin = reader.position();
  TRY(const Bytes stored, reader.raw(std::min<std::uint64_t>(stored_left_, 2 * kPartBytes)));
  const LzfRun run = first_run(stored, kPartBytes);
  reader.seek(begin + run.packed_bytes);
  const std::size_t window = std::min(text_.size(), kLzfWindowBytes);
  packed_.clear();
  for (std::size_t at = text_.size() - window; at < text_.size(); at += kLzfLiteralsMax) {
    const Bytes literals = Bytes(text_).substr(at, kLzfLiteralsMax);
    packed_.append(1, static_cast<char>(literals.size() - 1)).append(literals);
  }
  packed_ += stored.substr(0, run.packed_bytes);
  text_.resize(window + run.text_bytes);
  stored_left_ -= run.packed_bytes;
  if (run.text_bytes == 0 || run.text_bytes > text_left_ ||
      (stored_left_ == 0) != (run.text_bytes == text_left_) || !unpack_lzf(packed_, text_))
    return reader.corrupt("a string cannot be decompressed with LZF");
  text_left_ -= run.text_bytes;
  return Bytes(text_).substr(window);
}

}  // namespace banyan::persist
