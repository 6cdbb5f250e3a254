// FIELDS, a number, and as many fields (or pairs of field and value): how the commands on the
// expiry of fields name them.
//
// Threads   Pure functions; the fields are views of the call's words.
#pragma once

#include "commands/call.h"

namespace banyan::collections {

using commands::Call;

enum class FieldTimeUnit : std::int64_t { milliseconds = 1, seconds = 1000 };
enum class FieldTimeOrigin : std::uint8_t { now, epoch };

// The fields behind the word FIELDS, which must be number `at`; `bad_number` is what is wrong with
// a number below 1.
Result<std::span<const Bytes>> fields_arg(const Call& call, std::size_t at, Bytes bad_number);

// Redis 8 takes options after the fields, too. This runs `handler` with such options moved in front
// of FIELDS. `words_per_field` is 2 for pairs of field and value.
Result<> with_options_first(Call& call, std::size_t words_per_field, Result<> (*handler)(Call&));

// When `text` is, in ms: "invalid expire time" beyond what is possible. A replayed write gets the
// latest possible time instead.
Result<UnixMs> field_time(const Call& call, Bytes text, FieldTimeUnit unit, FieldTimeOrigin origin);

// What a command did, for the log: `name`, the key, `middle`, and the fields that it changed, if
// any. Never those that it refused or did not find: a replica, which leaves expiring to its
// primary, may still have them.
void log_fields(Call& call, Bytes name, std::initializer_list<Bytes> middle,
                std::span<const Bytes> fields);
void log_expiry(Call& call, UnixMs at, std::span<const Bytes> fields);
void log_persist(Call& call, std::span<const Bytes> fields);

}  // namespace banyan::collections
