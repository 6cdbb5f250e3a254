#include "programs/check/aof_check.h"

#include "data/persist/restore_declaration.h"
#include "programs/check/aof_scan.h"
#include "programs/check/file_parts.h"

namespace banyan::check {
namespace {

// One file after the other, each continuing the history of the one before.
class AofCheck {
 public:
  AofCheck(const Console& console, const AofRepair& repair) : console_(console), repair_(repair) {}

  // `label` is what the file is called: "BASE AOF".
  Result<> check(Bytes label, const std::string& name, const std::string& path, bool is_last);
  // After check(): a server must load the writes up to the wanted time, and no later snapshot.
  Result<> declare_if_truncated(const std::string& place) const;

 private:
  Result<> cut_at_time(const std::string& name, const std::string& path, const AofScan& scan,
                       bool is_last);
  Result<> analyze(const std::string& name, const std::string& path, const AofScan& scan);
  Result<> cut_end(const std::string& name, const std::string& path, const AofScan& scan);

  const Console& console_;
  const AofRepair& repair_;
  std::optional<persist::AofPosition> position_;
  bool is_truncated_ = false;  // to a time
};

Result<> AofCheck::check(Bytes label, const std::string& name, const std::string& path,
                         bool is_last) {
  TRY(const AofScan scan, scan_aof(console_, path, position_, repair_.until));
  position_ = scan.position;
  if (scan.size == 0) {
    console_.say("{} {} is empty", label, name);
    return {};
  }
  if (!scan.is_snapshot_sane) return fail("RDB preamble of AOF file is not sane, aborting.");
  if (scan.has_snapshot) console_.say("RDB preamble is OK, proceeding with AOF tail...");
  if (scan.is_over) return cut_at_time(name, path, scan, is_last);
  const bool is_whole = scan.verdict.whole_bytes == scan.size;
  if (is_whole && repair_.until) {
    console_.say("Truncate nothing in AOF {} to timestamp {}", name, *repair_.until);
  } else {
    TRY_DO(analyze(name, path, scan));
  }
  if (is_whole) {
    console_.say("{} {} is valid", label, name);
    return {};
  }
  if (!repair_.fix)
    return fail(fmt::format("AOF {} is not valid. Use the --fix option to try fixing it.", name));
  if (!is_last)
    return fail(fmt::format("Failed to truncate AOF {} because it is not the last file", name));
  return cut_end(name, path, scan);
}

Result<> AofCheck::analyze(const std::string& name, const std::string& path, const AofScan& scan) {
  const persist::AofVerdict& verdict = scan.verdict;
  if (!verdict.reason.empty()) console_.say("{:#018x}: {}", verdict.bad_at, verdict.reason);
  TRY(const std::uint64_t line, line_at(console_.files, path, scan.begin, verdict.whole_bytes));
  console_.say("AOF analyzed: filename={}, size={}, ok_up_to={}, ok_up_to_line={}, diff={}", name,
               scan.size, verdict.whole_bytes, line, scan.size - verdict.whole_bytes);
  return {};
}

Result<> AofCheck::cut_end(const std::string& name, const std::string& path, const AofScan& scan) {
  const std::uint64_t whole = scan.verdict.whole_bytes;
  if (scan.verdict.end == persist::AofVerdict::End::damaged)
    console_.say("The commands after the damaged part may have been acknowledged to clients.");
  console_.say("This will shrink the AOF {} from {} bytes, with {} bytes, to {} bytes", name,
               scan.size, scan.size - whole, whole);
  if (!console_.may_continue()) return fail("Aborting...");
  TRY(const std::string kept, cut_off(console_.files, path, whole));
  console_.say("Successfully truncated AOF {}; the removed part is saved in {}", name, kept);
  return {};
}

Result<> AofCheck::cut_at_time(const std::string& name, const std::string& path,
                               const AofScan& scan, bool is_last) {
  const std::uint64_t whole = scan.verdict.whole_bytes;
  if (!scan.has_commands && !scan.has_snapshot)
    return fail(
        fmt::format("AOF {} has nothing before timestamp {}, aborting...", name, *repair_.until));
  if (!is_last)
    return fail(fmt::format(
        "Failed to truncate AOF {} to timestamp {} to offset {} because it is not the last file. "
        "Use --until and --to to copy the data as of that time to a new directory.",
        name, *repair_.until, whole));
  TRY(const std::string kept, cut_off(console_.files, path, whole));
  console_.say("Successfully truncated AOF {} to timestamp {}; the removed part is saved in {}",
               name, *repair_.until, kept);
  is_truncated_ = true;
  return {};
}

Result<> AofCheck::declare_if_truncated(const std::string& place) const {
  if (!is_truncated_) return {};
  std::string path = place;
  if (place == ".") {
    TRY(path, console_.files.working_directory());
  }
  TRY_DO(persist::declare_restore(console_.files, path, console_.now));
  console_.say("The file {} tells the next server that these data are restored.",
               persist::declaration_of(path));
  return {};
}

Result<> check_all(const Console& console, const std::string& folder,
                   const persist::AofManifest& manifest, const AofRepair& repair) {
  AofCheck check(console, repair);
  if (manifest.base) {
    const std::string path = folder + "/" + manifest.base->name;
    TRY(const bool has_snapshot, begins_with_snapshot(console.files, path));
    console.say("Start to check BASE AOF ({} format).", has_snapshot ? "RDB" : "RESP");
    TRY_DO(check.check("BASE AOF", manifest.base->name, path, manifest.increments.empty()));
  }
  if (!manifest.increments.empty()) console.say("Start to check INCR files.");
  for (const persist::AofFile& file : manifest.increments)
    TRY_DO(check.check("INCR AOF", file.name, folder + "/" + file.name,
                       &file == &manifest.increments.back()));
  TRY_DO(check.declare_if_truncated(folder));
  console.say("All AOF files and manifest are valid");
  return {};
}

// The first line that is no comment tells; behind it, the text of a value may look like anything.
bool begins_as_manifest(Bytes text) {
  while (text.starts_with('#')) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text.starts_with("file ");
}

}  // namespace

Result<std::optional<persist::AofManifest>> read_manifest(Files& files, const std::string& path) {
  std::string text;
  constexpr std::size_t kManifestBytesMax = 1 << 20;
  TRY_DO(read_pieces(files, path, 0, [&](Bytes piece) -> Result<bool> {
    text += piece;
    return text.size() < kManifestBytesMax;
  }));
  if (!path.ends_with(".manifest") && !begins_as_manifest(text))
    return std::optional<persist::AofManifest>();
  TRY_IN(persist::AofManifest manifest, persist::AofManifest::parse(text), path);
  return std::optional(std::move(manifest));
}

Result<> check_aof(const Console& console, const std::string& path, const AofRepair& repair) {
  TRY(const auto manifest, read_manifest(console.files, path));
  if (manifest) {
    console.say("Start checking Multi Part AOF");
    return check_all(console, directory_of(path), *manifest, repair);
  }
  console.say("Start checking Old-Style AOF");
  return AofCheck(console, repair).check("AOF", path, path, true);
}

}  // namespace banyan::check
