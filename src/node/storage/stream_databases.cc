#include "node/storage/stream_databases.h"

#include <fmt/core.h>

#include "base/number.h"

namespace banyan::node {

Error lacks_database(std::uint64_t number, std::size_t count) {
  return Error(Errc::corrupt, fmt::format("the data use database {}, but this server has only {} "
                                          "databases; raise the setting 'databases'",
                                          number, count));
}

Result<> check_databases(std::span<const Bytes> words, std::size_t count) {
  const auto check = [&](std::size_t word) -> Result<> {
    const auto number = word < words.size() ? parse_int(words[word]) : std::nullopt;
    if (!number || *number < 0 || has_database(*number, count)) return {};  // or it fails by itself
    return std::unexpected(lacks_database(static_cast<std::uint64_t>(*number), count));
  };
  const auto is = [&](std::size_t word, Bytes name) {
    return word < words.size() && equals_ignoring_case(words[word], name);
  };
  if (is(0, "SELECT")) return check(1);
  if (is(0, "MOVE")) return check(2);
  if (is(0, "SWAPDB")) {
    TRY_DO(check(1));
    return check(2);
  }
  for (std::size_t word = 3; is(0, "COPY") && word < words.size(); ++word)
    if (is(word, "DB")) return check(word + 1);
  return {};
}

}  // namespace banyan::node
