#include "programs/check/rdb_fix.h"

#include <algorithm>

#include "base/amounts.h"
#include "data/persist/long_aux.h"
#include "data/persist/rdb_encoder.h"
#include "data/persist/rdb_file.h"
#include "data/persist/rdb_head.h"
#include "data/persist/rdb_loader.h"
#include "data/persist/values.h"
#include "programs/check/file_parts.h"

namespace banyan::check {
namespace {

constexpr std::size_t kChunkBytes = 1 << 20;

// These fields state which writes the data contain, which is no longer true after a repair. With
// them, a server would resume replication and stay incomplete without any sign of it.
constexpr Bytes kPositionFields[] = {
    "repl-id",           "repl-offset",     persist::kAuxAncestry,     persist::kAuxLastWrite,
    persist::kAuxAsOfMs, persist::kAuxSite, persist::kAuxSiteContinued};

// Writes what it is given to a new file, in the old one's own bytes; only whole values.
class Salvage final : public persist::RdbSink {
 public:
  Salvage(const Console& console, persist::RdbFileWriter& file, int version)
      : console_(console),
        file_(file),
        encoder_(out_, {.version = std::max(version, persist::kRdbVersionWrittenMin)}) {
    // The head of begin() would claim that this is a new snapshot.
    head_ = persist::rdb_header(std::max(version, persist::kRdbVersionWrittenMin));
  }

  Result<> begin() {
    encoder_.pass(head_);
    encoder_.aux(persist::kAuxRepaired, "1");
    return file_.append(head_);
  }
  Result<> end() {
    encoder_.end();
    return flush();
  }
  std::uint64_t kept() const { return kept_; }
  std::uint64_t lost() const { return lost_; }

  Result<> on_aux(Bytes key, Bytes value) override {
    if (std::ranges::find(kPositionFields, key) == std::end(kPositionFields))
      encoder_.aux(key, value);
    return {};
  }
  Result<> on_select(std::uint64_t db) override {
    db_ = db;
    encoder_.select_db(db);
    return {};
  }
  Result<> on_resize(std::uint64_t keys, std::uint64_t keys_with_expiry) override {
    encoder_.resize_db(keys, keys_with_expiry);
    return {};
  }
  Result<> on_key(const persist::RdbKey& key) override {
    const values::EncodingLimits limits;
    persist::RdbReader reader(key.payload, key.payload_offset);
    const Result<store::Entry*> entry =
        persist::load_value(reader, key.type, key.key, {.limits = limits, .keep_expired = true});
    if (!entry) {
      ++lost_;
      console_.say("Left out: key '{}' of DB {}: {}", key.key, db_, entry.error().describe());
      return {};
    }
    if (*entry != nullptr) store::Entry::destroy(*entry);
    ++kept_;
    encoder_.key(key.type, key.key, key.meta);
    out_ += key.payload;
    return out_.size() < kChunkBytes ? Result<>() : flush();
  }
  Result<> on_function(Bytes code) override {
    encoder_.function(code);
    return {};
  }
  Result<> on_indexes(std::uint64_t, std::span<const Bytes> command) override {
    if (command[0] != "FT._MERGE")  // on_aux() has kept that
      console_.say("Left out: the {} '{}'",
                   command[0] == "FT.DICTADD"     ? "dictionary"
                   : command[0] == "FT.SYNUPDATE" ? "synonyms of the index"
                                                  : "search index or alias",
                   command[1]);
    return {};
  }
  Result<> on_module(Bytes name) override {
    console_.say("Left out: the auxiliary data of module '{}'", name);
    return {};
  }
  Result<> on_end() override { return {}; }

 private:
  Result<> flush() {
    encoder_.take(chunk_);
    return file_.append(chunk_);
  }

  const Console& console_;
  persist::RdbFileWriter& file_;
  std::string out_, chunk_, head_;
  persist::RdbEncoder encoder_;
  std::uint64_t kept_ = 0, lost_ = 0, db_ = 0;
};

// The version that the head claims; the newest where there is no head.
Result<int> version_of(Files& files, const std::string& path) {
  TRY(const std::string head, persist::read_rdb_start(files, path));
  persist::RdbParser parser;
  Bytes input = head;
  TRY_IN([[maybe_unused]] const persist::RdbItem* const item, parser.next(input),
         path + " does not begin with an RDB header");
  return persist::known_rdb_version(parser.version());
}

}  // namespace

Result<> fix_rdb(const Console& console, const std::string& path) {
  TRY(const int version, version_of(console.files, path));
  TRY(const std::unique_ptr<File> old, console.files.open_read(path));
  TRY(const std::uint64_t size, old->size());
  TRY(const auto file, persist::RdbFileWriter::create(console.files, path, 0, 0, {}));
  Salvage salvage(console, *file, version);
  TRY_DO(salvage.begin());
  persist::RdbLoader loader(salvage, {.verify_checksum = false});
  Result<> read = read_pieces(console.files, path, 0, [&](Bytes piece) -> Result<bool> {
    TRY(const auto progress, loader.feed(piece));
    return !progress.done;
  });
  if (!read && read.error().code() == Errc::io) return read;
  if (!loader.done())
    console.say("Left out: all keys from byte {} on, whose number is unknown: {}", loader.offset(),
                read ? "the file ends too early" : read.error().describe());
  else if (salvage.lost() == 0)
    console.say(
        "Checksum mismatch: every key loads, but some data is corrupt, and the checksum cannot "
        "show which.");
  TRY_DO(salvage.end());
  console.say("{} can be kept. {}", counted(salvage.kept(), "key"),
              loader.done() ? counted(salvage.lost(), "key is", "keys are") + " lost."
                            : "All others are lost.");
  console.say(
      "If another server has an intact copy, use that one instead. A primary that starts from the "
      "repaired file replaces the data of its replicas, unless Sentinels or a cluster promote one "
      "of them.");
  if (!console.may_continue()) return fail("Aborting...");
  const std::string kept = free_name(console.files, path, "damaged");
  TRY_DO(copy_part(console.files, path, 0, size, kept));
  TRY_DO(file->commit());
  console.say("Successfully fixed RDB {}; the original file is saved as {}", path, kept);
  return {};
}

}  // namespace banyan::check
