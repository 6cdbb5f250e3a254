#include "programs/check/arguments.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "base/number.h"

namespace banyan::check {
namespace {

constexpr Bytes kRdbUsage = "[--fix|--json] <rdb-file-name>";
constexpr Bytes kAofUsage =
    "[--fix|--truncate-to-timestamp $timestamp|--until $timestamp --to <directory>] "
    "<file.manifest|file.aof>";

Result<std::int64_t> parse_second(const std::string& text) {
  const auto second = parse_int(text);
  if (!second || *second <= 0) return fail("Invalid timestamp, aborting...");
  return *second;
}

// The options and the file; false when they are not as they should be.
Result<bool> parse_rest(std::span<const std::string> words, Arguments& into) {
  const bool is_aof = into.what == Arguments::What::aof;
  while (words.size() > 1) {
    const std::string& option = words[0];
    const bool has_value = words.size() > 2;
    std::size_t taken = 2;
    if (option == "--fix") {
      into.fix = true;
      taken = 1;
    } else if (option == "--json" && !is_aof) {
      into.json = true;
      taken = 1;
    } else if (option == "--truncate-to-timestamp" && is_aof && has_value) {
      TRY(into.truncate_to, parse_second(words[1]));
    } else if (option == "--until" && is_aof && has_value) {
      TRY(into.until, parse_second(words[1]));
    } else if (option == "--to" && is_aof && has_value) {
      into.to = words[1];
    } else {
      return false;
    }
    words = words.subspan(taken);
  }
  if (words.empty()) return false;
  into.file = words[0];
  const int modes = into.fix + into.json + into.truncate_to.has_value() + into.until.has_value();
  return modes <= 1 && into.until.has_value() == !into.to.empty();
}

}  // namespace

Result<Arguments> parse_arguments(std::span<const std::string> arguments) {
  using What = Arguments::What;
  const std::string& program = arguments[0];
  std::span<const std::string> rest = arguments.subspan(1);
  Arguments parsed;
  parsed.program = program.substr(program.rfind('/') + 1);
  if (program.ends_with("check-aof")) {
    parsed.what = What::aof;
  } else if (!program.ends_with("check-rdb")) {
    const Bytes what = rest.empty() ? Bytes() : Bytes(rest[0]);
    if (what != "rdb" && what != "aof" && what != "-v" && what != "--version")
      return fail(
          fmt::format("Usage: {0} rdb {1}\n       {0} aof {2}", program, kRdbUsage, kAofUsage));
    if (what == "aof") parsed.what = What::aof;
    if (what == "aof" || what == "rdb") rest = rest.subspan(1);
  }
  if (rest.size() == 1 && (rest[0] == "-v" || rest[0] == "--version")) {
    parsed.what = What::version;
    return parsed;
  }
  const What what = parsed.what;
  TRY(const bool is_right, parse_rest(rest, parsed));
  if (is_right) return parsed;
  return fail(fmt::format("Usage: {} {}", program, what == What::aof ? kAofUsage : kRdbUsage));
}

}  // namespace banyan::check
