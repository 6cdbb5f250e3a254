// The options of FT.SEARCH.
#include <fmt/core.h>

#include "search/requests/options.h"

namespace banyan::search {
namespace {

// The options whose meaning depends on others are bound when all have been read.
struct SearchDraft : Request {
  std::optional<std::vector<NamedPath>> returned = {};
  std::optional<Bytes> sorted = {};
  bool with_payloads = false, with_reasons = false;
};

// FILTER and GEOFILTER are older spellings of a range and a radius in the query.
template <std::size_t kBounds>
Result<> add_filter_query(SearchDraft& request, Arguments& arguments) {
  std::string query = "@";
  for (std::size_t i = 0; i <= kBounds; ++i) {
    TRY(const Bytes word, arguments.text());
    for (const char c : word) {
      if (!is_word_byte(c) && (i == 0 || !Bytes("(+-.").contains(c))) query += '\\';
      query += c;
    }
    query += i == 0 ? ":[" : i < kBounds ? " " : "]";
  }
  request.queries.push_back(std::move(query));
  return {};
}

Result<> parse_limit(SearchDraft& request, Arguments& arguments) {
  TRY(const std::int64_t offset, arguments.integer(0, request.defaults.results_max));
  TRY(const std::int64_t count, arguments.integer(0, request.defaults.results_max - offset));
  request.offset = count == 0 ? 0 : static_cast<std::size_t>(offset);
  request.count = static_cast<std::size_t>(count);
  return {};
}

constexpr Option<Marking> kSummaryOptions[] = {
    {"FRAGS", "", "", set_integer<&Marking::fragments, 0, UINT16_MAX>},
    {"LEN", "", "", set_integer<&Marking::words, 0, UINT16_MAX>},
    {"SEPARATOR", "", "", set_text<&Marking::separator>}};

template <bool kIsSummary>
Result<> parse_marking(SearchDraft& request, Arguments& arguments) {
  constexpr std::size_t kTagBytesMax = 1024;
  Marking& marking = request.markings.emplace_back(kIsSummary);
  if (arguments.take("FIELDS")) {
    TRY(const std::span<const Bytes> names, arguments.list());
    marking.fields.assign(names.begin(), names.end());
  }
  for (bool has_more = kIsSummary; has_more;) {
    TRY(has_more, parse_option(kSummaryOptions, marking, arguments));
  }
  if (!kIsSummary && arguments.take("TAGS")) {
    TRY(marking.open, arguments.text());
    TRY(marking.close, arguments.text());
  }
  if (std::max({marking.open.size(), marking.close.size(), marking.separator.size()}) >
      kTagBytesMax)
    return fail(fmt::format("a tag or a separator may have at most {} bytes", kTagBytesMax));
  if (request.markings.size() > kStagesMax)
    return fail("a query has too many clauses HIGHLIGHT and SUMMARIZE");
  return {};
}

constexpr Option<SearchDraft> kSearchOptions[] = {
    {"LIMIT", "offset count", "The page of the results. The default is the first ten.",
     parse_limit},
    {"NOCONTENT", "", "Only the names of the keys are returned.",
     set_flag<&Request::with_content, false>},
    {"RETURN", "count field [AS name] ...", "Only these fields or paths are returned.",
     [](SearchDraft& to, Arguments& words) -> Result<> {
       TRY(to.returned, parse_named_paths(words));
       return {};
     }},
    {"SORTBY", "field [ASC | DESC]", "Sorts by a field or a distance instead of the score.",
     [](SearchDraft& to, Arguments& words) -> Result<> {
       TRY(to.sorted, words.text());
       return to.is_descending = words.take_any({"ASC", "DESC"}) == "DESC", Result<>();
     }},
    {"WITHSCORES", "", "Each result has its score.", set_flag<&Request::with_scores>},
    {"EXPLAINSCORE", "", "With WITHSCORES, each score comes with its calculation.",
     set_flag<&SearchDraft::with_reasons>},
    {"WITHPAYLOADS", "", "Each result has its payload.", set_flag<&SearchDraft::with_payloads>},
    {"WITHSORTKEYS", "", "Each result has the value by which it was sorted.",
     set_flag<&Request::with_sort_keys>},
    {"HIGHLIGHT", "[FIELDS count field ...] [TAGS open close]",
     "Puts tags around the words that the query has found. The default is `<b>` and `</b>`.",
     parse_marking<false>},
    {"SUMMARIZE", "[FIELDS count field ...] [FRAGS count] [LEN words] [SEPARATOR text]",
     "Returns only the passages around these words, by default three of about 20 words.",
     parse_marking<true>},
    {"INKEYS", "count key ...", "Only these keys can match.",
     [](SearchDraft& to, Arguments& words) -> Result<> {
       TRY(const std::span<const Bytes> names, words.list());
       return to.keys.emplace(names.begin(), names.end()), Result<>();
     }},
    {"INFIELDS", "count field ...", "Words are searched only in these fields.",
     [](SearchDraft& to, Arguments& words) -> Result<> {
       TRY(const std::span<const Bytes> names, words.list());
       return to.options.fields.emplace(names.begin(), names.end()), Result<>();
     }},
    {"FILTER", "field low high", "The older form of `@field:[low high]`.", add_filter_query<2>},
    {"GEOFILTER", "field longitude latitude radius unit",
     "The older form of `@field:[longitude latitude radius unit]`.", add_filter_query<4>}};

Result<> bind_sorting(Request& request, Bytes name, const Definition* definition) {
  request.sort_by = load_of_distance(name, request);
  if (request.sort_by) return {};
  request.sort_by = load_of(name, definition);
  if (definition == nullptr) return {};
  const Field* const field = definition->find(name);
  if (field == nullptr) return unknown_property(name);
  request.sort_field = definition->number_of(*field);
  request.sort_by->is_folded = field->sorts_folded() && !definition->is_json;
  return {};
}

std::size_t add_load(Request& request, Load load) {
  load.slot = kFirstReturnedSlot + request.loads.size();
  return request.loads.emplace_back(std::move(load)).slot;
}

void add_content(SearchDraft& request, const Definition* definition) {
  const auto add_returned = [&](Bytes name, Load load) {
    load.is_number = false;  // a number is returned as it was written
    load.is_array = request.options.dialect >= 3 && request.markings.empty();
    const bool is_everything = load.kind == Load::Kind::everything;
    request.columns.push_back(
        {std::string(name), add_load(request, std::move(load)), is_everything});
  };
  const auto add = [&](Bytes path, Bytes name) {
    add_returned(name, load_of_distance(path, request).value_or(load_of(path, definition)));
  };
  if (request.returned) {
    for (const auto& [path, name] : *request.returned) add(path, name);
    return;
  }
  for (const Distance& distance : request.distances) add(distance.name, distance.name);
  if (request.sort_field) {
    const Bytes name = definition->fields[*request.sort_field].name;
    add(name, name);
  }
  add_returned("", load_of_everything(definition));
}

Result<> bind_markings(SearchDraft& request, const Definition& definition) {
  if (!definition.has_offsets || !definition.has_highlights)
    return fail_with_code(
        "PARSE_ARGS",
        "Cannot use highlight/summarize because NOOFFSETS or NOHL was specified at index level");
  if (definition.is_json && !request.returned && request.with_content)
    return fail_with_code(
        "PARSE_ARGS",
        "HIGHLIGHT/SUMMARIZE on JSON indexes requires RETURN with explicit field names");
  for (const Marking& marking : request.markings)
    for (const std::string& name : marking.fields)
      if (definition.find(name) == nullptr &&
          std::ranges::count(request.columns, name, &Column::name) == 0)
        return fail_with_code("PROP_NOT_FOUND",
                              fmt::format("No such property `{}`", name.substr(0, 128)));
  request.language_slot = add_load(request, {.path = std::string(definition.language_path())});
  return {};
}

Result<> bind(SearchDraft& request, const Definition* definition) {
  if (request.sorted) TRY_DO(bind_sorting(request, without_at_sign(*request.sorted), definition));
  if (request.returned && request.returned->empty()) request.with_content = false;
  if (request.with_content) add_content(request, definition);
  if (request.nearest) request.nearest->slot = add_load(request, {Load::Kind::distance});
  if (request.with_reasons && !request.with_scores)
    return fail_with_code("PARSE_ARGS", "EXPLAINSCORE must be accompanied with WITHSCORES");
  if (request.with_reasons) request.reason_slot = add_load(request, {Load::Kind::reason});
  if (definition == nullptr) return {};
  if (request.with_payloads)
    request.payload_slot = add_load(request, {.path = std::string(definition->payload_path())});
  return request.markings.empty() ? Result<>() : bind_markings(request, *definition);
}

}  // namespace

std::vector<Described> describe_search_options() { return describe(kSearchOptions); }

Result<> parse_search(Request& request, Arguments& arguments, const Definition* definition) {
  SearchDraft draft{std::move(request)};
  draft.count = std::min(draft.count, static_cast<std::size_t>(draft.defaults.results_max));
  while (!arguments.is_at_end()) {
    TRY(const bool is_known, parse_option(kSearchOptions, draft, arguments));
    if (is_known) continue;
    if (arguments.take("ADDSCORES"))
      return fail_with_code("PARSE_ARGS", "ADDSCORES is not supported on FT.SEARCH");
    TRY_DO(parse_shared_option(draft, arguments));
  }
  TRY_DO(bind(draft, definition));
  request = std::move(static_cast<Request&>(draft));
  return {};
}

}  // namespace banyan::search
