#include "search/rows/reducers.h"

#include <algorithm>
#include <cmath>

namespace banyan::search {

using Reducer = Reduction::Kind;

std::optional<Reducer> find_reducer(Bytes name) {
  constexpr std::pair<Bytes, Reducer> kReducers[] = {{"avg", Reducer::mean},
                                                     {"count", Reducer::count},
                                                     {"count_distinct", Reducer::count_distinct},
                                                     {"count_distinctish", Reducer::count_distinct},
                                                     {"first_value", Reducer::first},
                                                     {"max", Reducer::maximum},
                                                     {"min", Reducer::minimum},
                                                     {"quantile", Reducer::quantile},
                                                     {"stddev", Reducer::deviation},
                                                     {"sum", Reducer::sum},
                                                     {"tolist", Reducer::list}};
  for (const auto& [its_name, kind] : kReducers)
    if (equals_ignoring_case(its_name, name)) return kind;
  return std::nullopt;
}

Accumulator::Collected& Accumulator::collected() {
  if (collected_ == nullptr) collected_ = std::make_unique<Collected>();
  return *collected_;
}

std::size_t Accumulator::add(const Reduction& reduction, const Row& row) {
  const Value& value = cell(row, reduction.slot);
  if (reduction.kind == Reducer::count) {
    ++count_;
  } else if (reduction.kind == Reducer::first) {
    const Value& key = reduction.by ? cell(row, reduction.by->slot) : value;
    const bool is_first = collected_ == nullptr;
    if (!is_first && !(reduction.by &&
                       compare_for_sorting(key, collected_->key, reduction.by->is_descending) < 0))
      return 0;
    collected().result = value;
    collected().key = key;
    return is_first ? sizeof(Collected) + value.text.size() + key.text.size() : 0;
  } else if (reduction.kind == Reducer::count_distinct || reduction.kind == Reducer::list) {
    return add_distinct(value);
  } else if (const std::optional<double> number = value.as_number()) {
    add_number(reduction.kind, *number);
    return reduction.kind == Reducer::quantile ? sizeof(double) : 0;
  }
  return 0;
}

std::size_t Accumulator::add_distinct(const Value& value) {
  std::size_t bytes = 0;
  if (value.is(Value::Kind::list)) {
    for (const Value& item : value.items()) bytes += add_distinct(item);
    return bytes;
  }
  std::string packed;
  value.pack(packed);
  if (!value.has_content() || !collected().seen.insert(packed).second) return 0;
  collected().result.text += packed;
  return 80 + 2 * packed.size();
}

void Accumulator::add_number(Reducer kind, double number) {
  const bool is_first = ++count_ == 1;
  if (kind == Reducer::minimum) {
    total_ = is_first ? number : std::min(total_, number);
  } else if (kind == Reducer::maximum) {
    total_ = is_first ? number : std::max(total_, number);
  } else if (kind == Reducer::deviation) {  // Welford's method, in which `total_` is the mean
    const double distance = number - total_;
    total_ += distance / count_;
    squares_ += distance * (number - total_);
  } else if (kind == Reducer::quantile) {
    if (!std::isnan(number)) collected().numbers.push_back(number);
  } else {
    total_ += number;
  }
}

Value Accumulator::finish(const Reduction& reduction) {
  switch (reduction.kind) {
    case Reducer::count:
      return Value::of_number(count_);
    case Reducer::count_distinct:
      return Value::of_number(static_cast<double>(collected().seen.size()));
    case Reducer::sum:
      return Value::of_number(count_ == 0 ? NAN : total_);
    case Reducer::minimum:
      return Value::of_number(count_ == 0 ? INFINITY : total_);
    case Reducer::maximum:
      return Value::of_number(count_ == 0 ? -INFINITY : total_);
    case Reducer::mean:
      return Value::of_number(total_ / count_);
    case Reducer::deviation:
      return Value::of_number(count_ < 2 ? 0 : std::sqrt(squares_ / (count_ - 1)));
    case Reducer::list:
      return {Value::Kind::list, 0, std::move(collected().result.text)};
    case Reducer::first:
      return collected().result.has_content() ? std::move(collected().result) : Value::null();
    case Reducer::quantile:
      break;
  }
  std::vector<double>& numbers = collected().numbers;
  if (numbers.empty()) return Value::of_number(NAN);
  const double rank = std::ceil(reduction.fraction * static_cast<double>(numbers.size()));
  const auto at = numbers.begin() + static_cast<std::ptrdiff_t>(std::max(rank, 1.0)) - 1;
  std::ranges::nth_element(numbers, at);
  return Value::of_number(*at);
}

}  // namespace banyan::search
