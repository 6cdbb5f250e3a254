// Finds the KNN clause of a query, and the names that the query gives to distances. The options of
// the request can refer to these names, and a coordinator needs them too, so this is done before
// the rest of the query is parsed (search/query).
//
// Threads   None; pure functions.
#pragma once

#include "search/requests/request.h"

namespace banyan::search {

inline bool may_have_vector_clauses(Bytes query) { return query.contains("=>"); }

// SHARD_K_RATIO has no effect, because each shard sends all that the answer may need.
Result<> check_shard_ratio(Bytes text);

// Sets `nearest` and `distances`, and leaves only the filter of a KNN clause in the first query.
Result<> parse_vector_clauses(Request& request, const QueryOptions& options,
                              const Definition* definition);

}  // namespace banyan::search
