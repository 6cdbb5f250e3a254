// CONFIG REWRITE: a new text for the configuration file that gives the present settings.
//
// Invariants   Comments, order and the lines that still say the right thing stay as they are. What
//              changed is replaced where it stood; what is new, and not the default, goes to the
//              end; lines that no longer hold go away. Reading the result gives the settings again,
//              also when an `include` further down would have overruled them. What an included
//              file says is not copied, because the copy would hide later edits of that file.
//              Lines that are not understood stay, since they may be meant for the next version.
// Threads      None.
// Failure      A value with a line break in it is refused rather than written.
#pragma once

#include <set>
#include <string>

#include "base/env.h"
#include "config/settings.h"

namespace banyan::config {

struct RewriteOptions {
  bool sentinel_mode = false;
  bool write_defaults = false;      // every setting, for tests of the whole table
  std::string directory = {};       // in which the node was started: included files count from it
  std::set<std::string> kept = {};  // the settings whose lines stay, whatever they say
};

// `old_text` is the file's present content (empty: none), `path` its name. `files` serves includes.
Result<std::string> rewrite_text(Files& files, const std::string& path, Bytes old_text,
                                 const Settings& settings, RewriteOptions options = {});

}  // namespace banyan::config
