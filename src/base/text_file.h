// Text files as people, editors and other systems leave them: configuration, nodes.conf.
//
// Threads   None.
#pragma once

#include "base/env.h"

namespace banyan {

// UTF-8 without a byte-order mark, lines that end in "\n". UTF-16 must begin with a mark, and
// UTF-32 is refused. Carriage returns end lines where there is no other line end.
Result<std::string> plain_text(Bytes bytes);

// What write_whole_file() or a person has written to `path`. `has_bare_returns` is set if its
// lines end in carriage returns alone.
Result<std::string> read_text_file(Files& files, const std::string& path,
                                   bool* has_bare_returns = nullptr);
// Replaces the text of `path`, all or nothing, also over a power cut, for readers that use
// read_text_file(). Owner, permissions and links stay.
Result<> write_whole_file(Files& files, const std::string& path, Bytes data);

}  // namespace banyan
