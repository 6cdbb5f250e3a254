#include "data/persist/rdb_to_commands.h"

#include "base/number.h"
#include "data/persist/aof_record.h"
#include "data/persist/value_commands.h"
#include "data/persist/values.h"
#include "resp/request_writer.h"

namespace banyan::persist {

Result<> RdbToCommands::convert(Bytes chunk, std::string& out) {
  out_ = &out;
  TRY_DO(loader_.feed(chunk));
  return {};
}

Result<> RdbToCommands::on_aux(Bytes key, Bytes value) {
  if (key == "repl-id") history_ = value;
  if (key == "repl-offset") offset_ = parse_int(value).value_or(-1);
  return {};
}

Result<> RdbToCommands::on_select(std::uint64_t db) {
  resp::append_command(*out_, {"SELECT", std::to_string(db)});
  return {};
}

Result<> RdbToCommands::on_key(const RdbKey& key) {
  RdbReader reader(key.payload, key.payload_offset);
  TRY(store::Entry * entry,
      load_value(reader, key.type, key.key, {.limits = limits_, .keep_expired = true}));
  if (entry == nullptr) return {};
  if (key.meta.expires_at) entry = store::Entry::with_expiry(entry, *key.meta.expires_at);
  append_as_commands(*out_, *entry);
  store::Entry::destroy(entry);
  return {};
}

Result<> RdbToCommands::on_function(Bytes code) {
  resp::append_command(*out_, {"FUNCTION", "LOAD", code});
  return {};
}

// The converted snapshots are our own, which have their definitions before the first key.
Result<> RdbToCommands::on_indexes(std::uint64_t db, std::span<const Bytes> command) {
  resp::append_command(*out_, {"SELECT", std::to_string(db)});
  resp::append_command(*out_, {"PING", command.back()});
  return {};
}

Result<> RdbToCommands::on_end() {
  const auto id = log::ReplicationId::parse(history_);
  const auto offset = log::Offset::from_wire(offset_);
  if (!id || !offset) return {};
  out_->append(kAofHistoryMark).append(id->text()).append("\r\n");
  out_->append(aof_record_line(*id, *offset, {}));
  return {};
}

}  // namespace banyan::persist
