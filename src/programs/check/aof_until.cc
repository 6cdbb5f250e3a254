#include "base/text_file.h"
#include "programs/check/aof_check.h"
#include "programs/check/aof_scan.h"
#include "programs/check/file_parts.h"

namespace banyan::check {
namespace {

// A file's part that is of the time asked for.
struct Part {
  persist::AofFile file;
  std::uint64_t bytes = 0;
};

// Nothing tells when a command without a time before or behind it was written.
Result<> check_times(const std::vector<AofScan>& scans, std::int64_t second) {
  bool has_commands = false, has_times = false;
  for (const AofScan& scan : scans) {
    if (scan.created && *scan.created > second)
      return fail(fmt::format(
          "The snapshot was taken at timestamp {}, so these files cannot restore an earlier time",
          *scan.created));
    has_commands = has_commands || scan.has_commands;
    has_times = has_times || scan.first_time;
  }
  if (!has_commands || has_times) return {};
  return fail(
      "The commands have no timestamps, which are written only with aof-timestamp-enabled yes");
}

Result<std::vector<Part>> find_parts(const Console& console, const std::string& folder,
                                     const std::vector<persist::AofFile>& files,
                                     std::int64_t second) {
  std::vector<Part> parts;
  std::vector<AofScan> scans;
  std::optional<persist::AofPosition> position;
  for (const persist::AofFile& file : files) {
    TRY(AofScan scan, scan_aof(console, folder + "/" + file.name, position, second));
    position = scan.position;
    if (!scan.is_snapshot_sane ||
        (!scan.is_over && scan.verdict.end == persist::AofVerdict::End::damaged))
      return fail(fmt::format("{} is damaged at or before timestamp {}; check and repair it first",
                              file.name, second));
    if (parts.empty() && scan.is_over && !scan.has_commands && !scan.has_snapshot)
      return fail(fmt::format("{} begins after that timestamp, so these files cannot restore it",
                              file.name));
    parts.push_back({file, scan.has_commands ? scan.verdict.whole_bytes : scan.begin});
    scans.push_back(std::move(scan));
    if (scans.back().is_over) break;
  }
  TRY_DO(check_times(scans, second));
  return parts;
}

}  // namespace

Result<> copy_aof_until(const Console& console, const std::string& path, std::int64_t second,
                        const std::string& to) {
  TRY(const auto manifest, read_manifest(console.files, path));
  if (!manifest) return fail(path + " is not a manifest");
  std::vector<persist::AofFile> files = manifest->increments;
  if (manifest->base) files.insert(files.begin(), *manifest->base);
  const std::string folder = directory_of(path);
  TRY(const std::vector<Part> parts, find_parts(console, folder, files, second));
  const std::string name = path.substr(path.rfind('/') + 1);
  if (console.files.exists(to + "/" + name))
    return fail(to + " already contains an append-only file");
  TRY_DO(console.files.make_directories(to));
  persist::AofManifest copy;
  for (const Part& part : parts) {
    TRY_DO(copy_part(console.files, folder + "/" + part.file.name, 0, part.bytes,
                     to + "/" + part.file.name));
    if (manifest->base && part.file == *manifest->base) {
      copy.base = part.file;
    } else {
      copy.increments.push_back(part.file);
    }
  }
  TRY_DO(write_whole_file(console.files, to + "/" + name, copy.to_text()));
  console.say("The data as of the end of second {} were written to {}", second, to);
  return {};
}

}  // namespace banyan::check
