// Checks an append-only file, or all that a manifest names, and repairs its end; in the words of
// redis-check-aof.
//
// Invariants   Only the end of the last file is ever cut off, after a question, and lies in a file
//              beside it afterwards.
// Threads      None.
// Failure      An error says what is not valid; the details have been printed then.
#pragma once

#include <optional>
#include <string>

#include "data/persist/aof_manifest.h"
#include "programs/check/console.h"

namespace banyan::check {

struct AofRepair {
  bool fix = false;                                  // cut off what is not whole
  std::optional<std::int64_t> until = std::nullopt;  // and what is of a later second
};
Result<> check_aof(const Console& console, const std::string& path, const AofRepair& repair);

// The data as they were at the end of a second: what the manifest at `path` names, up to there,
// becomes a new append-only directory `to`.
Result<> copy_aof_until(const Console& console, const std::string& path, std::int64_t second,
                        const std::string& to);

// nullopt: a file of commands, or of a snapshot and commands.
Result<std::optional<persist::AofManifest>> read_manifest(Files& files, const std::string& path);

}  // namespace banyan::check
