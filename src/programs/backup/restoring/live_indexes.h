// Restores the indexes and aliases of one database into running servers.
//
// Invariants   An index that the target has in the same form is left as it is. The aliases that
//              only the target has stay, even if their index is replaced.
// Threads      The caller's; these functions block.
#pragma once

#include "programs/backup/restoring/target_check.h"

namespace banyan::backup {

// It gets the name of an index or alias and the answer that refuses it. An error ends the restore.
using Judge = std::function<Result<bool>(Bytes, const Servers::Answer&)>;
// Returns the aliases that the target keeps although they name another index.
Result<search::Words> define_indexes(Servers& servers, const TargetCheck::SavedIndexes& saved,
                                     bool replaces, const Judge& judge, Console& console);
// Waits until the indexes have all keys of the target. One that does not fit is an error.
Result<> await_indexes(Servers& servers, const TargetCheck::SavedIndexes& saved, Console& console);

}  // namespace banyan::backup
