// Hashes in RDB: their eight types.
//
// Threads   None; pure functions. Failure: see data/persist/values.h.
#pragma once

#include "base/result.h"
#include "data/persist/load_options.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"
#include "data/persist/value_loader.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"

namespace banyan::persist {

RdbType hash_rdb_type(const store::Entry& entry, config::RdbFormat format);
// A piece of it; see value_progress.h.
bool append_hash(std::string& out, const store::Entry& entry, ValueForm form,
                 ValueProgress& progress);
constexpr bool is_hash(RdbType type) {
  return type == RdbType::hash || type == RdbType::hash_zipmap || type == RdbType::hash_ziplist ||
         type == RdbType::hash_listpack || type == RdbType::valkey_hash_with_expiry ||
         (type >= RdbType::hash_metadata_pre_ga && type <= RdbType::hash_listpack_ex);
}
constexpr bool is_packed_hash(RdbType type) {
  return is_hash(type) && type != RdbType::hash && type != RdbType::valkey_hash_with_expiry &&
         type != RdbType::hash_metadata && type != RdbType::hash_metadata_pre_ga;
}
Result<store::Entry*> load_packed_hash(RdbReader& reader, RdbType type, Bytes key,
                                       const LoadOptions& options);
// Returns the loader of a hash that is not packed.
std::unique_ptr<ValueLoader> hash_loader(RdbType type, Bytes key, const LoadOptions& options);

}  // namespace banyan::persist
