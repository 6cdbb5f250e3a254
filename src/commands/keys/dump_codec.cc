#include "commands/keys/dump_codec.h"

#include <fmt/core.h>

#include "data/persist/foreign_keys.h"

namespace banyan::keys {

using persist::RdbType;
using store::Entry;

std::string dump_value(const Entry& entry, config::RdbFormat format) {
  std::string payload;
  const RdbType type = persist::rdb_type(entry, format);
  persist::begin_dump(payload, type);
  persist::append_value(payload, entry, {persist::Compression::lzf, format});
  persist::end_dump(payload, persist::rdb_version_for(type));
  return payload;
}

Result<Entry*> restore_value(Bytes key, Bytes payload, const persist::LoadOptions& options) {
  TRY(const persist::DumpedValue dumped, persist::parse_dump(payload, options.verify_checksum));
  if (const auto type = persist::foreign_type(dumped.type, dumped.payload))
    return fail(fmt::format("Bad data format: this server does not have the type '{}' of key '{}'",
                            *type, key.substr(0, 128)));
  persist::RdbReader reader(dumped.payload);
  const auto entry = persist::load_value(reader, dumped.type, key, options);
  if (!entry) return fail(Errc::corrupt, entry.error().describe());
  // Only the fields of a hash can all be gone by now; what else is empty was never made by DUMP.
  if (*entry == nullptr && !persist::has_expiring_fields(dumped.type))
    return std::unexpected(persist::bad_data_format());
  if (!reader.at_end()) {
    if (*entry != nullptr) Entry::destroy(*entry);
    return std::unexpected(persist::bad_data_format());
  }
  return *entry;
}

}  // namespace banyan::keys
