// The matchers that combine others.
//
// Threads   See matcher.h.
#pragma once

#include "search/matching/matcher.h"
#include "search/matching/recount.h"
#include "search/query/query.h"

namespace banyan::search {

// `query` gives the weight, the slop and the order. With a slop or an order, the children's
// positions must be close enough together.
std::unique_ptr<Matcher> match_all_of(Matchers children, const Query& query, Recount& recount);
std::unique_ptr<Matcher> match_any_of(Matchers children, double weight);
// These two match among `documents` live documents. An optional child only adds to the score.
std::unique_ptr<Matcher> match_without(std::unique_ptr<Matcher> child, std::size_t documents);
std::unique_ptr<Matcher> match_optionally(std::unique_ptr<Matcher> child, std::size_t documents);

}  // namespace banyan::search
