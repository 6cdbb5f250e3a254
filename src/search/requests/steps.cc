#include "search/requests/steps.h"

#include <fmt/core.h>

#include <algorithm>

namespace banyan::search {
namespace {

constexpr Option<Steps> kSteps[] = {
    {"LOAD", "<* | count field [AS name] ...>",
     "Adds fields or paths to the rows. A field of the schema is also loaded when a step needs it.",
     [](Steps& steps, Arguments& words) { return steps.parse_load(words); }},
    {"ADDSCORES", "", "Adds the property `__score`.",
     [](Steps& steps, Arguments&) { return steps.add_load("__score", {Load::Kind::score}); }},
    {"APPLY", "expression [AS name]", "Adds the value of the expression to each row.",
     [](Steps& steps, Arguments& words) { return steps.parse_formula(words, Stage::Kind::apply); }},
    {"FILTER", "expression", "Keeps the rows for which the expression is true.",
     [](Steps& steps, Arguments& words) {
       return steps.parse_formula(words, Stage::Kind::filter);
     }},
    {"GROUPBY", "count property ... [REDUCE reducer count argument ... [AS name]] ...",
     "Makes one row of all those that agree in these properties.",
     [](Steps& steps, Arguments& words) { return steps.parse_group(words); }},
    {"SORTBY", "count property [ASC | DESC] ... [MAX count]",
     "Sorts the rows, and keeps ten of them unless MAX or LIMIT says otherwise.",
     [](Steps& steps, Arguments& words) { return steps.parse_sort(words); }},
    {"LIMIT", "offset count", "Keeps a page of the rows.",
     [](Steps& steps, Arguments& words) { return steps.parse_limit(words); }},
    {"WITHCURSOR", "[COUNT count] [MAXIDLE milliseconds]",
     "Returns the first rows, and a cursor from which `FT.CURSOR READ` gets the others.",
     [](Steps& steps, Arguments& words) { return steps.parse_cursor(words); }}};

}  // namespace

std::vector<Described> describe_steps() { return describe(kSteps); }

// The distance of a KNN clause gets the slot 0.
Result<> parse_aggregation(Request& request, Arguments& arguments, const Definition* definition) {
  Steps steps(request, definition);
  for (const Distance& each : request.distances)
    TRY_DO(steps.add_load(each.name, *load_of_distance(each.name, request)));
  while (!arguments.is_at_end()) {
    TRY(const bool is_step, steps.parse_step(arguments));
    if (!is_step) TRY_DO(parse_shared_option(request, arguments));
  }
  steps.finish();
  return {};
}

void Steps::begin_with_fused_rows() {
  is_fused_ = shows_defaults_ = true;
  request_.columns = hidden_ = {{"__key", kFusedKeySlot}, {"__score", kFusedScoreSlot}};
  next_slot_ = kFusedSlots;
}

Result<> Steps::name_slot(Bytes name, std::size_t slot) {
  if (const Column* const known = find_property(name); known != nullptr && known->slot != slot)
    return fail_as_redis(
        fmt::format("Property `{}` specified more than once", name.substr(0, 128)));
  if (is_fused_ && slot == kFusedScoreSlot && name != "__score" && shows_defaults_)
    std::erase_if(request_.columns, [](const Column& each) { return each.name == "__score"; });
  if (std::ranges::count(request_.columns, name, &Column::name) == 0)
    request_.columns.push_back({std::string(name), slot});
  return {};
}

Result<bool> Steps::parse_step(Arguments& arguments) {
  TRY(const bool is_step, parse_option(kSteps, *this, arguments));
  if (request_.stages.size() <= kStagesMax && request_.columns.size() <= kColumnsMax)
    return is_step;
  return fail(fmt::format("an aggregation may have at most {} steps and {} properties", kStagesMax,
                          kColumnsMax));
}

// From dialect 3 on, a path gives all its matches. A step still computes with the first.
void Steps::finish() {
  for (Load& load : request_.loads)
    load.is_array = request_.options.dialect >= 3 && !used_.contains(load.slot);
  if (request_.defaults.aggregated_max >= INT32_MAX || arrangement_) return;
  arrangement().count = static_cast<std::size_t>(request_.defaults.aggregated_max);
}

const Column* Steps::find_property(Bytes name) const {
  for (const std::vector<Column>* const list : {&std::as_const(request_.columns), &hidden_})
    for (const Column& column : *list)
      if (column.name == name && !column.is_everything) return &column;
  return nullptr;
}

std::size_t Steps::column_for(Bytes name) {
  const Column* const known = find_property(name);
  const std::size_t slot = known != nullptr ? known->slot : next_slot_++;
  (void)name_slot(name, slot);
  return slot;
}

Result<> Steps::add_load(Bytes name, Load load) {
  if (is_grouped_) return fail("LOAD and ADDSCORES must come before GROUPBY");
  const bool is_known = find_property(name) != nullptr;
  load.slot = column_for(name);
  if (!is_known) request_.loads.push_back(std::move(load));
  return {};
}

Result<Bytes> Steps::bare_name(Bytes word, Bytes step) const {
  if (!is_fused_ || word.starts_with('@') || word.starts_with('$')) return without_at_sign(word);
  return fail_with_code(
      "PARSE_ARGS",
      fmt::format(
          "Missing prefix: name requires '@' prefix, JSON path require '$' prefix, got: {} in {}",
          word.substr(0, 128), step));
}

Result<> Steps::parse_load(Arguments& arguments) {
  if (!is_grouped_ && std::exchange(shows_defaults_, false))
    std::erase_if(request_.columns, [](const Column& each) {
      return each.name == "__key" || each.name == "__score";
    });
  if (!arguments.take("*")) {
    TRY(const std::vector<NamedPath> paths, parse_named_paths(arguments));
    for (const auto& [path, name] : paths) {
      TRY(const Bytes bare, bare_name(path, "LOAD"));
      TRY_DO(add_load(without_at_sign(name), load_of(bare, definition_)));
    }
  } else if (!std::exchange(has_everything_, true)) {
    TRY_DO(add_load("*", load_of_everything(definition_)));
    request_.columns.back().is_everything = true;
  }
  return {};
}

// A field of the schema is loaded when a step needs it. After LOAD *, a formula sees what that
// has loaded, which for JSON is only the whole document.
Result<std::size_t> Steps::slot_of(Bytes name, bool is_in_formula) {
  if (is_fused_ && is_in_formula && !shows_defaults_ && name == "__score" &&
      std::ranges::count(request_.columns, name, &Column::name) == 0)
    return unknown_property(name);
  if (const Column* const column = find_property(name)) {
    if (!is_grouped_) used_.insert(column->slot);
    return column->slot;
  }
  if (is_grouped_) return unknown_property(name);
  if (name == kMatchedTerms) {
    request_.loads.push_back({.kind = Load::Kind::matched_terms, .slot = next_slot_});
    return hidden_.emplace_back(std::string(name), next_slot_++).slot;
  }
  Load load = load_of(name, definition_);
  if (definition_ != nullptr && load.kind != Load::Kind::key) {
    const Field* const field = definition_->find(name);
    const bool is_sortable = field != nullptr && field->is_sortable;
    const bool is_known = has_everything_ && !definition_->is_json ? true
                          : has_everything_ && is_in_formula       ? is_sortable
                                                                   : field != nullptr;
    if (!is_known) return unknown_property(name);
    load.is_folded =
        is_sortable && field->sorts_folded() && !has_everything_ && !definition_->is_json;
  }
  TRY_DO(add_load(name, std::move(load)));
  return *used_.insert(request_.columns.back().slot).first;
}

Result<std::size_t> Steps::slot_of_word(Bytes word, Bytes step) {
  TRY(const Bytes name, bare_name(word, step));
  return slot_of(name);
}

Result<> Steps::parse_formula(Arguments& arguments, Stage::Kind kind) {
  TRY(const Bytes text, arguments.text());
  Stage stage{kind};
  TRY(stage.expression, parse_expression(text, [this](Bytes name) { return slot_of(name, true); }));
  if (kind == Stage::Kind::apply) {
    TRY(const Bytes name, arguments.take("AS") ? arguments.text() : text);
    stage.slot = column_for(name);
  }
  request_.stages.push_back(std::move(stage));
  return {};
}

Result<> Steps::parse_group(Arguments& arguments) {
  TRY(const std::span<const Bytes> names, arguments.list());
  Stage stage{.kind = Stage::Kind::group, .groups_max = request_.defaults.groups_max};
  std::vector<Column> columns;
  for (const Bytes word : names.first(std::min(names.size(), kColumnsMax + 1))) {
    if (is_fused_ && !word.starts_with('@'))
      return fail_with_code(
          "PARSE_ARGS",
          fmt::format("Bad arguments for GROUPBY: Unknown property `{0}`. Did you mean `@{0}`?",
                      word.substr(0, 128)));
    TRY(const std::size_t slot, slot_of(without_at_sign(word)));
    stage.keys.push_back({slot});
    columns.push_back({std::string(without_at_sign(word)), columns.size()});
  }
  while (columns.size() <= kColumnsMax && arguments.take("REDUCE")) {
    TRY(const Bytes reducer, arguments.text());
    TRY(const std::span<const Bytes> operands, arguments.list());
    TRY(Reduction reduction, parse_reduction(reducer, operands));
    stage.reductions.push_back(std::move(reduction));
    std::string generated = "__generated_alias" + lower(reducer);
    for (const Bytes& operand : operands)
      generated += (&operand == operands.data() ? "" : ",") + lower(without_at_sign(operand));
    TRY(const Bytes name, arguments.take("AS") ? arguments.text() : Bytes(generated));
    columns.push_back({std::string(name), columns.size()});
  }
  request_.stages.push_back(std::move(stage));
  request_.columns = std::move(columns);
  next_slot_ = request_.columns.size();
  hidden_.clear();
  is_grouped_ = true;
  arrangement_.reset();
  return {};
}

Stage& Steps::arrangement() {
  constexpr std::int64_t kSortedByDefault = 10;
  if (!arrangement_) {
    arrangement_ = request_.stages.size();
    request_.stages.push_back({.kind = Stage::Kind::arrange,
                               .count = static_cast<std::size_t>(
                                   std::min(kSortedByDefault, request_.defaults.aggregated_max))});
  }
  return request_.stages[*arrangement_];
}

Result<std::vector<SortKey>> Steps::parse_sort_keys(Arguments& arguments) {
  TRY(const std::span<const Bytes> words, arguments.list());
  std::vector<SortKey> keys;
  for (Arguments list(words); !list.is_at_end() && keys.size() <= kColumnsMax;) {
    TRY(const std::size_t slot, slot_of_word(*list.text(), "SORTBY"));
    keys.push_back({slot, list.take_any({"ASC", "DESC"}) == "DESC"});
  }
  return keys;
}

Result<> Steps::parse_sort(Arguments& arguments) {
  if (arrangement_ && !arrangement().keys.empty())
    return fail("only one SORTBY is allowed between two groupings");
  if (arrangement_ && *arrangement_ + 1 != request_.stages.size()) arrangement_.reset();
  TRY(std::vector<SortKey> keys, parse_sort_keys(arguments));
  arrangement().keys = std::move(keys);
  if (!arguments.take("MAX")) return {};
  TRY(const std::int64_t count, arguments.integer(0, request_.defaults.aggregated_max));
  if (count != 0) arrangement().count = static_cast<std::size_t>(count);
  return {};
}

Result<> Steps::parse_limit(Arguments& arguments) {
  TRY(const std::int64_t offset, arguments.integer(0, kAnyCount));
  TRY(const std::int64_t count, arguments.integer(0, request_.defaults.aggregated_max));
  arrangement().offset = static_cast<std::size_t>(offset);
  arrangement().count = static_cast<std::size_t>(count);
  return {};
}

Result<> Steps::parse_cursor(Arguments& arguments) {
  request_.cursor_count = 1000;
  while (const auto option = arguments.take_any({"COUNT", "MAXIDLE"})) {
    TRY(const std::int64_t number, arguments.integer(1, INT32_MAX));
    if (*option == "COUNT") request_.cursor_count = static_cast<std::size_t>(number);
    if (*option == "MAXIDLE")
      request_.cursor_idle_max =
          std::min(request_.cursor_idle_max, std::chrono::milliseconds(number));
  }
  return {};
}

}  // namespace banyan::search
