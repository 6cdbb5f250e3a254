// The parts that the routes for keys and values share. api_data.cc has the routes for one key,
// api_data_keys.cc those for many keys, api_data_exports.cc those that return CSV,
// api_data_indexes.cc those for search indexes, and api_data_series.cc that for time series.
//
// Threads   The main loop's thread.
// Failure   A function that returns no result has answered the call with an error.
#pragma once

#include <optional>
#include <span>

#include "programs/dashboard/api.h"
#include "programs/dashboard/core/key_home.h"

namespace banyan::dashboard {

inline constexpr Field kCarefulField = {"careful", Field::Type::number, false,
                                        "If 1, a request that could delay the server is refused or "
                                        "needs a confirmation. The page always sets this."};
inline bool is_careful(const Call& call) { return call.number("careful", 0) != 0; }
inline constexpr Field kDatabaseField = {
    "db", Field::Type::number, false,
    "The number of the database. The default is the one in the servers' URL, or 0."};
inline constexpr Field kKeyField = {"key", Field::Type::text, true, "The name of the key."};
inline constexpr Field kKeyGroupField = {"group", Field::Type::text, false,
                                         "The key's group, if there are several without slots."};
inline constexpr Field kSearchField = {"search", Field::Type::number, true,
                                       "The number of the search."};

// Returns the homes of the keys in the database that the call names.
std::optional<Homes> homes_for(const Call& call);
// Returns the home of the key that the call names.
std::optional<Home> home_for(const Call& call);
// Returns the search that the call names, or null.
const Search* search_for(const Call& call);
// Answers with the error of a server, or with a conflict if a retry may succeed.
void refuse_for_server(const Call& call, const Error& error);
// Returns a member of a flat list of names and values, or a null.
const resp::Value& member_of_pairs(const resp::Value& pairs, Bytes name);

std::span<const Route> key_list_routes();
std::span<const Route> export_routes();
std::span<const Route> index_routes();
std::span<const Route> series_routes();

}  // namespace banyan::dashboard
