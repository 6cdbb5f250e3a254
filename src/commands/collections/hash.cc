// The commands of the hash family, as data.
#include "commands/collections/families.h"
#include "commands/collections/hash_handlers.h"

namespace banyan::collections {

using namespace commands;

namespace {

constexpr Flag kGrow = Flag::write | Flag::deny_oom;
constexpr KeyFlag kReads = KeyFlag::ro | KeyFlag::access;
constexpr KeyFlag kUpdates = KeyFlag::rw | KeyFlag::update;
constexpr KeyFlag kReadsAndUpdates = KeyFlag::rw | KeyFlag::access | KeyFlag::update;
constexpr std::string_view kPerField = "O(N), N being the number of fields.";

using Handler = Result<> (*)(Call&);

constexpr CommandSpec reads_field(std::string_view name, std::string_view since,
                                  std::string_view summary, KeyFlag flags, Handler run) {
  return {.name = name,
          .summary = summary,
          .complexity = "O(1)",
          .since = since,
          .group = Group::hash,
          .arity = exactly(3),
          .flags = Flag::readonly | Flag::fast,
          .keys = {key_at(1, flags)},
          .members = {2},
          .syntax = "key field",
          .run = run};
}

constexpr CommandSpec reads_all(std::string_view name, std::string_view summary, Handler run) {
  return {.name = name,
          .summary = summary,
          .complexity = "O(N), N being the size of the hash.",
          .since = "2.0.0",
          .group = Group::hash,
          .arity = exactly(2),
          .flags = Flag::readonly,
          .keys = {key_at(1, kReads)},
          .syntax = "key",
          .tips = "nondeterministic_output_order",
          .run = run};
}

constexpr CommandSpec sets_expiry(std::string_view name, std::string_view summary,
                                  std::string_view syntax, Handler run) {
  return {.name = name,
          .summary = summary,
          .complexity = kPerField,
          .since = "7.4.0",
          .group = Group::hash,
          .arity = at_least(6),
          .flags = Flag::write | Flag::fast | Flag::probes,
          .keys = {key_at(1, kUpdates)},
          .syntax = syntax,
          .run = run};
}

constexpr CommandSpec tells_expiry(std::string_view name, std::string_view summary, Handler run) {
  return {.name = name,
          .summary = summary,
          .complexity = kPerField,
          .since = "7.4.0",
          .group = Group::hash,
          .arity = at_least(5),
          .flags = Flag::readonly | Flag::fast,
          .keys = {key_at(1, kReads)},
          .syntax = "key <fields: FIELDS numfields:integer <field ...>>",
          .run = run};
}

constexpr CommandSpec kTable[] = {
    {.name = "hdel",
     .summary = "Deletes fields of a hash, and deletes the key if no field remains.",
     .complexity = kPerField,
     .since = "2.0.0",
     .group = Group::hash,
     .arity = at_least(3),
     .flags = Flag::write | Flag::fast,
     .keys = {key_at(1, KeyFlag::rw | KeyFlag::erase)},
     .members = {2},
     .syntax = "key field [field ...]",
     .run = hdel},
    reads_field("hexists", "2.0.0", "Reports whether a hash has a field.", KeyFlag::ro, hexists),
    sets_expiry("hexpire", "Sets when fields of a hash expire, in seconds from now.",
                "key seconds [condition: NX | XX | GT | LT] <fields: FIELDS "
                "numfields:integer <field ...>>",
                hexpire),
    sets_expiry("hexpireat", "Sets when fields of a hash expire, as Unix time in seconds.",
                "key unix-time-seconds [condition: NX | XX | GT | LT] <fields: FIELDS "
                "numfields:integer <field ...>>",
                hexpireat),
    tells_expiry("hexpiretime", "Returns when fields of a hash expire, as Unix time in seconds.",
                 hexpiretime),
    reads_field("hget", "2.0.0", "Returns the value that a hash has for one field.", kReads, hget),
    reads_all("hgetall", "Returns every field of a hash together with its value.", hgetall),
    {.name = "hgetdel",
     .summary = "Returns the values of fields of a hash, and deletes those fields.",
     .complexity = kPerField,
     .since = "8.0.0",
     .group = Group::hash,
     .arity = at_least(5),
     .flags = Flag::write | Flag::fast,
     .keys = {key_at(1, KeyFlag::rw | KeyFlag::access | KeyFlag::erase)},
     .syntax = "key <fields: FIELDS numfields:integer <field ...>>",
     .run = hgetdel},
    {.name = "hgetex",
     .summary = "Returns the values of fields of a hash, and sets or removes their expiry.",
     .complexity = kPerField,
     .since = "8.0.0",
     .group = Group::hash,
     .arity = at_least(5),
     .flags = Flag::write | Flag::fast | Flag::probes,
     .keys = {key_at(1, KeyFlag::rw | KeyFlag::access | KeyFlag::update)},
     .syntax = "key [expiration: EX seconds | PX milliseconds | EXAT unix-time-seconds | "
               "PXAT unix-time-milliseconds | PERSIST] <fields: FIELDS numfields:integer "
               "<field ...>>",
     .run = hgetex},
    {.name = "hincrby",
     .summary = "Adds a number to an integer in a field of a hash; a missing field counts as 0.",
     .complexity = "O(1)",
     .since = "2.0.0",
     .group = Group::hash,
     .arity = exactly(4),
     .flags = kGrow | Flag::fast,
     .keys = {key_at(1, kReadsAndUpdates)},
     .members = {2, 2},
     .syntax = "key field increment",
     .run = hincrby},
    {.name = "hincrbyfloat",
     .summary =
         "Adds to a floating-point number in a field of a hash; a missing field counts as 0.",
     .complexity = "O(1)",
     .since = "2.6.0",
     .group = Group::hash,
     .arity = exactly(4),
     .flags = kGrow | Flag::fast,
     .keys = {key_at(1, kReadsAndUpdates)},
     .members = {2, 2},
     .syntax = "key field increment:double",
     .run = hincrbyfloat},
    reads_all("hkeys", "Returns the names of all fields of a hash.", hkeys),
    {.name = "hlen",
     .summary = "Returns how many fields a hash has.",
     .complexity = "O(1)",
     .since = "2.0.0",
     .group = Group::hash,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::fast,
     .keys = {key_at(1, KeyFlag::ro)},
     .syntax = "key",
     .run = hlen},
    {.name = "hmget",
     .summary = "Returns the values of several fields of a hash.",
     .complexity = kPerField,
     .since = "2.0.0",
     .group = Group::hash,
     .arity = at_least(3),
     .flags = Flag::readonly | Flag::fast,
     .keys = {key_at(1, kReads)},
     .members = {2},
     .syntax = "key field [field ...]",
     .run = hmget},
    {.name = "hmset",
     .summary = "Sets fields of a hash. This is the older form of HSET.",
     .complexity = kPerField,
     .since = "2.0.0",
     .group = Group::hash,
     .arity = at_least(4),
     .flags = kGrow | Flag::fast,
     .keys = {key_at(1, kUpdates)},
     .members = {2, 2},
     .syntax = "key [data: field value ...]",
     .deprecated_since = "4.0.0",
     .replaced_by = "`HSET` with multiple field-value pairs",
     .run = hmset},
    {.name = "hpersist",
     .summary = "Removes the expiry from fields of a hash.",
     .complexity = kPerField,
     .since = "7.4.0",
     .group = Group::hash,
     .arity = at_least(5),
     .flags = Flag::write | Flag::fast | Flag::probes,
     .keys = {key_at(1, kUpdates)},
     .syntax = "key <fields: FIELDS numfields:integer <field ...>>",
     .run = hpersist},
    sets_expiry("hpexpire", "Sets when fields of a hash expire, in milliseconds from now.",
                "key milliseconds [condition: NX | XX | GT | LT] <fields: FIELDS "
                "numfields:integer <field ...>>",
                hpexpire),
    sets_expiry("hpexpireat", "Sets when fields of a hash expire, as Unix time in milliseconds.",
                "key unix-time-milliseconds [condition: NX | XX | GT | LT] <fields: FIELDS "
                "numfields:integer <field ...>>",
                hpexpireat),
    tells_expiry("hpexpiretime",
                 "Returns when fields of a hash expire, as Unix time in milliseconds.",
                 hpexpiretime),
    tells_expiry("hpttl",
                 "Returns the remaining time to live of fields of a hash, in milliseconds.", hpttl),
    {.name = "hrandfield",
     .summary = "Picks fields of a hash at random.",
     .complexity = kPerField,
     .since = "6.2.0",
     .group = Group::hash,
     .arity = at_least(2),
     .flags = Flag::readonly,
     .keys = {key_at(1, kReads)},
     .syntax = "key [options: count [WITHVALUES]]",
     .tips = "nondeterministic_output",
     .run = hrandfield},
    {.name = "hscan",
     .summary =
         "Returns the next batch of fields of a hash. An iteration starts and ends with cursor 0.",
     .complexity = "O(1) for one call; O(N) in the number of fields for a complete iteration.",
     .since = "2.8.0",
     .group = Group::hash,
     .arity = at_least(3),
     .flags = Flag::readonly,
     .keys = {key_at(1, kReads)},
     .syntax = "key cursor [MATCH pattern] [COUNT count] [NOVALUES]",
     .tips = "nondeterministic_output",
     .run = hscan},
    {.name = "hset",
     .summary = "Sets fields of a hash to values, creating the hash if it does not exist.",
     .complexity = "O(1) for a field, O(N) for N of them.",
     .since = "2.0.0",
     .group = Group::hash,
     .arity = at_least(4),
     .flags = kGrow | Flag::fast,
     .keys = {key_at(1, kUpdates)},
     .members = {2, 2},
     .syntax = "key [data: field value ...]",
     .run = hset},
    {.name = "hsetex",
     .summary =
         "Sets fields of a hash together with their expiry, optionally only if a condition holds.",
     .complexity = kPerField,
     .since = "8.0.0",
     .group = Group::hash,
     .arity = at_least(6),
     .flags = kGrow | Flag::fast,
     .keys = {key_at(1, kUpdates)},
     .syntax = "key [key-condition: NX | XX] [condition: FNX | FXX] [expiration: EX seconds | PX "
               "milliseconds | EXAT"
               " unix-time-seconds | PXAT unix-time-milliseconds | KEEPTTL] <fields: FIELDS"
               " numfields:integer <data: field value ...>>",
     .run = hsetex},
    {.name = "hsetnx",
     .summary = "Sets a field of a hash, unless the field exists.",
     .complexity = "O(1)",
     .since = "2.0.0",
     .group = Group::hash,
     .arity = exactly(4),
     .flags = kGrow | Flag::fast,
     .keys = {key_at(1, KeyFlag::rw | KeyFlag::insert)},
     .members = {2, 2},
     .syntax = "key field value",
     .run = hsetnx},
    reads_field("hstrlen", "3.2.0", "Returns the length in bytes of the value of a field.",
                KeyFlag::ro, hstrlen),
    tells_expiry("httl", "Returns the remaining time to live of fields of a hash, in seconds.",
                 httl),
    reads_all("hvals", "Returns the values of all fields of a hash.", hvals),
};
static_assert(valid(kTable));

}  // namespace

Family hash_commands() { return kTable; }

}  // namespace banyan::collections
