#include "programs/check/aof_scan.h"

#include "programs/check/file_parts.h"
#include "programs/check/rdb_check.h"

namespace banyan::check {
namespace {

class Listener final : public persist::AofSink {
 public:
  Listener(AofScan& scan, std::optional<std::int64_t> until) : scan_(scan), until_(until) {}

  Result<> on_command(std::span<const Bytes>) override {
    scan_.has_commands = true;
    return {};
  }
  void on_record(Bytes, const persist::AofPosition&) override { scan_.has_commands = true; }
  Result<> on_time(std::int64_t unix_seconds) override {
    if (!scan_.first_time) scan_.first_time = unix_seconds;
    if (!until_ || unix_seconds <= *until_) return {};
    scan_.is_over = true;
    return fail(Errc::closed);  // the parser stops in front of this line
  }

 private:
  AofScan& scan_;
  std::optional<std::int64_t> until_;
};

}  // namespace

Result<bool> begins_with_snapshot(Files& files, const std::string& path) {
  std::string magic(persist::kRdbHeaderBytes, '\0');
  TRY(const std::unique_ptr<File> file, files.open_read(path));
  TRY(const std::size_t count, file->read(magic.data(), magic.size()));
  return persist::begins_as_rdb(Bytes(magic).substr(0, count));
}

Result<AofScan> scan_aof(const Console& console, const std::string& path,
                         const std::optional<persist::AofPosition>& position,
                         std::optional<std::int64_t> until) {
  AofScan scan;
  scan.position = position;
  TRY(const std::unique_ptr<File> file, console.files.open_read(path));
  TRY(scan.size, file->size());
  TRY(scan.has_snapshot, begins_with_snapshot(console.files, path));
  if (scan.has_snapshot) {
    RdbCheck snapshot(console);
    TRY(scan.is_snapshot_sane, snapshot.check(path));
    if (!scan.is_snapshot_sane) return scan;
    scan.begin = snapshot.end();
    scan.created = snapshot.created_unix_seconds();
    scan.position = snapshot.position();
  }
  Listener listener(scan, until);
  persist::AofParser parser(listener, scan.position);
  parser.begin_at(scan.begin);
  TRY_DO(read_pieces(console.files, path, scan.begin, [&](Bytes piece) -> Result<bool> {
    const Result<> fed = parser.feed(piece);
    if (!fed && !scan.is_over) return std::unexpected(fed.error());
    return !scan.is_over;
  }));
  scan.verdict = parser.finish();
  if (scan.has_commands) scan.position = parser.position();
  return scan;
}

}  // namespace banyan::check
