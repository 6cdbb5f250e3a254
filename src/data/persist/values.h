// The values of keys as RDB holds them: the payload that follows a key's name, in a file, in a full
// synchronisation and in DUMP.
//
// How types come in   Each has a persist/value_<type>.{h,cc}; values.cc lists them.
// Threads             None; the caller owns the entry, or holds its partition's lock.
// Failure             load_value(): corrupt (or need_more) with what is wrong and where; nothing is
//                     allocated for a length that was only claimed.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "data/persist/load_options.h"
#include "data/persist/rdb_append.h"
#include "data/persist/rdb_format.h"
#include "data/persist/rdb_reader.h"
#include "data/persist/value_progress.h"
#include "data/store/entry.h"

namespace banyan::persist {

class ValueLoader;

// What it is written as: a type that Redis 7.0 can read, unless the value needs a newer one.
RdbType rdb_type(const store::Entry& entry,
                 config::RdbFormat format = config::RdbFormat::automatic);
// All of the value.
void append_value(std::string& out, const store::Entry& entry, ValueForm form);
// A piece of it, from where `progress` is. True when it was the last.
bool append_value(std::string& out, const store::Entry& entry, ValueForm form,
                  ValueProgress& progress);
// The rest will be written from `copy` instead, which holds the same.
void go_on_with(const store::Entry& copy, const store::Entry& entry, ValueProgress& progress);

// An entry without expiry. Null: nothing of the value is left (all its fields have expired).
Result<store::Entry*> load_value(RdbReader& reader, RdbType type, Bytes key,
                                 const LoadOptions& options);

// Returns null if a value of this type is a single element. The key, and what the options refer to,
// must outlive the loader.
std::unique_ptr<ValueLoader> loader_for(RdbType type, Bytes key, const LoadOptions& options);
// What load_value() makes of an error of that loader.
Error failed_check(RdbType type, Error cause);

}  // namespace banyan::persist
