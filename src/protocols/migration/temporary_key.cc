#include "protocols/migration/temporary_key.h"

#include <fmt/core.h>

#include <algorithm>

#include "resp/request_writer.h"
#include "topology/slot_map.h"

namespace banyan::migration {

// A tag also works through a proxy, whose slots are unknown. Not every key can be one. With the key
// at both ends, the name matches the patterns of users and homes that the key matches.
std::string temporary_name(Bytes key, Bytes purpose, std::uint32_t slots) {
  const std::uint32_t slot = topology::slot_of(key, slots);
  std::string name = fmt::format("{0}:{1}:{{{0}}}:{0}", key, purpose);
  for (std::uint64_t number = 0; topology::slot_of(name, slots) != slot; ++number)
    name = fmt::format("{0}:{1}:{2}:{0}", key, purpose, number);
  return name;
}

bool is_large(const store::Entry& entry) {
  constexpr std::size_t kBytesMin = 4UL << 20, kSamples = 16;
  return entry.memory_bytes(kSamples) >= kBytesMin &&
         !persist::is_one_command(entry, kDivisionForAnyServer);
}

// The result of the first command is 1 if the earlier pieces are there.
std::size_t TemporaryKey::append_piece(std::string& commands, const store::Entry& entry) {
  constexpr std::size_t kPieceWork = 512UL * 1024;
  constexpr Bytes kLifeSeconds = "3600";
  const std::uint64_t before = progress_.commands;
  needs_earlier_pieces_ = has_begun();
  resp::append_command(commands, {needs_earlier_pieces_ ? "EXISTS" : "UNLINK", name_});
  progress_.work = kPieceWork;
  is_written_ =
      persist::append_as_commands(commands, entry, name_, {kDivisionForAnyServer}, progress_);
  resp::append_command(commands, {"EXPIRE", name_, kLifeSeconds});
  return 2 + progress_.commands - before;
}

Result<> TemporaryKey::take_results(std::span<const resp::Value> results) {
  const auto error = std::ranges::find_if(results, &resp::Value::is_error);
  const bool is_intact = !results.empty() && (!needs_earlier_pieces_ || results[0].integer == 1);
  if (error == results.end() && is_intact) return {};
  begin_again();
  return fail(error != results.end() ? error->text : "its first parts were evicted or deleted");
}

void TemporaryKey::begin_again() {
  progress_ = {};
  is_written_ = false;
}

}  // namespace banyan::migration
