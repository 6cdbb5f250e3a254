// AofFileReader: loads one file of the append-only directory, slice by slice: a snapshot, commands,
// or a snapshot with commands behind it.
//
// Threads   None. The calls block on the disk.
// Failure   A snapshot that is not whole, and errors of the sinks, come as errors. How the commands
//           end says verdict(). Errc::io with the name of the file in the text.
#pragma once

#include <memory>
#include <string>

#include "base/env.h"
#include "data/persist/aof_parser.h"
#include "data/persist/rdb_loader.h"

namespace banyan::persist {

class AofFileReader {
 public:
  // `files` is used here only. `position`: of the data so far.
  static Result<std::unique_ptr<AofFileReader>> open(Files& files, const std::string& path,
                                                     RdbSink& snapshot, RdbLoader::Limits limits,
                                                     AofSink& commands,
                                                     std::optional<AofPosition> position);

  // Loads up to `max_bytes` > 0 more. True at the end of the file.
  Result<bool> load_some(std::size_t max_bytes);

  std::uint64_t bytes_total() const { return bytes_total_; }
  std::uint64_t bytes_read() const { return bytes_read_; }
  bool begins_with_snapshot() const { return snapshot_.has_value(); }
  bool is_in_record() const { return parser_.is_in_record(); }
  // At the end.
  AofVerdict verdict() { return parser_.finish(); }
  const std::optional<AofPosition>& position() const { return parser_.position(); }
  std::uint64_t unsynced_from() const { return parser_.unsynced_from(); }

 private:
  AofFileReader(std::string path, std::unique_ptr<File> file, AofParser parser)
      : path_(std::move(path)), file_(std::move(file)), parser_(std::move(parser)) {}
  Result<> feed(Bytes bytes);

  std::string path_;
  std::unique_ptr<File> file_;
  std::uint64_t bytes_total_ = 0, bytes_read_ = 0;
  std::optional<RdbLoader> snapshot_;
  AofParser parser_;
  std::string chunk_;
};

}  // namespace banyan::persist
