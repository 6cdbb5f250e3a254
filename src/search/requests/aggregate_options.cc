// The options and the steps of FT.AGGREGATE.
#include <fmt/core.h>

#include <algorithm>

#include "search/requests/options.h"

namespace banyan::search {
namespace {

class AggregationParser {
 public:
  AggregationParser(Request& request, Arguments& arguments, const Definition* definition)
      : request_(request), arguments_(arguments), definition_(definition) {}

  // The distance of a KNN clause thus gets the slot 0.
  Result<> parse() {
    for (const Distance& each : request_.distances)
      TRY_DO(add_load(each.name, *load_of_distance(each.name, request_)));
    while (!arguments_.is_at_end()) {
      TRY_DO(parse_step());
      if (request_.stages.size() > kStagesMax || request_.columns.size() > kColumnsMax)
        return fail(fmt::format("an aggregation may have at most {} steps and {} properties",
                                kStagesMax, kColumnsMax));
    }
    return {};
  }

 private:
  // As in Redis, SORTBY keeps so many rows unless MAX or LIMIT says otherwise.
  static constexpr std::size_t kSortedByDefault = 10;
  static constexpr std::int64_t kAnyCount = std::int64_t{1} << 53;

  Result<> parse_step() {
    if (arguments_.take("LOAD")) return parse_load();
    if (arguments_.take("GROUPBY")) return parse_group();
    if (arguments_.take("SORTBY")) return parse_sort();
    if (arguments_.take("WITHCURSOR")) return parse_cursor();
    if (const auto step = arguments_.take_any({"APPLY", "FILTER"}))
      return parse_formula(*step == "APPLY" ? Stage::Kind::apply : Stage::Kind::filter);
    if (arguments_.take("ADDSCORES")) return add_load("__score", {Load::Kind::score});
    if (!arguments_.take("LIMIT")) return parse_shared_option(request_, arguments_);
    TRY(const std::int64_t offset, arguments_.integer(0, kAnyCount));
    TRY(const std::int64_t count, arguments_.integer(0, kAnyCount));
    arrangement().offset = static_cast<std::size_t>(offset);
    arrangement().count = static_cast<std::size_t>(count);
    return {};
  }

  const Column* find_column(Bytes name) const {
    const auto found = std::ranges::find_if(request_.columns, [name](const Column& column) {
      return column.name == name && !column.is_everything;
    });
    return found == request_.columns.end() ? nullptr : &*found;
  }
  std::size_t column_for(Bytes name) {
    if (const Column* const column = find_column(name)) return column->slot;
    request_.columns.push_back({std::string(name), request_.columns.size()});
    return request_.columns.back().slot;
  }

  Result<> add_load(Bytes name, Load load) {
    if (is_grouped_) return fail("LOAD and ADDSCORES must come before GROUPBY");
    if (find_column(name) != nullptr) return {};
    load.slot = column_for(name);
    request_.loads.push_back(std::move(load));
    return {};
  }

  Result<> parse_load() {
    if (!arguments_.take("*")) {
      TRY(const std::vector<NamedPath> paths, parse_named_paths(arguments_));
      for (const auto& [path, name] : paths)
        TRY_DO(add_load(without_at_sign(name), load_of(without_at_sign(path), definition_)));
    } else if (!std::exchange(has_everything_, true)) {
      TRY_DO(add_load("*", {Load::Kind::everything}));
      request_.columns.back().is_everything = true;
    }
    return {};
  }

  // A field of the schema is loaded when a step needs it. After LOAD *, a formula sees what that
  // has loaded, which for JSON is only the whole document.
  Result<std::size_t> slot_of(Bytes name, bool is_in_formula = false) {
    if (const Column* const column = find_column(name)) return column->slot;
    if (is_grouped_) return unknown_property(name);
    Load load = load_of(name, definition_);
    if (definition_ != nullptr && load.kind != Load::Kind::key) {
      const Field* const field = definition_->find(name);
      const bool is_sortable = field != nullptr && field->is_sortable;
      const bool is_known = has_everything_ && !definition_->is_json ? true
                            : has_everything_ && is_in_formula       ? is_sortable
                                                                     : field != nullptr;
      if (!is_known) return unknown_property(name);
      load.is_folded = is_sortable && !field->sorts_unfolded && !field->is_case_sensitive &&
                       !has_everything_ && !(definition_->is_json && field->type == FieldType::tag);
    }
    TRY_DO(add_load(name, std::move(load)));
    return request_.columns.back().slot;
  }

  Result<> parse_formula(Stage::Kind kind) {
    TRY(const Bytes text, arguments_.text());
    Stage stage{kind};
    TRY(stage.expression,
        parse_expression(text, [this](Bytes name) { return slot_of(name, true); }));
    if (kind == Stage::Kind::apply) {
      TRY(const Bytes name, arguments_.take("AS") ? arguments_.text() : text);
      stage.slot = column_for(name);
    }
    request_.stages.push_back(std::move(stage));
    return {};
  }

  Result<> parse_group() {
    TRY(const std::span<const Bytes> names, arguments_.list());
    Stage stage{Stage::Kind::group};
    std::vector<Column> columns;
    for (const Bytes word : names.first(std::min(names.size(), kColumnsMax + 1))) {
      TRY(const std::size_t slot, slot_of(without_at_sign(word)));
      stage.keys.push_back({slot});
      columns.push_back({std::string(without_at_sign(word)), columns.size()});
    }
    while (columns.size() <= kColumnsMax && arguments_.take("REDUCE")) {
      TRY(const Bytes reducer, arguments_.text());
      TRY(const std::span<const Bytes> operands, arguments_.list());
      TRY(const Reduction reduction, parse_reduction(reducer, operands));
      stage.reductions.push_back(reduction);
      std::string generated = "__generated_alias" + lower(reducer);
      for (const Bytes& operand : operands)
        generated += (&operand == operands.data() ? "" : ",") + lower(without_at_sign(operand));
      TRY(const Bytes name, arguments_.take("AS") ? arguments_.text() : Bytes(generated));
      columns.push_back({std::string(name), columns.size()});
    }
    request_.stages.push_back(std::move(stage));
    request_.columns = std::move(columns);
    is_grouped_ = true;
    arrangement_.reset();
    return {};
  }

  Result<Reduction> parse_reduction(Bytes name, std::span<const Bytes> words) {
    const std::optional<Reduction::Kind> kind = find_reducer(name);
    if (!kind) return unsupported(fmt::format("the reducer {}", name));
    Reduction reduction{*kind};
    Arguments operands(words);
    const auto next_slot = [&]() -> Result<std::size_t> {
      if (operands.is_at_end()) return fail(fmt::format("the reducer {} needs a property", name));
      return slot_of(without_at_sign(*operands.text()));
    };
    if (*kind != Reduction::Kind::count) {
      TRY(reduction.slot, next_slot());
    }
    if (*kind == Reduction::Kind::quantile) {
      TRY(reduction.fraction, operands.real(0, 1));
    }
    if (*kind == Reduction::Kind::first && operands.take("BY")) {
      TRY(const std::size_t slot, next_slot());
      reduction.by = {slot, operands.take_any({"ASC", "DESC"}) == "DESC"};
    }
    if (!operands.is_at_end()) return operands.unknown();
    return reduction;
  }

  // As in Redis, all SORTBY and LIMIT steps between two groupings form one stage.
  Stage& arrangement() {
    if (!arrangement_) {
      arrangement_ = request_.stages.size();
      request_.stages.push_back({.kind = Stage::Kind::arrange, .count = kSortedByDefault});
    }
    return request_.stages[*arrangement_];
  }

  Result<> parse_sort() {
    TRY(const std::span<const Bytes> words, arguments_.list());
    if (arrangement_ && !arrangement().keys.empty())
      return fail("only one SORTBY is allowed between two groupings");
    if (arrangement_ && *arrangement_ + 1 != request_.stages.size()) arrangement_.reset();
    std::vector<SortKey> keys;
    for (Arguments list(words); !list.is_at_end() && keys.size() <= kColumnsMax;) {
      TRY(const std::size_t slot, slot_of(without_at_sign(*list.text())));
      keys.push_back({slot, list.take_any({"ASC", "DESC"}) == "DESC"});
    }
    arrangement().keys = std::move(keys);
    if (!arguments_.take("MAX")) return {};
    TRY(const std::int64_t count, arguments_.integer(0, kAnyCount));
    if (count != 0) arrangement().count = static_cast<std::size_t>(count);
    return {};
  }

  Result<> parse_cursor() {
    request_.cursor_count = 1000;
    while (const auto option = arguments_.take_any({"COUNT", "MAXIDLE"})) {
      TRY(const std::int64_t number, arguments_.integer(1, INT32_MAX));
      if (*option == "COUNT") request_.cursor_count = static_cast<std::size_t>(number);
      if (*option == "MAXIDLE")
        request_.cursor_idle_max =
            std::min(request_.cursor_idle_max, std::chrono::milliseconds(number));
    }
    return {};
  }

  Request& request_;
  Arguments& arguments_;
  const Definition* const definition_;
  bool is_grouped_ = false, has_everything_ = false;
  std::optional<std::size_t> arrangement_;  // its number among the stages
};

}  // namespace

Result<> parse_aggregation(Request& request, Arguments& arguments, const Definition* definition) {
  return AggregationParser(request, arguments, definition).parse();
}

}  // namespace banyan::search
