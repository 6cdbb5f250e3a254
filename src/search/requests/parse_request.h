// Reads the words of FT.SEARCH or FT.AGGREGATE.
//
// Threads   None; a pure function.
#pragma once

#include "search/requests/request.h"

namespace banyan::search {

// Without a definition, every name counts as a field. That suffices to check the syntax.
Result<Request> parse_request(std::span<const Bytes> words, const Definition* definition);

}  // namespace banyan::search
