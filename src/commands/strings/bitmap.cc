// The commands of the bitmap family, as data.
#include "commands/strings/bitmap_handlers.h"
#include "commands/strings/families.h"

namespace banyan::strings {

using namespace commands;

namespace {

constexpr Flag kGrow = Flag::write | Flag::deny_oom;
constexpr KeyFlag kReads = KeyFlag::ro | KeyFlag::access;
constexpr KeyFlag kReadsAndUpdates = KeyFlag::rw | KeyFlag::access | KeyFlag::update;

constexpr CommandSpec kTable[] = {
    {.name = "bitcount",
     .summary = "Counts the bits of a string that are set to 1.",
     .complexity = "O(N), N being the length of the string or of the range.",
     .since = "2.6.0",
     .group = Group::bitmap,
     .arity = at_least(2),
     .flags = Flag::readonly,
     .keys = {key_at(1, kReads)},
     .syntax = "key [range: start:integer [end-unit-block: end:integer [unit: BYTE | BIT]]]",
     .run = bitcount},
    {.name = "bitfield",
     .summary = "Reads, sets and increments integers of any bit width in a string.",
     .complexity = "O(1) for each operation.",
     .since = "3.2.0",
     .group = Group::bitmap,
     .arity = at_least(2),
     .flags = kGrow,
     .keys = {key_at(1, kReadsAndUpdates | KeyFlag::variable_flags)},
     .syntax = "key [operation: GET <get-block: encoding:string offset:integer> | "
               "<write: [overflow-block: OVERFLOW <overflow: WRAP | SAT | FAIL>] "
               "<write-operation: SET <set-block: encoding:string offset:integer value:integer> | "
               "INCRBY <incrby-block: encoding:string offset:integer increment:integer>>> ...]",
     .run = bitfield},
    {.name = "bitfield_ro",
     .summary = "Reads integers of any bit width in a string.",
     .complexity = "O(1) for each operation.",
     .since = "6.0.0",
     .group = Group::bitmap,
     .arity = at_least(2),
     .flags = Flag::readonly | Flag::fast,
     .keys = {key_at(1, kReads)},
     .syntax = "key [GET <get-block: encoding:string offset:integer> ...]",
     .run = bitfield_ro},
    {.name = "bitop",
     .summary = "Combines strings bit by bit, and stores the result.",
     .complexity = "O(N), N being the total length of the strings.",
     .since = "2.6.0",
     .group = Group::bitmap,
     .arity = at_least(4),
     .flags = kGrow,
     .keys = {key_at(2, KeyFlag::ow | KeyFlag::update), keys_from(3, kReads)},
     .syntax =
         "<operation: AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE> destkey:key key [key ...]",
     .run = bitop},
    {.name = "bitpos",
     .summary = "Finds the first bit of a string that has the given value, 0 or 1.",
     .complexity = "O(N), N being the length of the range that is searched.",
     .since = "2.8.7",
     .group = Group::bitmap,
     .arity = at_least(3),
     .flags = Flag::readonly,
     .keys = {key_at(1, kReads)},
     .syntax = "key bit:integer [range: start:integer [end-unit-block: end:integer [unit: BYTE | "
               "BIT]]]",
     .run = bitpos},
    {.name = "getbit",
     .summary = "Returns one bit of a string.",
     .complexity = "O(1)",
     .since = "2.2.0",
     .group = Group::bitmap,
     .arity = exactly(3),
     .flags = Flag::readonly | Flag::fast,
     .keys = {key_at(1, kReads)},
     .syntax = "key offset:integer",
     .run = getbit},
    {.name = "setbit",
     .summary = "Sets one bit of a string, extending the string if it is too short.",
     .complexity = "O(1)",
     .since = "2.2.0",
     .group = Group::bitmap,
     .arity = exactly(4),
     .flags = kGrow,
     .keys = {key_at(1, kReadsAndUpdates)},
     .syntax = "key offset:integer value:integer",
     .run = setbit},
};
static_assert(valid(kTable));

}  // namespace

Family bitmap_commands() { return kTable; }

}  // namespace banyan::strings
