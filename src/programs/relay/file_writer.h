// FileWriter: writes lines to a regular file, which may be rotated at any time.
//
// How it works  Each call compares the open file with the one that the path names, and with the
//               size that it had. A file that was renamed or deleted is replaced by a new one. A
//               file that was truncated gets the recent lines again (recent_lines.h).
// Invariants    The file holds only complete lines. A line that a crash or a full disk has cut
//               short is removed. sync() also covers lines in files that have since been renamed.
// Threads       See LineWriter.
// Failure       Errc::io. The next write() resumes after the last complete line.
#pragma once

#include <sys/stat.h>

#include "base/files.h"
#include "changes/lines.h"
#include "os/descriptor.h"
#include "programs/relay/recent_lines.h"

namespace banyan::relay {

class FileWriter final : public changes::LineWriter {
 public:
  FileWriter(Files& files, std::string path) : files_(files), path_(std::move(path)) {}

  Result<> open() override;
  Result<> write(const changes::Lines& lines) override;
  Result<> sync() override;
  bool may_recover() const override { return true; }
  std::string name() const override { return path_; }

 private:
  Result<> catch_up();
  Result<> follow_rotation();
  Result<> append_missing();
  Result<> drop_half_line(std::uint64_t end);
  Result<> sync_file();
  Result<struct stat> status() const;
  bool is_at_path(const struct stat& file) const;

  Files& files_;
  const std::string path_;
  os::Descriptor file_;
  std::uint64_t size_ = 0;       // the size at which this writer left the file
  bool is_name_synced_ = false;  // the file's entry in its directory is on disk
  RecentLines recent_;
  std::size_t missing_ = 0;  // the bytes at the end of `recent_` that are not in the file
  // The last write() failed, so `recent_` already holds the lines that the next call will pass.
  bool has_failed_ = false;
};

}  // namespace banyan::relay
