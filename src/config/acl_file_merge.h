// Stores the running users and roles in the ACL file, and keeps the edits in it (edits.h).
//
// Vocabulary   The items are the users and the roles. `running` has their lines, as ACL LIST does.
// Invariants   Comments and the order of the lines stay. The running value wins a conflict, because
//              only ACL SAVE writes this file.
// Threads      None. The calls that share a ledger must run one after the other.
// Failure      The file has its old text or its new one, and the ledger knows which.
#pragma once

#include <span>

#include "base/env.h"
#include "config/edits.h"

namespace banyan::config {

// For a file that has just been loaded.
EditLedger ledger_of_acl_file(Bytes text, std::span<const std::string> running);

Result<RewriteNotes> merge_into_acl_file(Files& files, const std::string& path,
                                         std::span<const std::string> running, EditLedger& ledger);

}  // namespace banyan::config
