#include "changes/change.h"

#include <fmt/core.h>

#include <vector>

#include "base/number.h"
#include "base/quoted_words.h"

namespace banyan::changes {

std::string to_text(const StreamPosition& position) {
  return fmt::format("{} {} {}", position.at.replid, position.at.offset, position.database);
}

std::optional<StreamPosition> parse_position(Bytes text) {
  std::vector<Bytes> words;
  std::unique_ptr<char[]> unquoted;
  if (!split_quoted(text, words, unquoted) || words.size() != 3) return std::nullopt;
  const auto offset = replication::parse_offset(words[1]);
  const auto database = parse_unsigned(words[2]);
  if (!replication::is_replid(words[0]) || !offset || !database || *database > INT32_MAX)
    return std::nullopt;
  return StreamPosition{{std::string(words[0]), *offset}, static_cast<std::int64_t>(*database)};
}

}  // namespace banyan::changes
