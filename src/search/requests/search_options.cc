// The options of FT.SEARCH.
#include <fmt/core.h>

#include "search/requests/options.h"

namespace banyan::search {
namespace {

// FILTER and GEOFILTER are older spellings of a range and a radius in the query.
Result<> add_filter_query(Request& request, Arguments& arguments, std::size_t bounds) {
  std::string query = "@";
  for (std::size_t i = 0; i <= bounds; ++i) {
    TRY(const Bytes word, arguments.text());
    for (const char c : word) {
      if (!is_word_byte(c) && (i == 0 || !Bytes("(+-.").contains(c))) query += '\\';
      query += c;
    }
    query += i == 0 ? ":[" : i < bounds ? " " : "]";
  }
  request.queries.push_back(std::move(query));
  return {};
}

Result<> parse_sorting(Request& request, Arguments& arguments, const Definition* definition) {
  TRY(const Bytes word, arguments.text());
  request.is_descending = arguments.take_any({"ASC", "DESC"}) == "DESC";
  const Bytes name = without_at_sign(word);
  request.sort_field.reset();
  request.sort_by = load_of_distance(name, request);
  if (request.sort_by) return {};
  request.sort_by = load_of(name, definition);
  if (definition == nullptr) return {};
  const Field* const field = definition->find(name);
  if (field == nullptr) return unknown_property(name);
  request.sort_field = definition->number_of(*field);
  request.sort_by->is_folded = field->is_sortable && !field->sorts_unfolded &&
                               !field->is_case_sensitive &&
                               !(definition->is_json && field->type == FieldType::tag);
  return {};
}

Result<> parse_limit(Request& request, Arguments& arguments) {
  TRY(const std::int64_t offset, arguments.integer(0, kResultsMax));
  TRY(const std::int64_t count, arguments.integer(0, kResultsMax - offset));
  request.offset = count == 0 ? 0 : static_cast<std::size_t>(offset);
  request.count = static_cast<std::size_t>(count);
  return {};
}

void add_returned(Request& request, Bytes name, Load load) {
  load.slot = kFirstReturnedSlot + request.loads.size();
  request.columns.push_back({std::string(name), load.slot, load.kind == Load::Kind::everything});
  load.is_number = false;  // a number is returned as it was written
  request.loads.push_back(std::move(load));
}

void add_content(Request& request, const std::optional<std::vector<NamedPath>>& returned,
                 const Definition* definition) {
  const auto add = [&](Bytes path, Bytes name) {
    add_returned(request, name,
                 load_of_distance(path, request).value_or(load_of(path, definition)));
  };
  if (returned) {
    for (const auto& [path, name] : *returned) add(path, name);
    return;
  }
  for (const Distance& distance : request.distances) add(distance.name, distance.name);
  if (request.sort_field) {
    const Bytes name = definition->fields[*request.sort_field].name;
    add(name, name);
  }
  add_returned(request, "", {Load::Kind::everything});
}

}  // namespace

Result<> parse_search(Request& request, Arguments& arguments, const Definition* definition) {
  std::optional<std::vector<NamedPath>> returned;
  while (!arguments.is_at_end()) {
    if (arguments.take("NOCONTENT")) {
      request.with_content = false;
    } else if (arguments.take("LIMIT")) {
      TRY_DO(parse_limit(request, arguments));
    } else if (arguments.take("RETURN")) {
      TRY(returned, parse_named_paths(arguments));
    } else if (arguments.take("SORTBY")) {
      TRY_DO(parse_sorting(request, arguments, definition));
    } else if (arguments.take("WITHSCORES")) {
      request.with_scores = true;
    } else if (arguments.take("WITHSORTKEYS")) {
      request.with_sort_keys = true;
    } else if (const auto filter = arguments.take_any({"FILTER", "GEOFILTER"})) {
      TRY_DO(add_filter_query(request, arguments, *filter == "FILTER" ? 2 : 4));
    } else if (const auto within = arguments.take_any({"INKEYS", "INFIELDS"})) {
      TRY(const std::span<const Bytes> names, arguments.list());
      if (*within == "INKEYS") request.keys.emplace(names.begin(), names.end());
      if (*within == "INFIELDS") request.options.fields.emplace(names.begin(), names.end());
    } else {
      TRY_DO(parse_shared_option(request, arguments));
    }
  }
  if (returned && returned->empty()) request.with_content = false;
  if (request.with_content) add_content(request, returned, definition);
  if (!request.nearest) return {};
  request.nearest->slot = kFirstReturnedSlot + request.loads.size();
  request.loads.push_back({.kind = Load::Kind::distance, .slot = request.nearest->slot});
  return {};
}

}  // namespace banyan::search
