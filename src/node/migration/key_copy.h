// What MIGRATE sends for a key.
//
// Threads   The caller holds the lock of the key.
#pragma once

#include "commands/keys/dump_codec.h"
#include "data/persist/dump.h"
#include "data/persist/values.h"
#include "protocols/migration/key_migration.h"

namespace banyan::node {

inline migration::KeyCopy large_copy_of(Bytes key, UnixMs expiry) {
  migration::KeyCopy copy{.key = std::string(key), .expiry = expiry, .is_large = true};
  persist::begin_dump(copy.payload, persist::RdbType::string);
  persist::append_length(copy.payload, 0);
  persist::end_dump(copy.payload);
  return copy;
}

inline migration::KeyCopy copy_of(const store::Entry& entry, config::RdbFormat format) {
  using config::RdbFormat;
  migration::KeyCopy copy{std::string(entry.key()), keys::dump_value(entry, format),
                          entry.expiry()};
  if (persist::has_expiring_fields(persist::rdb_type(entry)))
    copy.other_payload = keys::dump_value(
        entry, format == RdbFormat::valkey ? RdbFormat::redis_7 : RdbFormat::valkey);
  return copy;
}

}  // namespace banyan::node
