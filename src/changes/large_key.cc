#include "changes/large_key.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "resp/request_parser.h"
#include "topology/slot_map.h"

namespace banyan::changes {

// A tag also works through a proxy, whose slots are unknown. Not every key can be one.
std::string temporary_name(Bytes key, Bytes purpose, std::uint32_t slots) {
  const std::uint32_t slot = topology::slot_of(key, slots);
  std::string name = fmt::format("{0}:{1}:{{{0}}}", key, purpose);
  for (std::uint64_t number = 0; topology::slot_of(name, slots) != slot; ++number)
    name = fmt::format("{}:{}:{}", key, purpose, number);
  return name;
}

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
  if (commands.size() <= kDivisionForAnyServer.bytes_min) return "";
  const auto [bytes, command, key] = find_longest_argument(commands);
  if (bytes <= kDivisionForAnyServer.bytes_min) return "";
  return fmt::format(
      "; {} {} has an argument of {} bytes, which may exceed the target's proto-max-bulk-len or "
      "client-query-buffer-limit",
      command, resp::quoted(key.substr(0, 128)), bytes);
}

bool LargeKey::is_large(const store::Entry& entry) {
  constexpr std::size_t kBytesMin = 4UL << 20, kSamples = 16;
  return entry.memory_bytes(kSamples) >= kBytesMin &&
         !persist::is_one_command(entry, kDivisionForAnyServer);
}

LargeKey::LargeKey(std::int64_t database, persist::OwnedEntry entry, Bytes purpose)
    : database_(database), entry_(std::move(entry)) {
  constexpr std::uint32_t kSlotsOfCodis = 1024;
  temporary_ = temporary_name(key(), purpose, kSlotsOfCodis);
}

// The result of the first command is 1 if the earlier pieces are there.
void LargeKey::add_piece(Questions& transaction) {
  constexpr std::size_t kPieceWork = 512UL * 1024;
  constexpr Bytes kLifeSeconds = "3600";
  const std::uint64_t before = progress_.commands;
  transaction.add({before == 0 ? "UNLINK" : "EXISTS", temporary_});
  progress_.work = kPieceWork;
  do {
    is_written_ = persist::append_as_commands(transaction.bytes, *entry_, temporary_,
                                              {kDivisionForAnyServer}, progress_);
    progress_.work = kPieceWork;
  } while (!is_written_ && progress_.commands == before);
  transaction.count += static_cast<std::uint32_t>(progress_.commands - before);
  transaction.add({"EXPIRE", temporary_, kLifeSeconds});
  needs_earlier_pieces_ = before != 0;
}

Result<> LargeKey::take_results(std::span<const resp::Value> results) {
  const auto error = std::ranges::find_if(results, &resp::Value::is_error);
  const bool is_intact = !results.empty() && (!needs_earlier_pieces_ || results[0].integer == 1);
  is_built_ = is_written_;
  if (error == results.end() && is_intact) return {};
  begin_again();
  return fail(error != results.end() ? error->text : "its first parts were evicted or deleted");
}

void LargeKey::begin_again() {
  progress_ = {};
  is_written_ = is_built_ = false;
}

}  // namespace banyan::changes
