// What MIGRATE sends for a key.
//
// Threads   The caller holds the lock of the key.
#pragma once

#include "commands/keys/dump_codec.h"
#include "data/persist/values.h"
#include "protocols/migration/key_migration.h"

namespace banyan::node {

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
