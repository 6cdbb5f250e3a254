// Reads the words of the commands that search an index or list its words.
//
// Threads   None; pure functions.
#pragma once

#include "search/requests/request.h"

namespace banyan::search {

// Returns whether parse_request() reads the command of this name.
bool is_request(Bytes command);
// Without a definition, every name counts as a field. That suffices to check the syntax.
Result<Request> parse_request(std::span<const Bytes> words, const Definition* definition,
                              const Defaults& defaults = {});

}  // namespace banyan::search
