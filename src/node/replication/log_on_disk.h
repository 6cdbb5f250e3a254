// LogOnDisk: a temporary file with the part of the log that a replica has not received yet. A
// replica that loads a snapshot for minutes would otherwise make this node use more and more
// memory, or would have to start over.
//
// How it works The bytes that a reader has not read yet are copied and appended to the file in the
//              background, and the reader advances past them. The replica receives the file first,
//              and then the log.
// Threads      The main worker's; one background task at a time writes.
// Failure      has_failed() means that the file could not be written or read. The replica must then
//              start over.
#pragma once

#include <memory>
#include <string>

#include "base/env.h"
#include "data/log/reader.h"
#include "data/store/transfer_memory.h"

namespace banyan::node {

class LogOnDisk {
 public:
  static constexpr std::size_t kWriteMax = 4UL * 1024 * 1024 - 1;  // per write; a string of 4 MiB

  LogOnDisk(Loop& loop, Files& files, const std::string& path,
            std::shared_ptr<store::TransferMemory> memory);
  ~LogOnDisk() { *is_gone_ = true; }
  LogOnDisk(const LogOnDisk&) = delete;
  LogOnDisk& operator=(const LogOnDisk&) = delete;

  // Moves up to kWriteMax bytes from the reader to the file, if it has more than `left` and no
  // write is under way. `done` runs when that write has succeeded or failed, unless this object has
  // been destroyed.
  void take(log::Reader& reader, std::int64_t left, Task done);
  bool has_failed() const { return has_failed_; }
  bool is_empty() const { return !is_writing_ && read_ == written_; }
  // The next bytes that are in the file: empty if there are none yet, or after a failure.
  std::string read(std::size_t max);

 private:
  Loop& loop_;
  std::shared_ptr<store::TransferMemory> memory_;
  std::shared_ptr<File> target_;  // shared with the background task
  std::unique_ptr<File> source_;
  std::uint64_t written_ = 0, read_ = 0;
  bool is_writing_ = false, has_failed_ = false;
  std::shared_ptr<bool> is_gone_ = std::make_shared<bool>(false);
};

}  // namespace banyan::node
