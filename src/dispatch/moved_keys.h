// While a slot moves key by key, a command runs on the node that has its keys.
//
// Threads   Any worker's, with the locks of the keys.
#pragma once

#include <algorithm>

#include "dispatch/shared.h"

namespace banyan::dispatch {

// Returns ASK or TRYAGAIN if the keys of the question are elsewhere.
inline Result<> judge_moved_keys(Shared& shared, const Routes::Question& question,
                                 unsigned database, UnixMs now) {
  if (!shared.routes.depends_on_keys(question)) return {};
  const auto missing = std::ranges::count_if(question.keys, [&](const store::Key& key) {
    const store::Table::Slot slot = shared.keyspace.table(database, key).find(key.text, key.hash);
    const bool is_here = slot && !slot.entry()->is_expired(now);
    return !is_here && !shared.keys_in_flight.has(key.text);
  });
  return shared.routes.judge_missing(question, static_cast<std::size_t>(missing));
}

}  // namespace banyan::dispatch
