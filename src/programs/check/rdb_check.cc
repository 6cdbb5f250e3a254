#include "programs/check/rdb_check.h"

#include "base/number.h"
#include "data/persist/long_aux.h"
#include "data/persist/owned_entry.h"
#include "data/persist/saved_indexes.h"
#include "data/persist/values.h"
#include "programs/check/file_parts.h"

namespace banyan::check {

constexpr std::size_t kShownKeyBytes = 128;

Result<bool> RdbCheck::check(const std::string& path) {
  console_.say("[offset 0] Checking RDB file {}", path);
  const Result<> read = read_pieces(console_.files, path, 0, [&](Bytes piece) -> Result<bool> {
    TRY(const auto progress, loader_.feed(piece));
    return !progress.done;
  });
  if (!read && read.error().code() == Errc::io) return std::unexpected(read.error());
  if (const Result<> whole = read ? loader_.finish() : read; !whole) {
    complain(whole.error());
    return false;
  }
  TRY_DO(say_sum(path));
  if (!refusal_.empty()) {
    say_counts();
    return fail(fmt::format("RDB {} is intact, but Banyan cannot load it. {}.", path, refusal_));
  }
  if (const Result<> known = foreign_.verdict(); !known) {
    say_counts();
    return fail(fmt::format("RDB {} is intact, but has a type that Banyan lacks. {}.", path,
                            known.error().text()));
  }
  if (!persist::is_known_rdb_version(loader_.version()))
    console_.say("[offset {}] {}", end(), persist::newer_version_warning(loader_.version()));
  console_.say("[offset {}] \\o/ RDB looks OK! \\o/", end());
  say_counts();
  return true;
}

std::optional<persist::AofPosition> RdbCheck::position() const {
  const auto id = log::ReplicationId::parse(history_);
  const auto offset = log::Offset::from_wire(offset_);
  if (!id || !offset) return std::nullopt;
  return persist::AofPosition{*id, *offset};
}

Result<> RdbCheck::on_aux(Bytes key, Bytes value) {
  if (key == "ctime") created_ = parse_int(value);
  if (key == "repl-id") history_ = value;
  if (key == "repl-offset") offset_ = parse_int(value).value_or(-1);
  if (key == persist::kAuxSite)
    console_.say("[offset {}] AUX FIELD {}, the state of an active site", loader_.offset(), key);
  else if (key != persist::kAuxSiteContinued && !persist::database_of_graphs(key))
    console_.say("[offset {}] AUX FIELD {} = '{}'", loader_.offset(), key, value);
  return {};
}

Result<> RdbCheck::on_select(std::uint64_t db) {
  database_ = db;
  console_.say("[offset {}] Selecting DB ID {}", loader_.offset(), db);
  return {};
}

Result<> RdbCheck::on_function(Bytes) {
  console_.say("[offset {}] FUNCTION library", loader_.offset());
  return {};
}

Result<> RdbCheck::on_indexes(std::uint64_t db, std::span<const Bytes> command) {
  if (const Result<> replayed = catalogs_.replay(db, command); !replayed && refusal_.empty())
    refusal_ =
        fmt::format("The search {} cannot be loaded: {}",
                    command[0] == "FT._MERGE" ? "indexes" : fmt::format("index {:?}", command[1]),
                    replayed.error().text());
  return {};
}

Result<> RdbCheck::on_unreadable_indexes(Bytes, const Error& error) {
  if (refusal_.empty()) refusal_ = error.text();
  return {};
}

Result<> RdbCheck::on_module(Bytes name) {
  if (refusal_.empty()) refusal_ = fmt::format("It has data of the module '{}'", name);
  console_.say("[offset {}] MODULE AUX for: {}: only a server with that module can load the file",
               loader_.offset(), name);
  return {};
}

Result<> RdbCheck::on_key(const persist::RdbKey& key) {
  ++keys_;
  if (foreign_.note(database_, key)) return {};
  key_ = key.key.substr(0, kShownKeyBytes);
  type_ = key.type;
  const values::EncodingLimits limits;
  persist::RdbReader reader(key.payload, key.payload_offset);
  std::string remark;
  TRY(store::Entry * entry,
      persist::load_value(reader, key.type, key.key,
                          {.limits = limits, .keep_expired = true, .remark = &remark}));
  if (entry != nullptr) store::Entry::destroy(entry);
  if (!remark.empty())
    console_.say("[offset {}] Key '{}': {}; a server corrects this when it loads the file",
                 loader_.offset(), key_, remark);
  type_.reset();
  if (!key.meta.expires_at) return {};
  ++expires_;
  if (*key.meta.expires_at < console_.now) ++expired_;
  return {};
}

void RdbCheck::complain(const Error& error) {
  const bool is_short = error.code() == Errc::need_more && !type_;
  const bool is_sum = error.kind() == ErrorKind::wrong_checksum;
  console_.say("--- RDB ERROR DETECTED ---");
  console_.say("[offset {}] {}", end(),
               is_short ? "Unexpected EOF reading RDB file" : error.describe());
  console_.say("[additional info] While doing: {}", type_    ? "read-object-value"
                                                    : is_sum ? "check-sum"
                                                             : "read-type");
  if (type_) {
    console_.say("[additional info] Reading key '{}'", key_);
    console_.say("[additional info] Reading type {} ({})", persist::type_byte(*type_),
                 persist::type_name(*type_));
  }
  say_counts();
}

// A writer may have left the checksum out, which is a zero in its place.
Result<> RdbCheck::say_sum(const std::string& path) {
  if (loader_.version() < persist::kRdbVersionWithChecksum) return {};
  if (loader_.is_compressed()) {
    console_.say("[offset {}] RDB file is compressed: only the checksums of its frame apply.",
                 end());
    return {};
  }
  std::uint64_t sum = 0;
  TRY(const std::unique_ptr<File> file, console_.files.open_read(path));
  TRY_DO(file->seek(end() - sizeof sum));
  TRY(const std::size_t count, file->read(reinterpret_cast<char*>(&sum), sizeof sum));
  const bool has_sum = count == sizeof sum && sum != 0;
  console_.say(
      "[offset {}] {}", end(),
      has_sum ? "Checksum OK" : "RDB file was saved with checksum disabled: no check performed.");
  return {};
}

void RdbCheck::say_counts() {
  console_.say("[info] {} keys read", keys_);
  console_.say("[info] {} expires", expires_);
  console_.say("[info] {} already expired", expired_);
}

}  // namespace banyan::check
