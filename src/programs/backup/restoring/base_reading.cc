#include "programs/backup/restoring/base_reading.h"

#include <fmt/core.h>

#include "base/crc.h"
#include "changes/key_json.h"
#include "data/persist/foreign_keys.h"
#include "data/persist/rdb_loader.h"

namespace banyan::backup {
namespace {

Result<> read_base(const Repository& repository, const Base& base, Progress& progress,
                   const OnBytes& on_bytes) {
  const StoredObject object{base.object, base.bytes};
  std::uint64_t checksum = 0;
  const auto take = [&](std::size_t, Bytes piece, bool) -> Result<> {
    checksum = crc64(checksum, piece);
    TRY_DO(on_bytes(piece));
    return progress.add(piece.size());
  };
  TRY_DO(read_objects(repository.destination, {&object, 1}, take));
  if (checksum != base.checksum) return damaged(base.object, "its checksum is wrong");
  return {};
}

class BaseSink final : public persist::RdbSink {
 public:
  explicit BaseSink(const BaseReader& reader) : reader_(reader) {}

  Result<> on_aux(Bytes name, Bytes value) override { return passed(reader_.on_aux(name, value)); }
  Result<> on_module(Bytes) override { return {}; }
  Result<> on_resize(std::uint64_t, std::uint64_t) override { return {}; }
  Result<> on_end() override { return {}; }
  Result<> on_select(std::uint64_t database) override {
    database_ = database;
    return {};
  }
  Result<> on_function(Bytes code) override {
    ++functions;
    return passed(reader_.on_function(code));
  }
  Result<> on_indexes(std::uint64_t database, std::span<const Bytes> command) override {
    return passed(reader_.on_indexes(database, command));
  }
  std::optional<persist::LargeValue::Options> on_large_value(Bytes) override {
    return persist::LargeValue::Options();
  }
  Result<> on_key(const persist::RdbKey& key) override {
    ++keys;
    if (const auto type = persist::foreign_type(key.type, key.payload))
      return passed(reader_.on_foreign_key(database_, key.key, *type));
    TRY(persist::OwnedEntry entry, changes::load_entry(key));
    if (entry == nullptr) return {};
    if (key.meta.expires_at)
      entry.reset(
          store::Entry::with_expiry(entry.release(), std::max<UnixMs>(*key.meta.expires_at, 0)));
    return passed(reader_.on_key(database_, std::move(entry)));
  }

  std::uint64_t keys = 0, functions = 0;
  Result<> outcome;  // of the reader's last call, whose error says nothing about the base

 private:
  Result<> passed(Result<> result) { return outcome = std::move(result); }

  const BaseReader& reader_;
  std::uint64_t database_ = 0;
};

}  // namespace

Result<> check_base(const Repository& repository, const Base& base, Progress& progress) {
  return read_base(repository, base, progress, [](Bytes) { return Result<>(); });
}

Result<> load_base(const Repository& repository, const Base& base, Progress& progress,
                   const BaseReader& reader) {
  BaseSink sink(reader);
  persist::RdbLoader loader(sink, {});
  Unpacker unpacker(base.object, repository.keys, [&](Bytes bytes) -> Result<> {
    const auto fed = loader.feed(bytes);
    TRY_DO(sink.outcome);
    return fed ? Result<>() : damaged(base.object, fed.error().describe());
  });
  const Result<> read =
      read_base(repository, base, progress, [&](Bytes bytes) { return unpacker.add(bytes); });
  // A wrong decryption key looks like a damaged header, but the checksum distinguishes the two.
  if (!read && read.error().code() == Errc::no_auth && check_readable(base.object, repository.keys))
    TRY_DO(check_base(repository, base, progress));
  TRY_DO(read);
  TRY_DO(unpacker.finish());
  if (const Result<> whole = loader.finish(); !whole)
    return damaged(base.object, whole.error().describe());
  if (sink.keys != base.keys || sink.functions != base.functions)
    return damaged(base.object,
                   fmt::format("it has {} keys and {} function libraries instead of {} and {}",
                               sink.keys, sink.functions, base.keys, base.functions));
  return {};
}

}  // namespace banyan::backup
