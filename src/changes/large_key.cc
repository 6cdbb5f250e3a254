#include "changes/large_key.h"

#include <fmt/core.h>

#include "base/check.h"
#include "resp/request_parser.h"

namespace banyan::changes {

LongestArgument find_longest_argument(Bytes commands) {
  constexpr resp::Limits kAnySize{.bulk_max = SIZE_MAX / 2, .arguments_max = INT32_MAX};
  resp::RequestParser parser;
  LongestArgument longest;
  for (std::vector<Bytes> words; !commands.empty(); words.clear()) {
    const auto parsed = parser.parse(commands, kAnySize, words);
    CHECK(parsed == resp::RequestParser::Outcome::command);
    commands.remove_prefix(parser.consumed());
    for (const Bytes word : words)
      if (word.size() > longest.bytes && words.size() > 1)
        longest = {word.size(), words[0], words[1]};
  }
  return longest;
}

std::string describe_long_argument(Bytes commands) {
  if (commands.size() <= migration::kDivisionForAnyServer.bytes_min) return "";
  const auto [bytes, command, key] = find_longest_argument(commands);
  if (bytes <= migration::kDivisionForAnyServer.bytes_min) return "";
  return fmt::format(
      "; {} {} has an argument of {} bytes, which may exceed the target's proto-max-bulk-len or "
      "client-query-buffer-limit",
      command, resp::quoted(key.substr(0, 128)), bytes);
}

}  // namespace banyan::changes
