#include "programs/backup/restoring/log_spool.h"

#include <fmt/core.h>

namespace banyan::backup {

Result<> LogSpool::fill(const std::string& directory) {
  directory_ = directory;
  const std::vector<Base>& bases = plan_.backup->bases;
  for (const Base& base : bases) parts_.push_back({.reached = base.offset});
  std::uint64_t bytes = 0;
  for (const SegmentEntry& entry : plan_.segments) bytes += entry.object.size;
  Progress progress(repository_.console, "reading the log", bytes);
  const auto take = [&](const SegmentEntry& entry, const Result<Segment>& segment) -> Result<> {
    if (!segment) return std::unexpected(segment.error());
    for (const Stretch& stretch : segment->stretches)
      for (std::size_t shard = 0; shard < bases.size(); ++shard)
        if (bases[shard].timeline == stretch.timeline)
          TRY_DO(add(shard, stretch, entry.object.name));
    return progress.add(entry.object.size);
  };
  TRY_DO(read_segments(repository_.destination, repository_.keys, plan_.segments, take));
  for (std::size_t shard = 0; shard < bases.size(); ++shard)
    if (parts_[shard].reached < plan_.point.shards[shard].late_offset)
      return damaged(plan_.segments.back().object.name,
                     "it has a restore point beyond the end of the log");
  return {};
}

Result<> LogSpool::add(std::size_t shard, const Stretch& stretch, const std::string& name) {
  Part& part = parts_[shard];
  const std::int64_t after = part.reached, until = plan_.point.shards[shard].late_offset;
  if (stretch.to.at.offset <= after || after >= until) return {};
  if (stretch.from > after) return damaged(name, "it does not continue the segment before it");
  part.reached = stretch.to.at.offset;
  if (stretch.from == after && part.reached <= until)
    return append(part, stretch.time, stretch.records);
  std::string wanted;
  const Result<> read =
      read_records(stretch.records, [&](std::int64_t offset, const changes::Command& command) {
        if (offset > after && offset <= until) append_records(wanted, {{&command, 1}, offset});
        return Result<>();
      });
  if (!read) return damaged(name, read.error().text());
  return append(part, stretch.time, wanted);
}

Result<> LogSpool::append(Part& part, UnixMs time, Bytes records) {
  if (records.empty()) return {};
  if (part.file == nullptr) {
    Files& files = repository_.env.files();
    const std::string path =
        fmt::format("{}/temp-log-{}", directory_, random_hex(repository_.env, 16));
    TRY_DO(files.create(path));
    TRY(part.file, files.open_update(path));
    TRY_DO(files.remove(path));
  }
  const std::string packed = pack(repository_.keys, records);
  part.runs.push_back({time, packed.size()});
  part.bytes += packed.size();
  return part.file->write_all(packed);
}

Result<> LogSpool::read(std::size_t shard, Progress& progress, const OnRun& on_run) {
  const Part part = std::move(parts_[shard]);
  if (part.file == nullptr) return {};
  const std::string name =
      fmt::format("{}/temp-log{}", directory_, packed_suffix(repository_.keys));
  TRY_DO(part.file->seek(0));
  for (const Run& run : part.runs) {
    std::string packed(run.bytes, '\0');
    for (std::size_t done = 0; done < packed.size();) {
      TRY(const std::size_t count, part.file->read(packed.data() + done, packed.size() - done));
      if (count == 0) return damaged(name, "it is truncated");
      done += count;
    }
    TRY(const std::string records, unpack(name, repository_.keys, packed));
    TRY_DO(on_run(run.time, records));
    TRY_DO(progress.add(run.bytes));
  }
  return {};
}

}  // namespace banyan::backup
