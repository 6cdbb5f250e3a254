// HIMPORT: whole hashes whose field names are sent only once. They are stored as ordinary hashes,
// and logged as HSET.
#include "commands/collections/families.h"
#include "commands/collections/hash_access.h"
#include "commands/fieldsets.h"
#include "commands/help.h"

namespace banyan::collections {

using namespace commands;

namespace {

Result<> himport_prepare(Call& call) {
  std::shared_ptr<Fieldsets>& fieldsets = call.session.fieldsets;
  if (fieldsets == nullptr) fieldsets = std::make_shared<Fieldsets>();
  TRY_DO(fieldsets->prepare(call.arg(2), call.words.subspan(3)));
  call.reply.ok();
  return {};
}

Result<> himport_discard(Call& call) {
  Fieldsets* const fieldsets = call.session.fieldsets.get();
  call.reply.integer(fieldsets != nullptr && fieldsets->discard(call.arg(2)) ? 1 : 0);
  return {};
}

Result<> himport_discard_all(Call& call) {
  const std::shared_ptr<Fieldsets> fieldsets = std::exchange(call.session.fieldsets, nullptr);
  call.reply.integer(fieldsets == nullptr ? 0 : std::ssize(fieldsets->all()));
  return {};
}

Result<> himport_set(Call& call) {
  const store::Key& key = call.key();
  TRY(const Database::Place old, call.db.place(key, values::Type::hash));
  const Fieldsets* const fieldsets = call.session.fieldsets.get();
  const Fieldset* const fieldset = fieldsets == nullptr ? nullptr : fieldsets->find(call.arg(3));
  if (fieldset == nullptr) return fail("no such fieldset");
  const std::span<const Bytes> given = call.words.subspan(4);
  if (given.size() != fieldset->fields.size())
    return fail("value count does not match fieldset field count");

  std::vector<Bytes> logged = {"HSET", key.text};
  logged.reserve(2 + 2 * given.size());
  for (const std::size_t i : fieldset->order)
    logged.insert(logged.end(), {Bytes(fieldset->fields[i]), given[i]});
  const std::span<const Bytes> pairs = std::span(logged).subspan(2);
  const values::EncodingLimits& limits = call.db.context().limits;
  store::Entry* const entry = store::Entry::make_collection(key.text, values::Type::hash);
  Hash hash(entry->body());
  hash.prepare(pairs, limits);
  for (std::size_t i = 0; i < pairs.size(); i += 2) hash.set(pairs[i], pairs[i + 1], limits);
  call.db.put(key, entry);

  call.db.changed(key, EventKind::hash, "hset");
  call.db.notify_fields(key, "hset", pairs, 2);
  if (old) call.effects().instead({call.db.context().own_deletion, key.text});
  call.effects().instead(logged);
  call.reply.ok();
  return {};
}

Result<> himport_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "DISCARD <fieldset>",
      "    Forget a fieldset of this connection.",
      "DISCARDALL",
      "    Forget all fieldsets of this connection.",
      "PREPARE <fieldset> <field> [<field> ...]",
      "    Give a name to a list of fields, for this connection.",
      "SET <key> <fieldset> <value> [<value> ...]",
      "    Create or replace a hash, with one value for each field of the fieldset.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr CommandSpec kImportSubcommands[] = {
    {.name = "himport|discard",
     .summary = "Forgets a fieldset of this connection.",
     .complexity = "O(N) in its fields.",
     .since = "8.10.0",
     .group = Group::hash,
     .arity = exactly(3),
     .syntax = "fieldset",
     .run = himport_discard},
    {.name = "himport|discardall",
     .summary = "Forgets all fieldsets of this connection.",
     .complexity = "O(N) in their fields.",
     .since = "8.10.0",
     .group = Group::hash,
     .arity = exactly(2),
     .run = himport_discard_all},
    {.name = "himport|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "8.10.0",
     .group = Group::hash,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = himport_help},
    {.name = "himport|prepare",
     .summary = "Gives a name to a list of fields, for HIMPORT SET on this connection.",
     .complexity = "O(N*log(N)) for N fields.",
     .since = "8.10.0",
     .group = Group::hash,
     .arity = at_least(4),
     .flags = Flag::deny_oom,
     .syntax = "fieldset field [field ...]",
     .run = himport_prepare},
    {.name = "himport|set",
     .summary = "Creates or replaces a hash, with one value for each field of a fieldset.",
     .complexity = "O(N) in the fields.",
     .since = "8.10.0",
     .group = Group::hash,
     .arity = at_least(5),
     .flags = Flag::write | Flag::deny_oom,
     .keys = {key_at(2, KeyFlag::ow | KeyFlag::update)},
     .syntax = "key fieldset value [value ...]",
     .run = himport_set},
};
static_assert(valid(kImportSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "himport",
     .summary = "Contains the commands that write many hashes with the same fields.",
     .complexity = "Depends on the subcommand.",
     .since = "8.10.0",
     .group = Group::hash,
     .arity = at_least(2),
     .subcommands = kImportSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family hash_import_commands() { return kTable; }

}  // namespace banyan::collections
