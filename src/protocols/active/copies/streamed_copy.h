// StreamedCopy: reads the copy of large slots, which arrives in parts (copy.h).
//
// How it works The stream begins with the state of the slots, as a text (packing.h). An RDB file
//              with the keys of the slots and all functions follows it. Large values are built
//              here, so that taking the copy only has to put them into the keyspace.
// Threads      One thread at a time, which need not be the site's thread.
// Failure      add() and finish() return an error if the stream is incomplete or damaged.
#pragma once

#include "data/persist/rdb_loader.h"
#include "data/values/encoding_limits.h"
#include "protocols/active/copies/copy.h"

namespace banyan::active {

class StreamedCopy final : private persist::RdbSink {
 public:
  explicit StreamedCopy(const values::EncodingLimits& limits) : limits_(limits) {}

  Result<> add(Bytes part);
  Result<> finish() { return loader_.finish(); }
  Copy& copy() { return copy_; }  // the copy holds views of this object

 private:
  Result<> on_aux(Bytes, Bytes) override { return {}; }
  Result<> on_select(std::uint64_t database) override;
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const persist::RdbKey& key) override;
  Result<> on_function(Bytes code) override;
  Result<> on_indexes(std::uint64_t db, std::span<const Bytes> command) override;
  Result<> on_end() override { return {}; }

  const values::EncodingLimits limits_;
  persist::RdbLoader loader_{*this, {.verify_checksum = false}};
  unsigned database_ = 0;
  std::string head_;  // the parts up to the end of the state
  std::deque<std::string> texts_;
  Copy copy_;
};

}  // namespace banyan::active
