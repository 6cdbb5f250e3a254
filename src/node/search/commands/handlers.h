// The handlers of the search commands; table.cc has their table.
//
// Threads   See Call.
#pragma once

#include "commands/call.h"
#include "node/node.h"
#include "search/coordinator/coordinator.h"

namespace banyan::node {

// The commands that read an index (queries.cc).
Result<> run_query(commands::Call& call);
Result<> run_index_info(commands::Call& call);
Result<> run_query_part(commands::Call& call);

// FT.CREATE and the other changes of definitions, FT._PURGE (definitions.cc).
Result<> change_definitions(commands::Call& call);
Result<> purge_part(commands::Call& call);
// Begins to delete the keys of these TEMPORARY indexes, which nobody has used for too long, and
// drops each index once its keys are gone. It must be called on the main worker.
void drop_idle_indexes(Node& node, const std::vector<std::pair<unsigned, std::string>>& idle);

// FT.ADD and its like (documents.cc).
Result<> add_document(commands::Call& call);
Result<> delete_document(commands::Call& call);
Result<> get_documents(commands::Call& call);

// FT.CONFIG, and the settings that a query obeys (settings.cc).
Result<> get_search_settings(commands::Call& call);
Result<> set_search_setting(commands::Call& call);
search::Defaults defaults_of(commands::Call& call);

// Returns whether the command concerns other shards too, and must go through coordinate().
bool needs_coordinator(commands::Call& call);
// Blocks the client until the shards of the cluster have answered (cluster_errand.cc).
Result<> coordinate(commands::Call& call);

// These two results check the rights of the call's user, also after the call has ended. They must
// be used inside the gate.
search::Permit permit_of(const commands::Call& call);
search::KeyPermit key_permit_of(const commands::Call& call);
std::string user_name_of(const commands::Call& call);
// Returns the version of the slot map of sharded groups that this server has stored, or 0. The
// caller holds all partitions, or reads them shared.
std::uint64_t stored_map_version(store::Keyspace& keyspace);
// In a cluster, a node answers alone only while it has all slots.
search::Scope whole_scope(Node& node);
// Narrows the scope to the slots for which this node has all keys at this moment. The caller holds
// all partitions, or reads them shared.
search::Scope answerable(Node& node, search::Scope scope, Instant now);

}  // namespace banyan::node
