#include "commands/linked_keys.h"

#include "data/values/opaque_body.h"

namespace banyan::commands {

template <class Visit>
static void for_each_link(const store::Entry* entry, const Visit& visit) {
  if (entry == nullptr || entry->type() != values::Type::time_series) return;
  const time_series::Links* const links = values::SeriesBody::of(entry->body()).links();
  if (links == nullptr) return;
  if (links->source) visit(*links->source);
  for (const time_series::Rule& rule : links->rules) visit(rule.destination);
}

std::vector<Bytes> linked_names(const store::Entry* entry) {
  std::vector<Bytes> names;
  for_each_link(entry, [&](Bytes name) { names.push_back(name); });
  return names;
}

void add_linked_locks(const Context& context, unsigned database, const CommandSpec& spec,
                      std::span<const store::Key> keys, store::LockSet& locks) {
  store::Keyspace& keyspace = context.keyspace;
  const auto add = [&](Bytes name) { locks.add(store::partition_of(keyspace.key(name).table)); };
  const bool creates_links = !context.time_series.compactions.empty() &&
                             spec.group == Group::time_series && has(spec.flags, Flag::deny_oom);
  for (const store::Key& key : keys) {
    const store::Table::Slot slot = keyspace.table(database, key).find(key.text, key.hash);
    if (creates_links && (!slot || slot.entry()->has_expiry())) locks = keyspace.all_partitions();
    if (slot) for_each_link(slot.entry(), add);
  }
}

}  // namespace banyan::commands
