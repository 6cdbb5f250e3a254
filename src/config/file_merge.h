// Stores the running settings in the configuration file, and keeps the edits in it (edits.h).
//
// Vocabulary   The items are the settings, the users, the roles and a Sentinel's lines, whether
//              they stand in the file itself or in one that it includes.
// Invariants   The running value wins a conflict about a node's place in its group, because the
//              other members rely on it. It wins any other conflict only if a person has asked for
//              the rewrite.
// Threads      None. The rewrites that share a ledger must run one after the other.
// Failure      The file has its old text or its new one, and the ledger knows which.
#pragma once

#include "base/env.h"
#include "config/config_file.h"
#include "config/edits.h"
#include "config/rewrite.h"

namespace banyan::config {

// `settings` is what `reader` has read into.
Items items_of_file(const ConfigReader& reader, const Settings& settings);
// A setting counts as changed whenever CONFIG SET has named it, which `sets` counts. The node also
// adjusts settings at its start, but nobody has asked for those values.
Items items_of_running(const Settings& settings, const SetCounts& sets);

struct FileMerge {
  std::string path;
  Settings settings;
  SetCounts sets;
  RewriteOptions options;
  bool is_by_person = false;
};
Result<RewriteNotes> merge_into_file(Files& files, const FileMerge& wanted, EditLedger& ledger);

}  // namespace banyan::config
