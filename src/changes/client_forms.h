// The commands that a client must send to have the effect of a replicated one.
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

// nullopt: the command can be sent as it is. An empty list: it has changed no data.
std::optional<std::vector<OwnedWords>> client_forms(std::span<const Bytes> words);

// A command that has the effect of `words` on the `kept` keys alone, if there is one that needs no
// other key. `use` is the analysis of `words`, and `kept` has one entry for each key that it
// changes.
std::optional<std::vector<Bytes>> narrowed_form(std::span<const Bytes> words, const KeyUse& use,
                                                const std::vector<bool>& kept);

}  // namespace banyan::changes
