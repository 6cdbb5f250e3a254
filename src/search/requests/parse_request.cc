#include "search/requests/parse_request.h"

#include "search/requests/options.h"

namespace banyan::search {

Result<Request> parse_request(std::span<const Bytes> words, const Definition* definition) {
  Request request{.is_aggregation = equals_ignoring_case(words[0], "FT.AGGREGATE")};
  Arguments arguments(words.subspan(1));
  TRY(request.index, arguments.text());
  TRY(const Bytes query, arguments.text());
  request.queries.emplace_back(query);
  TRY_DO(request.is_aggregation ? parse_aggregation(request, arguments, definition)
                                : parse_search(request, arguments, definition));
  return request;
}

}  // namespace banyan::search
