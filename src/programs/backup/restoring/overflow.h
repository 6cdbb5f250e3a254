// Overflow: moves the values of a Replay to temporary files once the process has filled its memory.
//
// How it works  The values that fit stay in memory. After that, each key that is written is noted,
//               and the noted values move out together when they have reached a bound. A key that
//               changes often therefore moves only now and then. Handlers read such values as they
//               do in a server (commands/cold_values.h).
// Invariants    The files have no names, and are encrypted with a key that only this process has.
// Threads       None. The calls block.
#pragma once

#include <set>

#include "data/store/cold_segment.h"
#include "data/store/keyspace.h"

namespace banyan::backup {

struct OverflowSettings {
  Files* files = nullptr;  // null: everything stays in memory
  std::string directory = {};
  std::uint64_t memory_bytes = 0;  // of the whole process
};

class Overflow {
 public:
  Overflow(store::Keyspace& keyspace, OverflowSettings settings)
      : keyspace_(keyspace), settings_(std::move(settings)) {}

  // Call these for each key that may have been written, and then for the input that has done so.
  void note_key(unsigned database, const store::Key& key);
  Result<> note_input(std::size_t bytes);

 private:
  Result<> spill_noted();
  Result<> write_buffers();

  store::Keyspace& keyspace_;
  const OverflowSettings settings_;
  bool is_full_ = false;
  std::uint64_t bytes_ = 0;  // since the last look at the memory, or since the last spill
  std::set<std::pair<unsigned, std::string>> noted_;
  const std::shared_ptr<store::ColdTotals> totals_ = std::make_shared<store::ColdTotals>();
  std::optional<store::ColdPin> segment_;
  std::uint32_t segments_made_ = 0;
};

}  // namespace banyan::backup
