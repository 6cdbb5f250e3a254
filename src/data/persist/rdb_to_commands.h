// RdbToCommands: turns an RDB stream, as it comes, into commands that make the same data.
//
// Threads   None.
// Failure   What the loader says of the stream.
#pragma once

#include <string>

#include "data/persist/rdb_loader.h"
#include "data/values/encoding_limits.h"

namespace banyan::persist {

class RdbToCommands final : private RdbSink {
 public:
  RdbToCommands() : loader_(*this, {.verify_checksum = false}) {}

  // Appends what `chunk` completes. Behind the last command comes the position in the history that
  // the snapshot is of, if it names one (aof_record.h).
  Result<> convert(Bytes chunk, std::string& out);

 private:
  Result<> on_aux(Bytes key, Bytes value) override;
  Result<> on_select(std::uint64_t db) override;
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_key(const RdbKey& key) override;
  Result<> on_function(Bytes code) override;
  Result<> on_indexes(std::uint64_t db, std::span<const Bytes> command) override;
  Result<> on_end() override;

  RdbLoader loader_;
  values::EncodingLimits limits_;
  std::string* out_ = nullptr;
  std::string history_;
  std::int64_t offset_ = -1;
};

}  // namespace banyan::persist
