#include "dispatch/moved_keys.h"

#include <algorithm>

#include "commands/linked_keys.h"

namespace banyan::dispatch {

// The commands that move keys must be able to separate them.
static bool needs_linked_keys(commands::Flag flags) {
  using enum commands::Flag;
  return has(flags, write | may_replicate) && !has(flags, moves_keys | asking);
}

Result<> judge_moved_keys(Shared& shared, const Routes::Question& question, unsigned database,
                          UnixMs now) {
  if (!shared.routes.depends_on_keys(question)) return {};
  const auto entry_of = [&](const store::Key& key) -> const store::Entry* {
    const store::Table::Slot slot = shared.keyspace.table(database, key).find(key.text, key.hash);
    return slot && !slot.entry()->is_expired(now) ? slot.entry() : nullptr;
  };
  std::vector<store::Key> keys(question.keys.begin(), question.keys.end());
  if (needs_linked_keys(question.flags))
    for (const store::Key& key : question.keys)
      for (const Bytes name : commands::linked_names(entry_of(key)))
        if (const store::Key linked = shared.keyspace.key(name); linked.table == key.table)
          keys.push_back(linked);
  const auto missing = std::ranges::count_if(keys, [&](const store::Key& key) {
    return entry_of(key) == nullptr && !shared.keys_in_flight.has(key.text);
  });
  Routes::Question whole = question;
  whole.keys = keys;
  return shared.routes.judge_missing(whole, static_cast<std::size_t>(missing));
}

}  // namespace banyan::dispatch
