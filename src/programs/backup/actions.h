// What the commands of banyan-backup and banyan-restore do.
//
// An action checks its result by reading it back, because a store can report success and keep
// nothing. A request for a backup is an object in the destination, so the running program needs no
// further port or password for it.
//
// Threads   One thread, which must not be that of the main loop. The calls block.
// Failure   The error tells the user why the command has failed.
#pragma once

#include "programs/backup/command_line.h"

namespace banyan::backup {

Result<> record(const Repository& repository, const CommandLine& told);  // create and run
Result<> request_backup(const Repository& repository);
Result<> list_backups(const Repository& repository, const CommandLine& told);
Result<> verify_backups(const Repository& repository, const CommandLine& told);
Result<> prune_backups(const Repository& repository, const CommandLine& told);
Result<> restore(const Repository& repository, const CommandLine& told);

// Says what --keep means, before anything is removed.
void explain_retention(Console& console, const CommandLine& told);
// Where the log is kept while it is replayed, if there is no data directory for it.
std::string temporary_directory();
// Writes to standard output.
Result<> print_result(Bytes text);
// Returns a text such as "12000 keys in 3 shards, 1.5 MB".
std::string summary_of(const Backup& backup);

}  // namespace banyan::backup
