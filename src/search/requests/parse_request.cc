#include "search/requests/parse_request.h"

#include <fmt/core.h>

#include "search/requests/options.h"
#include "search/requests/vector_clauses.h"

namespace banyan::search {
namespace {

using RequestKind = Request::Command;

std::optional<RequestKind> find_request(Bytes command) {
  constexpr std::pair<Bytes, RequestKind> kCommands[] = {
      {"FT.SEARCH", RequestKind::search},       {"FT.AGGREGATE", RequestKind::aggregate},
      {"FT.HYBRID", RequestKind::hybrid},       {"FT.PROFILE", RequestKind::search},
      {"FT.TAGVALS", RequestKind::tag_values},  {"FT.SPELLCHECK", RequestKind::spelling},
      {"FT.EXPLAIN", RequestKind::explanation}, {"FT.EXPLAINCLI", RequestKind::explanation}};
  for (const auto& [name, kind] : kCommands)
    if (equals_ignoring_case(name, command)) return kind;
  return std::nullopt;
}

Result<> parse_profile(Request& request, Arguments& arguments) {
  const std::optional<Bytes> kind = arguments.take_any({"SEARCH", "AGGREGATE", "HYBRID"});
  if (!kind) return fail_with_code("PARSE_ARGS", "No `SEARCH`, `AGGREGATE`, or `HYBRID` provided");
  request.command = *find_request("FT." + std::string(*kind));
  request.profile = arguments.take("LIMITED") ? Request::Profile::limited : Request::Profile::full;
  return arguments.take("QUERY") ? Result<>()
                                 : fail_with_code("PARSE_ARGS", "The QUERY keyword is expected");
}

// FT.EXPLAIN takes the options of either command.
Result<> parse_options(Request& request, Arguments arguments, const Definition* definition) {
  if (request.command == RequestKind::explanation) {
    Request tried = request;
    if (Arguments copy = arguments; parse_search(tried, copy, definition))
      return request = std::move(tried), Result<>();
  }
  return request.is_search() ? parse_search(request, arguments, definition)
                             : parse_aggregation(request, arguments, definition);
}

// The clauses need the parameters, and the other options need the clauses. So the options are then
// read twice, first without the definition.
Result<> parse_query_and_options(Request& request, Arguments& arguments,
                                 const Definition* definition) {
  TRY(const Bytes query, arguments.text());
  request.queries.emplace_back(query);
  if (may_have_vector_clauses(query)) {
    Request first{request.command, request.defaults};
    TRY_DO(parse_options(first, arguments, nullptr));
    TRY_DO(parse_vector_clauses(request, first.options, definition));
  }
  TRY_DO(parse_options(request, arguments, definition));
  if (request.command == RequestKind::explanation)
    request.stages = {{.kind = Stage::Kind::arrange, .count = 1}};
  return {};
}

// Each shard lists its tags in order, and the stages merge these lists.
Result<> parse_tag_field(Request& request, Arguments& arguments, const Definition* definition) {
  TRY(const Bytes name, arguments.text());
  request.stages = {{.kind = Stage::Kind::group, .keys = {{0}}},
                    {.kind = Stage::Kind::arrange, .keys = {{0}}, .count = kAnyCount}};
  if (definition == nullptr) return {};
  const Field* const field = definition->find(name);
  if (field == nullptr) return fail_with_code("ATTR_BAD", "No such field");
  request.sort_field = definition->number_of(*field);
  return field->type == FieldType::tag ? Result<>() : fail_with_code("ATTR_BAD", "Not a tag field");
}

constexpr Option<Spelling> kSpellingOptions[] = {
    {"DISTANCE", "edits",
     "A proposal may differ from the word in so many characters, from 1 to 4. The default is 1.",
     set_integer<&Spelling::edits, 1, 4>},
    {"TERMS", "<INCLUDE | EXCLUDE> dictionary",
     "The words of this dictionary are proposed too, or count as correct.",
     [](Spelling& to, Arguments& words) -> Result<> {
       const std::optional<Bytes> way = words.take_any({"INCLUDE", "EXCLUDE"});
       if (!way) return fail("TERMS needs INCLUDE or EXCLUDE, and a dictionary");
       TRY((*way == "INCLUDE" ? to.included : to.excluded).emplace_back(), words.text());
       return {};
     }}};

Result<> parse_spelling(Request& request, Arguments& arguments) {
  TRY(request.queries.emplace_back(), arguments.text());
  while (!arguments.is_at_end()) {
    TRY(const bool is_known, parse_option(kSpellingOptions, request.spelling, arguments));
    if (!is_known) TRY_DO(parse_shared_option(request, arguments));
  }
  request.stages = {
      {.kind = Stage::Kind::group, .keys = {{0}, {1}}, .reductions = {{Reduction::Kind::sum, 2}}}};
  return {};
}

}  // namespace

std::vector<Described> describe_spelling_options() { return describe(kSpellingOptions); }

bool is_request(Bytes command) { return find_request(command).has_value(); }

Result<Request> parse_request(std::span<const Bytes> words, const Definition* definition,
                              const Defaults& defaults) {
  const std::optional<RequestKind> kind = find_request(words[0]);
  if (!kind) return fail(Errc::syntax);
  Request request{*kind, defaults};
  request.has_lines = equals_ignoring_case(words[0], "FT.EXPLAINCLI");
  Arguments arguments(words.subspan(1));
  TRY(request.index, arguments.text());
  request.options.is_strict = request.command == RequestKind::explanation;
  if (equals_ignoring_case(words[0], "FT.PROFILE")) TRY_DO(parse_profile(request, arguments));
  TRY_DO(request.command == RequestKind::hybrid     ? parse_hybrid(request, arguments, definition)
         : request.command == RequestKind::spelling ? parse_spelling(request, arguments)
         : request.command == RequestKind::tag_values
             ? parse_tag_field(request, arguments, definition)
             : parse_query_and_options(request, arguments, definition));
  if (request.profile != Request::Profile::none && request.cursor_count != 0)
    return fail("FT.PROFILE does not support cursors");
  return request;
}

}  // namespace banyan::search
