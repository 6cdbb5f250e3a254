#include "data/time_series/queries/label_query.h"

#include <algorithm>
#include <ranges>

namespace banyan::time_series {
namespace {

std::optional<Condition> parse_condition(Bytes word) {
  const std::size_t sign = word.find('=');
  if (sign == Bytes::npos) return std::nullopt;
  Condition it{word.substr(0, sign)};
  const bool is_unequal = it.label.ends_with('!');
  if (is_unequal) it.label.remove_suffix(1);
  const Bytes value = word.substr(sign + 1);
  it.takes_any_value = value.empty();
  it.is_wanted = is_unequal == it.takes_any_value;
  if (it.label.empty() || (value.starts_with('(') && !value.ends_with(')'))) return std::nullopt;
  if (!value.starts_with('(')) {
    it.values = {value};
    return it;
  }
  for (const auto each : std::views::split(value.substr(1, value.size() - 2), ',')) {
    if (each.empty()) return std::nullopt;
    it.values.emplace_back(each);
  }
  std::ranges::sort(it.values);
  it.values.erase(std::ranges::unique(it.values).begin(), it.values.end());
  return it;
}

Result<> read_filter(Words words, LabelQuery& query) {
  for (const Bytes word : words) {
    std::optional<Condition> condition = parse_condition(word);
    if (!condition) return refuse("failed parsing labels");
    query.conditions.push_back(*std::move(condition));
  }
  if (std::ranges::none_of(query.conditions, &Condition::selects))
    return refuse("please provide at least one matcher");
  return {};
}

std::size_t find_word(Words words, std::size_t from, Bytes wanted) {
  while (from < words.size() && !equals_ignoring_case(words[from], wanted)) ++from;
  return from;
}

// Returns the position of the option FILTER, or the end. A label may have the same name, but no
// condition follows that.
std::size_t find_filter(Words words) {
  for (std::size_t at = 0; at + 1 < words.size(); ++at)
    if (equals_ignoring_case(words[at], "FILTER") && words[at + 1].contains('=')) return at;
  return find_word(words, 0, "FILTER");
}

// Among the names of labels, a word is an option only if the arguments of that option follow it.
bool begins_with_range_option(Words words) {
  const auto is = [&](std::size_t at, Bytes name) {
    return at < words.size() && equals_ignoring_case(words[at], name);
  };
  const auto is_number = [&](std::size_t at) {
    return at < words.size() && parse_double(words[at]).has_value();
  };
  if (is(0, "COUNT") || is(0, "FILTER_BY_VALUE") || is(0, "FILTER_BY_TS")) return is_number(1);
  if (is(0, "AGGREGATION")) return is_number(2);
  if (is(0, "ALIGN"))
    return is_number(1) || is(1, "-") || is(1, "+") ||
           ((is(1, "START") || is(1, "END")) && (is(2, "AGGREGATION") || is(2, "COUNT")));
  return is(0, "GROUPBY") && is(2, "REDUCE");
}

// `words` end before FILTER. Returns the position after the labels.
Result<std::size_t> read_shown_labels(Words words, std::size_t at, LabelQuery& query) {
  constexpr std::size_t kShownMax = 50;
  query.shown_labels.clear();
  for (; at < words.size() && !equals_ignoring_case(words[at], "WITHLABELS"); ++at) {
    if (query.kind == LabelQuery::Kind::range && begins_with_range_option(words.subspan(at))) break;
    query.shown_labels.push_back(words[at]);
  }
  if (query.shown_labels.size() > kShownMax) return refuse("reached max size for SELECT_LABELS");
  if (query.shown_labels.empty()) return refuse("SELECT_LABELS should have at least 1 parameter");
  return at;
}

// Returns the position of FILTER, or the end.
Result<std::size_t> read_options(Words words, RangeParser* range, LabelQuery& query) {
  std::size_t at = range != nullptr ? 3 : 1;
  const auto is = [&](Bytes name) { return equals_ignoring_case(words[at], name); };
  const std::size_t filter = at + find_filter(words.subspan(at));
  while (at < filter) {
    if (is("SELECTED_LABELS")) {
      TRY(at, read_shown_labels(words.first(filter), at + 1, query));
    } else if (is("GROUPBY") && filter < words.size()) {
      return refuse("GROUPBY should always come after filter");
    } else if (range != nullptr && !is("WITHLABELS")) {
      TRY(at, range->read_option(at, query.range));
    } else {
      query.shows_all_labels |= is("WITHLABELS");
      query.range.wants_latest |= is("LATEST");
      ++at;
    }
  }
  if (query.shows_all_labels && !query.shown_labels.empty())
    return refuse("cannot accept WITHLABELS and SELECT_LABELS together");
  return at == filter ? filter : words.size();  // an option may have taken FILTER for its argument
}

// `words` begin with GROUPBY.
Result<> read_grouping(Bytes command, Words words, LabelQuery& query) {
  if (words.size() != 4 || !equals_ignoring_case(words[2], "REDUCE"))
    return wrong_word_count(command);
  const std::optional<Aggregator> reducer = config::parse_aggregator(words[3]);
  if (!reducer || !Accumulator{*reducer}.ignores_order()) return refuse("Invalid reducer type");
  if (query.range.aggregators.size() > 1)
    return refuse("GROUPBY is not allowed when multiple aggregators are specified");
  query.group_label = words[1];
  query.reducer = *reducer;
  return {};
}

Result<> read_range_command(Words words, LabelQuery& query) {
  if (words.size() < 4) return wrong_word_count(words[0]);
  RangeParser range(words, 1);
  TRY_DO(range.begin(query.range));
  TRY(const std::size_t filter, read_options(words, &range, query));
  TRY_DO(range.end(query.range));
  if (filter == words.size()) return refuse("missing FILTER argument");
  const std::size_t grouping = find_word(words, filter, "GROUPBY");
  if (grouping == filter + 1) return refuse("missing labels for filter argument");
  TRY_DO(read_filter(words.first(grouping).subspan(filter + 1), query));
  return grouping == words.size() ? Result<>()
                                  : read_grouping(words[0], words.subspan(grouping), query);
}

}  // namespace

bool Condition::is_met_by(const Identity& series) const {
  return is_wanted == series.any_label([this](const Label& each) {
    return same_bytes(each.name, label) &&
           (takes_any_value || std::ranges::binary_search(values, each.value));
  });
}

bool LabelQuery::matches(const Identity& series) const {
  return std::ranges::all_of(conditions, [&](const Condition& it) { return it.is_met_by(series); });
}

bool is_label_query(Bytes command) {
  constexpr Bytes kNames[] = {"TS.MRANGE", "TS.MREVRANGE", "TS.MGET", "TS.QUERYINDEX"};
  return find_word(kNames, 0, command) < std::size(kNames);
}

Result<LabelQuery> parse_label_query(Words words) {
  LabelQuery query;
  if (words.size() < 2) return wrong_word_count(words[0]);
  if (equals_ignoring_case(words[0], "TS.QUERYINDEX")) {
    TRY_DO(read_filter(words.subspan(1), query));
  } else if (equals_ignoring_case(words[0], "TS.MGET")) {
    query.kind = LabelQuery::Kind::last_sample;
    TRY(const std::size_t filter, read_options(words, nullptr, query));
    if (words.size() < 3 || filter == words.size()) return wrong_word_count(words[0]);
    TRY_DO(read_filter(words.subspan(filter + 1), query));
  } else {
    query.kind = LabelQuery::Kind::range;
    query.range.is_reverse = equals_ignoring_case(words[0], "TS.MREVRANGE");
    TRY_DO(read_range_command(words, query));
  }
  return query;
}

}  // namespace banyan::time_series
