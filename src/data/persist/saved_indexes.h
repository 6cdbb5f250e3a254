// The definitions of search indexes in RDB files.
//
// How it works  Banyan writes the catalog of each database as an auxiliary field, which servers
//               without search pass over. RediSearch and valkey-search write data of their modules.
//               These are translated into the commands that would create the same indexes.
// Threads       None; pure functions.
// Failure       An error names the index, and the feature that has no such command here.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "data/persist/index_command.h"
#include "data/persist/rdb_parser.h"

namespace banyan::persist {

std::string aux_of_indexes(std::uint64_t database);
// Returns nullopt for the name of any other auxiliary field.
std::optional<std::uint64_t> database_of_indexes(Bytes aux);
// The same for the fields with their graphs of vectors, of which a database can have many.
void append_graph_field(std::string& out, std::uint64_t database, Bytes value);
std::optional<std::uint64_t> database_of_graphs(Bytes aux);

// Redis Stack saves the counts of its graphs and scripts, even if it has none.
bool is_unused_module(const RdbModuleAux& aux);
bool is_search_module(Bytes name);
Result<std::vector<IndexCommand>> read_foreign_indexes(const RdbModuleAux& aux);

}  // namespace banyan::persist
