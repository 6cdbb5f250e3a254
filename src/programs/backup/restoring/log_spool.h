// LogSpool: the part of the log that a restore needs, in one temporary file for each shard. So the
// log is fetched once and checked before anything is restored, and the shards can be replayed one
// after the other.
//
// Invariants   The files have no names, and they are encrypted if the destination is.
// Threads      None. The calls block.
#pragma once

#include "programs/backup/restoring/plan.h"

namespace banyan::backup {

class LogSpool {
 public:
  LogSpool(const Repository& repository, const Plan& plan) : repository_(repository), plan_(plan) {}

  // Keeps the commands that lie between the base of each shard and its `late_offset`.
  Result<> fill(const std::string& directory);

  std::uint64_t size(std::size_t shard) const { return parts_[shard].bytes; }
  // Passes on the commands of a shard, in runs that were stored at about the same time.
  using OnRun = std::function<Result<>(UnixMs time, Bytes records)>;
  Result<> read(std::size_t shard, Progress& progress, const OnRun& on_run);

 private:
  struct Run {
    UnixMs time;
    std::size_t bytes;
  };
  struct Part {
    std::int64_t reached = 0;
    std::unique_ptr<File> file{};
    std::vector<Run> runs{};
    std::uint64_t bytes = 0;
  };

  Result<> add(std::size_t shard, const Stretch& stretch, const std::string& name);
  Result<> append(Part& part, UnixMs time, Bytes records);

  const Repository& repository_;
  const Plan& plan_;
  std::string directory_;
  std::vector<Part> parts_;
};

}  // namespace banyan::backup
