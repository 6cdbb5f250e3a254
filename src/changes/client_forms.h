// Translates a replicated command into the commands that a client must send for the same effect.
//
// Redis and Valkey replicate some writes in forms that a server accepts only from its primary, or
// with options that an older server does not know although they no longer matter.
//
// Threads   Any.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "changes/changed_keys.h"

namespace banyan::changes {

using OwnedWords = std::vector<std::string>;

// Returns nullopt if the command can be sent unchanged, and an empty list if it changed no data.
std::optional<std::vector<OwnedWords>> client_forms(std::span<const Bytes> words);

// Returns a command that has the effect of `words` on only the `kept` keys, if such a command
// exists and needs no other key. `use` is the analysis of `words`, and `kept` has one entry for
// each key that the command changes.
std::optional<std::vector<Bytes>> narrowed_form(std::span<const Bytes> words, const KeyUse& use,
                                                const std::vector<bool>& kept);

}  // namespace banyan::changes
