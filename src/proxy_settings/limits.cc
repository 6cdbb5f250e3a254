#include "proxy_settings/limits.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/number.h"

namespace banyan::proxy {
namespace {

constexpr std::int64_t kAmountMax = 1'000'000'000'000;
constexpr std::array<Bytes, 3> kSubjects = {"user", "address", "key"};

}  // namespace

Result<Limit> parse_limit(const std::string& text) {
  Limit limit{.text = text};
  const std::size_t equals = text.rfind('=');
  const Bytes subject = Bytes(text).substr(0, equals);
  const std::size_t colon = std::min(subject.find(':'), subject.size());
  const auto kind = std::ranges::find(kSubjects, subject.substr(0, colon));
  if (equals == std::string::npos || kind == kSubjects.end() || colon + 1 == subject.size())
    return fail(fmt::format(
        "'{}': expected user, user:NAME, address, address:IP or key:PREFIX, followed by =AMOUNT/s",
        text));
  limit.subject = static_cast<Limit::Subject>(kind - kSubjects.begin());
  limit.name = subject.substr(std::min(colon + 1, subject.size()));
  if (limit.subject == Limit::Subject::key && limit.name.empty())
    return fail(fmt::format("'{}': a limit for keys needs a prefix, as in key:PREFIX", text));

  Bytes amount = Bytes(text).substr(equals + 1);
  if (!amount.ends_with("/s"))
    return fail(fmt::format("'{}': the amount has to end with /s", text));
  amount.remove_suffix(2);
  limit.is_in_bytes = !parse_int(amount);
  const auto number = parse_memory(amount);
  if (!number || *number <= 0 || *number > kAmountMax)
    return fail(fmt::format("'{}': expected a number of requests (1000/s) or bytes (5mb/s)", text));
  limit.amount = *number;
  return limit;
}

}  // namespace banyan::proxy
