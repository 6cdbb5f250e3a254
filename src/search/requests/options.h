// The parts of the parser of requests, and what they share. Each has a table of its options, from
// which the reference is generated too.
//
// Threads   None; pure functions.
#pragma once

#include "search/requests/request.h"

namespace banyan::search {

// Returns an error if the next word is not an option of both FT.SEARCH and FT.AGGREGATE.
Result<> parse_shared_option(Request& request, Arguments& arguments);
Result<> parse_scorer(Request& request, Arguments& arguments);
std::optional<Scorer> find_scorer(Bytes name);
Bytes name_of(Scorer scorer);

// A name that is not in the schema is taken for a path.
Load load_of(Bytes name, const Definition* definition);
Load load_of_everything(const Definition* definition);
// Returns nullopt unless the query has given this name to a distance.
std::optional<Load> load_of_distance(Bytes name, const Request& request);
std::unexpected<Error> unknown_property(Bytes name);
inline Bytes without_at_sign(Bytes name) { return name.substr(name.starts_with('@') ? 1 : 0); }

struct NamedPath {
  Bytes path, name;
};
// Reads the counted list of RETURN or LOAD, in which AS can rename each path.
Result<std::vector<NamedPath>> parse_named_paths(Arguments& arguments);

Result<> parse_search(Request& request, Arguments& arguments, const Definition* definition);
Result<> parse_aggregation(Request& request, Arguments& arguments, const Definition* definition);
// This begins after the name of the index.
Result<> parse_hybrid(Request& request, Arguments& arguments, const Definition* definition);

std::vector<Described> describe_shared_options();
std::vector<Described> describe_scorers();
std::vector<Described> describe_search_options();
std::vector<Described> describe_steps();
std::vector<Described> describe_hybrid_clauses();
std::vector<Described> describe_spelling_options();

}  // namespace banyan::search
