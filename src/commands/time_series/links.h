// The links between the source and the destination of a compaction rule.
//
// Deleting, evicting or moving a key leaves the link to it in place, so that none of these needs
// the lock of another key. A link is *live* while the key that it names links back. A rule
// therefore rests while one of its keys is away, and holds again when RESTORE has brought it back.
//
// Threads   See Call. The command must have Flag::follows_links, or the locks of all keys.
#pragma once

#include "commands/time_series/access.h"

namespace banyan::series_commands {

// These functions return an empty place unless the link is live.
commands::Database::Place find_destination(commands::Database& db, const Series& source,
                                           const time_series::Rule& rule);
commands::Database::Place find_source(commands::Database& db, const Series& destination);

bool has_live_rule(commands::Database& db, const Series& source);
// In a cluster, both keys of a rule must be in one slot.
bool can_link(const commands::Database& db, const store::Key& a, const store::Key& b);
// Also removes the stale links of both. Requires: neither has a live link that forbids the rule.
void link(commands::Database& db, Series& source, Series& destination, time_series::Rule rule);

// RENAME calls this before it changes anything, if the key has a series.
Result<> relink_for_rename(Call& call, const Series& series, Bytes new_name);

}  // namespace banyan::series_commands
