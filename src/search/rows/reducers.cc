#include "search/rows/reducers.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfCollecting = 25;
constexpr std::size_t kCollectedAtOnce = 256;

}  // namespace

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

std::size_t Accumulator::add(const Reduction& reduction, const Row& row, std::int64_t& work) {
  const Value& value = cell(row, reduction.slot);
  const std::size_t before = collected_ == nullptr ? 0 : sizeof(Collected);
  const std::size_t bytes =
      add_value(reduction, value, reduction.by ? cell(row, reduction.by->slot) : value, work);
  return bytes + (collected_ == nullptr ? 0 : sizeof(Collected)) - before;
}

std::size_t Accumulator::add_value(const Reduction& reduction, const Value& value, const Value& key,
                                   std::int64_t& work) {
  if (reduction.kind == Reducer::count) {
    ++sums_.count;
  } else if (reduction.kind == Reducer::first) {
    const bool is_first = collected_ == nullptr;
    if (!is_first && !(reduction.by &&
                       compare_for_sorting(key, collected_->key, reduction.by->is_descending) < 0))
      return 0;
    collected().result = value;
    collected().key = key;
    return is_first ? value.text.size() + key.text.size() : 0;
  } else if (reduction.kind == Reducer::count_distinct || reduction.kind == Reducer::list) {
    return add_distinct(reduction, value, work);
  } else if (const std::optional<double> number = value.as_number()) {
    if (reduction.kind != Reducer::quantile) return add_sums(reduction.kind, {1, *number}), 0;
    if (std::isnan(*number)) return 0;
    work -= kWorkOfCollecting;
    add_to_quantile(reduction.fraction, *number);
    return sizeof(double) * 3 / 2;
  }
  return 0;
}

std::size_t Accumulator::add_distinct(const Reduction& reduction, const Value& value,
                                      std::int64_t& work) {
  std::size_t bytes = 0;
  if (value.is(Value::Kind::list)) {
    for (const Value& item : value.items()) bytes += add_distinct(reduction, item, work);
    return bytes;
  }
  if (!value.has_content()) return 0;
  std::string packed;
  value.pack(packed);
  const std::int64_t levels = std::bit_width(collected().seen.size());
  work -= kWorkOfCollecting + levels * levels;
  if (!collected_->seen.insert(packed).second) return 0;
  ++sums_.count;
  if (reduction.kind != Reducer::list) return 80 + packed.size();
  collected_->result.text += packed;
  return 80 + 2 * packed.size();
}

void Accumulator::add_to_quantile(double fraction, double number) {
  const auto push = [](std::vector<double>& heap, double each) {
    heap.push_back(each);
    std::ranges::push_heap(heap);
  };
  const auto move_top = [&](std::vector<double>& from, std::vector<double>& to) {
    std::ranges::pop_heap(from);
    push(to, -from.back());
    from.pop_back();
  };
  std::vector<double>&lower = collected().lower, &higher = collected_->higher;
  lower.empty() || number <= lower.front() ? push(lower, number) : push(higher, -number);
  const auto rank = static_cast<std::size_t>(
      std::max(std::ceil(fraction * static_cast<double>(lower.size() + higher.size())), 1.0));
  if (lower.size() > rank) move_top(lower, higher);
  if (lower.size() < rank) move_top(higher, lower);
}

void Accumulator::add_sums(Reducer kind, const Sums& more) {
  if (more.count == 0) return;
  if (sums_.count == 0) return void(sums_ = more);
  const double count = sums_.count + more.count;
  if (kind == Reducer::minimum) {
    sums_.total = std::min(sums_.total, more.total);
  } else if (kind == Reducer::maximum) {
    sums_.total = std::max(sums_.total, more.total);
  } else if (kind == Reducer::deviation) {  // the method of Chan et al.; `total` is the mean
    const double distance = more.total - sums_.total;
    sums_.total += distance * more.count / count;
    sums_.squares += more.squares + distance * distance * sums_.count * more.count / count;
  } else {
    sums_.total += more.total;
  }
  sums_.count = count;
}

// The state consists of the sums, followed by collected values.
bool Accumulator::pack_some(const Reduction& reduction, std::string& out, std::int64_t& work) {
  const Sums sums = std::exchange(sums_, {});
  pack_fixed(out, collected_ == nullptr ? sums : Sums());
  if (collected_ == nullptr) return false;
  Collected& all = *collected_;
  if (reduction.kind == Reducer::first) {
    all.result.pack(out);
    all.key.pack(out);
  }
  for (std::size_t left = kCollectedAtOnce; left > 0; --left, work -= kWorkOfCollecting) {
    std::vector<double>& numbers = all.lower.empty() ? all.higher : all.lower;
    if (!numbers.empty()) {
      Value::of_number(all.lower.empty() ? -numbers.back() : numbers.back()).pack(out);
      numbers.pop_back();
    } else if (!all.seen.empty()) {
      out += all.seen.extract(all.seen.begin()).value();
    } else {
      collected_ = nullptr;
      return false;
    }
  }
  return true;
}

std::size_t Accumulator::merge(const Reduction& reduction, Unpacker& state, std::int64_t& work) {
  add_sums(reduction.kind, state.fixed<Sums>());
  std::size_t bytes = collected_ == nullptr && !state.is_at_end() ? sizeof(Collected) : 0;
  for (Value value, key; !state.is_at_end();) {
    value.unpack(state);
    if (reduction.kind == Reducer::first) key.unpack(state);
    bytes += add_value(reduction, value, key, work);
  }
  return bytes;
}

bool Accumulator::shed(std::int64_t& work) {
  if (collected_ == nullptr) return false;
  std::set<std::string>& seen = collected_->seen;
  for (std::size_t left = kCollectedAtOnce; left > 0 && !seen.empty(); --left) {
    seen.erase(seen.begin());
    work -= kWorkOfCollecting;
  }
  return !seen.empty();
}

Value Accumulator::finish(const Reduction& reduction) {
  const auto [count, total, squares] = sums_;
  switch (reduction.kind) {
    case Reducer::count:
    case Reducer::count_distinct:
      return Value::of_number(count);
    case Reducer::sum:
      return Value::of_number(count == 0 ? NAN : total);
    case Reducer::minimum:
      return Value::of_number(count == 0 ? INFINITY : total);
    case Reducer::maximum:
      return Value::of_number(count == 0 ? -INFINITY : total);
    case Reducer::mean:
      return Value::of_number(total / count);
    case Reducer::deviation:
      return Value::of_number(count < 2 ? 0 : std::sqrt(squares / (count - 1)));
    case Reducer::list:
      return {Value::Kind::list, 0, std::move(collected().result.text)};
    case Reducer::first:
      return collected().result.has_content() ? std::move(collected().result) : Value::null();
    case Reducer::quantile:
      break;
  }
  return Value::of_number(collected().lower.empty() ? NAN : collected_->lower.front());
}

}  // namespace banyan::search
