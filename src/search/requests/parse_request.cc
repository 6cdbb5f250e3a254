#include "search/requests/parse_request.h"

#include "search/requests/options.h"
#include "search/requests/vector_clauses.h"

namespace banyan::search {
namespace {

Result<> parse_options(Request& request, Arguments arguments, const Definition* definition) {
  return request.is_aggregation ? parse_aggregation(request, arguments, definition)
                                : parse_search(request, arguments, definition);
}

}  // namespace

// The clauses need the parameters, and the other options need the clauses. So the options are then
// read twice, first without the definition.
Result<Request> parse_request(std::span<const Bytes> words, const Definition* definition) {
  Request request{.is_aggregation = equals_ignoring_case(words[0], "FT.AGGREGATE")};
  Arguments arguments(words.subspan(1));
  TRY(request.index, arguments.text());
  TRY(const Bytes query, arguments.text());
  request.queries.emplace_back(query);
  if (may_have_vector_clauses(query)) {
    Request first{.is_aggregation = request.is_aggregation};
    TRY_DO(parse_options(first, arguments, nullptr));
    TRY_DO(parse_vector_clauses(request, first.options, definition));
  }
  TRY_DO(parse_options(request, arguments, definition));
  // redis-py names a scorer in every aggregation, whether or not that uses scores.
  if (!request.lacking_scorer.empty() && request.needs_scores())
    return fail("SCORER " + request.lacking_scorer +
                " is not supported, and this query uses scores; use SCORER BM25STD");
  return request;
}

}  // namespace banyan::search
