// Corrects a configuration file with `include` lines after CONFIG REWRITE, which in Redis ignores
// the included files. A line that it changes may be overridden by a later `include`, and it repeats
// the users and the modules of an included file.
//
// Invariants   Only the main file is written; other servers may share the included ones.
// Threads      It does not use threads.
// Failure      An error is returned if a file cannot be read or written.
#pragma once

#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

// Corrects the file that Redis has just rewritten, so that it starts with the settings `running`.
// `before` is its earlier text. Returns the names of the users that are left to included files.
Result<std::vector<std::string>> correct_rewritten_file(Files& files, const std::string& path,
                                                        const doctor::Fields& running,
                                                        Bytes before);

}  // namespace banyan::takeover
