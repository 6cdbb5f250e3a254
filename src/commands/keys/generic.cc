// Commands on keys of any type: DEL, EXISTS, TOUCH, TYPE, UNLINK.
#include "commands/call.h"
#include "commands/keys/families.h"

namespace banyan::keys {

using namespace commands;

namespace {

// Unlike Database::erase(), this also frees a huge string in the background.
bool unlink_key(Call& call, const store::Key& key) {
  constexpr std::size_t kEffortMax = 64;  // about 8 MB
  const Database::Place place = call.db.locate(key);
  if (!place) return false;
  store::Entry* const entry = call.db.take(place);
  Reclaimer* const reclaimer = call.db.context().reclaimer;
  if (reclaimer != nullptr && entry->is_string() && entry->free_effort() > kEffortMax)
    reclaimer->free_later(entry);
  else
    call.db.dispose(entry);
  return true;
}

// DEL, UNLINK.
template <bool is_unlink>
Result<> del(Call& call) {
  std::int64_t deleted = 0;
  for (const store::Key& key : call.keys) {
    if (!(is_unlink ? unlink_key(call, key) : call.db.erase(key))) continue;
    call.db.changed(key, EventKind::generic, "del");
    ++deleted;
  }
  call.reply.integer(deleted);
  return {};
}

Result<> exists(Call& call) {
  std::int64_t found = 0;
  for (const store::Key& key : call.keys) found += call.db.look(key) != nullptr ? 1 : 0;
  call.reply.integer(found);
  return {};
}

Result<> touch_keys(Call& call) {
  call.db.context().touch = true;  // TOUCH works also after CLIENT NO-TOUCH
  std::int64_t found = 0;
  for (const store::Key& key : call.keys)
    if (call.db.look(key) != nullptr && call.db.locate(key)) ++found;  // neither reads the disk
  call.reply.integer(found);
  return {};
}

Result<> type(Call& call) {
  const store::Entry* entry = call.db.look(call.key());
  call.reply.simple(entry == nullptr ? "none" : values::name_of(entry->type()));
  return {};
}

constexpr std::string_view kSharded = "request_policy:multi_shard,response_policy:agg_sum";

constexpr CommandSpec kTable[] = {
    {.name = "del",
     .summary = "Deletes keys of any type.",
     .complexity = "O(N) in the keys, and for each key that holds a collection O(M) in its "
                   "elements.",
     .since = "1.0.0",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::write,
     .categories = Category::keyspace,
     .keys = {keys_from(1, KeyFlag::rm | KeyFlag::erase)},
     .syntax = "key [key ...]",
     .tips = kSharded,
     .reads_values = never,
     .run = del<false>},
    {.name = "exists",
     .summary = "Counts how many of the given keys exist; a key given twice counts twice.",
     .complexity = "O(N) in the keys given.",
     .since = "1.0.0",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::readonly | Flag::fast | Flag::shares_keys,
     .categories = Category::keyspace,
     .keys = {keys_from(1, KeyFlag::ro)},
     .syntax = "key [key ...]",
     .tips = kSharded,
     .reads_values = never,
     .run = exists},
    {.name = "touch",
     .summary = "Updates the access time of keys, and returns how many of them exist.",
     .complexity = "O(N) in the keys given.",
     .since = "3.2.1",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::readonly | Flag::fast | Flag::shares_keys,
     .categories = Category::keyspace,
     .keys = {keys_from(1, KeyFlag::ro)},
     .syntax = "key [key ...]",
     .tips = kSharded,
     .reads_values = never,
     .run = touch_keys},
    {.name = "type",
     .summary = "Returns the type of the value at a key.",
     .complexity = "O(1)",
     .since = "1.0.0",
     .group = Group::generic,
     .arity = exactly(2),
     .flags = Flag::readonly | Flag::fast,
     .categories = Category::keyspace,
     .keys = {key_at(1, KeyFlag::ro)},
     .syntax = "key",
     .reads_values = never,
     .run = type},
    {.name = "unlink",
     .summary = "Deletes keys, and frees large values in the background.",
     .complexity = "O(1) for each key; large values are freed later.",
     .since = "4.0.0",
     .group = Group::generic,
     .arity = at_least(2),
     .flags = Flag::write | Flag::fast,
     .categories = Category::keyspace,
     .keys = {keys_from(1, KeyFlag::rm | KeyFlag::erase)},
     .syntax = "key [key ...]",
     .tips = kSharded,
     .reads_values = never,
     .run = del<true>},
};
static_assert(valid(kTable));

}  // namespace

Family generic_commands() { return kTable; }

}  // namespace banyan::keys
