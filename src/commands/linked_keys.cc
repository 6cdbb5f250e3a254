#include "commands/linked_keys.h"

#include "data/values/opaque_body.h"

namespace banyan::commands {

void add_linked_locks(const Context& context, unsigned database, const CommandSpec& spec,
                      std::span<const store::Key> keys, store::LockSet& locks) {
  store::Keyspace& keyspace = context.keyspace;
  const auto add = [&](Bytes name) { locks.add(store::partition_of(keyspace.key(name).table)); };
  const bool creates_links = !context.time_series.compactions.empty() &&
                             spec.group == Group::time_series && has(spec.flags, Flag::deny_oom);
  for (const store::Key& key : keys) {
    const store::Table::Slot slot = keyspace.table(database, key).find(key.text, key.hash);
    if (creates_links && (!slot || slot.entry()->has_expiry())) locks = keyspace.all_partitions();
    if (!slot || slot.entry()->type() != values::Type::time_series) continue;
    const time_series::Links* const links = values::SeriesBody::of(slot.entry()->body()).links();
    if (links == nullptr) continue;
    if (links->source) add(*links->source);
    for (const time_series::Rule& rule : links->rules) add(rule.destination);
  }
}

}  // namespace banyan::commands
