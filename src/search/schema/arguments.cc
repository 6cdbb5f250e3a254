#include "search/schema/arguments.h"

#include <fmt/core.h>

#include "base/number.h"

namespace banyan::search {

std::unexpected<Error> unsupported(Bytes what) {
  return fail(fmt::format("{} is not supported", what.substr(0, 128)));
}

bool Arguments::take(Bytes token) {
  if (rest_.empty() || !equals_ignoring_case(rest_.front(), token)) return false;
  rest_ = rest_.subspan(1);
  option_ = token;
  return true;
}

std::optional<Bytes> Arguments::take_any(std::initializer_list<Bytes> tokens) {
  for (const Bytes token : tokens)
    if (take(token)) return token;
  return std::nullopt;
}

std::unexpected<Error> Arguments::unknown() const {
  if (rest_.empty()) return fail(fmt::format("{} needs more arguments", option_));
  return fail_as_redis(fmt::format("Unknown argument `{}`", rest_.front().substr(0, 128)));
}

Result<Bytes> Arguments::text() {
  if (rest_.empty()) return unknown();
  const Bytes word = rest_.front();
  rest_ = rest_.subspan(1);
  return word;
}

Result<std::int64_t> Arguments::integer(std::int64_t least, std::int64_t most) {
  TRY(const Bytes word, text());
  const std::optional<std::int64_t> number = parse_int(word);
  if (number && *number >= least && *number <= most) return *number;
  return fail(fmt::format("{} needs an integer from {} to {}", option_, least, most));
}

Result<double> Arguments::real(double least, double most) {
  TRY(const Bytes word, text());
  const std::optional<double> number = parse_double(word);
  if (number && *number >= least && *number <= most) return *number;
  return fail(fmt::format("{} needs a number from {} to {}", option_, least, most));
}

Result<std::span<const Bytes>> Arguments::list() {
  TRY(const Bytes word, text());
  const std::optional<std::uint64_t> count = parse_unsigned(word);
  if (!count || *count > rest_.size())
    return fail(fmt::format("{} needs a count, followed by so many arguments", option_));
  const std::span<const Bytes> words = rest_.first(*count);
  rest_ = rest_.subspan(*count);
  return words;
}

}  // namespace banyan::search
