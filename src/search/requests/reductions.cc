// The part of Steps (steps.h) that reads the arguments of reducers.
#include <fmt/core.h>

#include "search/requests/steps.h"

namespace banyan::search {

Result<Reduction> Steps::parse_reduction(Bytes name, std::span<const Bytes> words) {
  using Kind = Reduction::Kind;
  constexpr std::int64_t kSampleMax = 1000;
  const std::optional<Kind> kind = find_reducer(name);
  if (!kind) return unsupported(fmt::format("the reducer {}", name));
  Reduction reduction{*kind};
  Arguments operands(words, name);
  const auto next_slot = [&]() -> Result<std::size_t> {
    if (operands.is_at_end()) return fail(fmt::format("the reducer {} needs a property", name));
    return slot_of_word(*operands.text(), name);
  };
  if (*kind == Kind::rows) {
    TRY_DO(parse_collection(reduction, operands));
  } else if (*kind != Kind::count) {
    TRY(reduction.slot, next_slot());
  }
  if (*kind == Kind::quantile) {
    TRY(reduction.fraction, operands.real(0, 1));
  } else if (*kind == Kind::sample) {
    TRY(const std::int64_t count, operands.integer(0, kSampleMax));
    reduction.order.resize(1);
    reduction.count = static_cast<std::size_t>(count);
    reduction.seed = request_.defaults.seed;
  } else if (*kind == Kind::first && operands.take("BY")) {
    TRY(const std::size_t slot, next_slot());
    reduction.by = {slot, operands.take_any({"ASC", "DESC"}) == "DESC"};
  }
  if (!operands.is_at_end()) return operands.unknown();
  return reduction;
}

Result<> Steps::parse_collection(Reduction& reduction, Arguments& operands) {
  if (!operands.take("FIELDS")) return fail("the reducer COLLECT needs FIELDS");
  if (operands.take("*")) {
    for (const Column& column : request_.columns)
      reduction.shown.push_back({column.is_everything ? "" : column.name, column.slot});
  } else {
    TRY(const std::span<const Bytes> names, operands.list());
    if (names.empty() || names.size() > kColumnsMax)
      return fail(fmt::format("COLLECT needs from 1 to {} fields", kColumnsMax));
    for (const Bytes word : names) {
      TRY(const std::size_t slot, slot_of_word(word, "COLLECT"));
      reduction.shown.push_back({std::string(without_at_sign(word)), slot});
    }
  }
  std::optional<std::int64_t> count;
  while (const std::optional<Bytes> option = operands.take_any({"DISTINCT", "SORTBY", "LIMIT"})) {
    reduction.is_distinct |= *option == "DISTINCT";
    if (*option == "DISTINCT") continue;
    if (*option == "SORTBY") {
      TRY(reduction.order, parse_sort_keys(operands));
      continue;
    }
    TRY(const std::int64_t offset, operands.integer(0, kAnyCount));
    TRY(count, operands.integer(1, kAnyCount));
    reduction.offset = static_cast<std::size_t>(offset);
  }
  reduction.count =
      static_cast<std::size_t>(count.value_or(reduction.order.empty() ? kAnyCount : 10));
  return {};
}

}  // namespace banyan::search
