#include "protocols/active/copies/streamed_copy.h"

#include "commands/keys/dump_codec.h"
#include "data/persist/value_commands.h"
#include "resp/request_writer.h"

namespace banyan::active {

Result<> StreamedCopy::add(Bytes part) {
  if (copy_.state.empty()) {
    Unpacker in(head_ += part);
    copy_.state = in.text();
    part = in.rest();
  }
  if (!part.empty()) TRY_DO(loader_.feed(part));
  return {};
}

Result<> StreamedCopy::on_select(std::uint64_t database) {
  if (database > UINT16_MAX) return fail(Errc::corrupt, "the number of a database is too high");
  database_ = static_cast<unsigned>(database);
  return {};
}

Result<> StreamedCopy::on_key(const persist::RdbKey& key) {
  persist::RdbReader reader(key.payload, key.payload_offset);
  TRY(store::Entry * loaded,
      load_value(reader, key.type, key.key, {.limits = limits_, .keep_expired = true}));
  if (loaded == nullptr) return {};
  if (key.meta.expires_at) loaded = store::Entry::with_expiry(loaded, *key.meta.expires_at);
  persist::OwnedEntry entry(loaded);
  std::string& commands = texts_.emplace_back();
  if (is_large(*entry)) {
    resp::append_command(commands,
                         {"RESTORE", key.key, std::to_string(std::max<UnixMs>(entry->expiry(), 0)),
                          keys::dump_value(*entry), "REPLACE", "ABSTTL"});
  } else {
    persist::append_as_commands(commands, *entry);
    entry.reset();
  }
  copy_.keys[KeyName(database_, key.key)] = {commands, std::move(entry)};
  return {};
}

Result<> StreamedCopy::on_function(Bytes code) {
  copy_.functions.emplace_back(texts_.emplace_back(code));
  return {};
}

Result<> StreamedCopy::on_indexes(std::uint64_t db, std::span<const Bytes> command) {
  copy_.catalogs.emplace_back(static_cast<unsigned>(db), texts_.emplace_back(command.back()));
  return {};
}

}  // namespace banyan::active
