// The handlers of the search commands; table.cc has their table.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "node/node.h"
#include "search/coordinator/coordinator.h"

namespace banyan::node {

// FT.SEARCH, FT.AGGREGATE, FT.INFO and FT._PART (queries.cc).
Result<> run_query(commands::Call& call);
Result<> run_index_info(commands::Call& call);
Result<> run_query_part(commands::Call& call);

// FT.CREATE and the other changes of definitions, FT._PURGE (definitions.cc).
Result<> change_definitions(commands::Call& call);
Result<> purge_part(commands::Call& call);

// Returns whether the command concerns other shards too, and must go through coordinate().
bool needs_coordinator(commands::Call& call);
// Blocks the client until the shards of the cluster have answered (cluster_errand.cc).
Result<> coordinate(commands::Call& call);

// The result checks the rights of the call's user, also after the call has ended. It must be used
// inside the gate.
search::Permit permit_of(const commands::Call& call);
std::string user_name_of(const commands::Call& call);
// Narrows the scope to the slots for which this node has all keys at this moment. The caller holds
// all partitions, or reads them shared.
search::Scope answerable(Node& node, search::Scope scope, Instant now);

}  // namespace banyan::node
