#include "data/persist/aof_manifest.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/crc.h"
#include "base/number.h"
#include "config/words.h"

namespace banyan::persist {
namespace {

constexpr std::size_t kLineBytesMax = 1024;                 // as Redis reads it
constexpr std::int64_t kNumberMax = std::int64_t{1} << 62;  // there is always a next one
// The last line, of what stands before it. Without an end, so that programs which read line by line
// pass over it; to Redis it is a comment.
constexpr Bytes kChecksumMark = "#CHECKSUM:";

std::string checksum_line(Bytes text) {
  return fmt::format("{}{:016x}", kChecksumMark, crc64(0, text));
}

// A line's file, and its type: b, h or i.
struct Line {
  AofFile file;
  char type = 0;
};

Result<Line> parse_line(Bytes text) {
  const auto words = config::split_words(text);
  if (!words || words->size() < 6 || words->size() % 2 != 0)
    return fail(Errc::corrupt, "The manifest of the append-only file has a malformed line");
  Line line;
  for (std::size_t i = 0; i < words->size(); i += 2) {
    const std::string& value = (*words)[i + 1];
    if (equals_ignoring_case((*words)[i], "file")) {
      if (value.find('/') != std::string::npos)
        return fail(
            Errc::corrupt,
            "The manifest of the append-only file has a path where a file name is expected");
      line.file.name = value;
    } else if (equals_ignoring_case((*words)[i], "seq")) {
      line.file.number = parse_int(value).value_or(0);
    } else if (equals_ignoring_case((*words)[i], "type")) {
      if (value != "b" && value != "h" && value != "i")
        return fail(Errc::corrupt,
                    "The manifest of the append-only file has a type other than b, h or i");
      line.type = value[0];
    }  // newer versions add words of their own
  }
  if (line.file.name.empty() || line.file.number <= 0 || line.file.number > kNumberMax ||
      line.type == 0)
    return fail(Errc::corrupt, "The manifest of the append-only file has a malformed line");
  return line;
}

Result<> add(AofManifest& manifest, Line line) {
  if (line.type == 'b') {
    if (manifest.base)
      return fail(Errc::corrupt,
                  "The manifest of the append-only file lists more than one base file");
    manifest.base = std::move(line.file);
  } else if (line.type == 'h') {
    manifest.history.push_back(std::move(line.file));
  } else {
    if (!manifest.increments.empty() && line.file.number <= manifest.increments.back().number)
      return fail(
          Errc::corrupt,
          "The manifest of the append-only file does not list its increments in ascending order");
    manifest.increments.push_back(std::move(line.file));
  }
  return {};
}

}  // namespace

Result<AofManifest> AofManifest::parse(Bytes text) {
  if (text.empty()) return fail(Errc::corrupt, "The manifest of the append-only file is empty");
  const std::size_t last = text.rfind('\n') + 1;  // 0 when there is none
  if (text.substr(last).starts_with(kChecksumMark)) {
    if (text.substr(last) != checksum_line(text.substr(0, last)))
      return fail(Errc::corrupt,
                  "The manifest of the append-only file has a wrong checksum. If you have edited "
                  "the manifest, remove its last line");
    text = text.substr(0, last);
  }
  AofManifest manifest;
  for (int number = 1; !text.empty(); ++number) {
    const std::size_t end = text.find('\n');
    if (end == Bytes::npos || end >= kLineBytesMax)
      return fail(Errc::corrupt, fmt::format("The manifest of the append-only file has a line that "
                                             "is too long or incomplete (line {})",
                                             number));
    const Bytes line = text.substr(0, end);
    text.remove_prefix(end + 1);
    if (line.starts_with('#')) continue;
    Result<Line> parsed = parse_line(trim(line));
    const Result<> added =
        parsed ? add(manifest, *std::move(parsed)) : Result<>(std::unexpected(parsed.error()));
    if (!added)
      return fail(Errc::corrupt,
                  fmt::format("{} (line {}: '{}')", added.error().text(), number, line));
  }
  return manifest;
}

std::string AofManifest::to_text() const {
  std::string text;
  const auto add_line = [&text](const AofFile& file, char type) {
    text += fmt::format("file {} seq {} type {}\n", config::quote_if_needed(file.name), file.number,
                        type);
  };
  if (base) add_line(*base, 'b');
  for (const AofFile& file : history) add_line(file, 'h');
  for (const AofFile& file : increments) add_line(file, 'i');
  return text + checksum_line(text);
}

// The files of the history are still there, and will be removed by their names.
std::int64_t AofManifest::first_free_number() const {
  std::int64_t last = 0;
  for (const AofFile& file : history) last = std::max(last, file.number);
  return last + 1;
}

AofFile AofManifest::next_base(Bytes stem, bool is_rdb) const {
  const std::int64_t number = base ? base->number + 1 : first_free_number();
  return {fmt::format("{}.{}.base.{}", stem, number, is_rdb ? "rdb" : "aof"), number};
}

AofFile AofManifest::next_increment(Bytes stem) const {
  const std::int64_t number =
      increments.empty() ? first_free_number() : increments.back().number + 1;
  return {fmt::format("{}.{}.incr.aof", stem, number), number};
}

// The files replaced now are listed before those replaced earlier, as in Redis.
AofManifest AofManifest::after_rewrite(const AofFile& new_base, const AofFile* increment) const {
  AofManifest next{.base = new_base, .history = increments, .increments = {}};
  if (increment != nullptr) next.increments.push_back(*increment);
  if (base) next.history.push_back(*base);
  next.history.insert(next.history.end(), history.begin(), history.end());
  return next;
}

}  // namespace banyan::persist
