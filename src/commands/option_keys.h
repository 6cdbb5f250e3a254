// Keys that only the options of a command name, beyond what key specs can say.
//
// Threads   Pure functions.
#pragma once

#include <span>
#include <vector>

#include "commands/keys.h"

namespace banyan::commands {

// For CommandSpec::more_keys. SORT: its last STORE names a key.
void add_sort_target(std::span<const Bytes> words, std::vector<KeyPosition>& out);
// MIGRATE: with KEYS, the argument for the single key is empty, and no key.
void leave_out_migrated_key(std::span<const Bytes> words, std::vector<KeyPosition>& out);
// CLUSTERSCAN: a cursor without a hash tag belongs to no slot.
void leave_out_first_cursor(std::span<const Bytes> words, std::vector<KeyPosition>& out);

// For CommandSpec::reads_any_key. SORT: patterns of BY and GET.
bool sorts_by_any_key(std::span<const Bytes> words);

}  // namespace banyan::commands
