#include "search/rows/reducers.h"

#include <fmt/core.h>

#include <algorithm>
#include <bit>
#include <cmath>

#include "search/rows/packed_rows.h"

namespace banyan::search {
namespace {

constexpr std::int64_t kWorkOfCollecting = 25;
constexpr std::size_t kCollectedAtOnce = 256, kBytesOfRanking = 800;

using Reducer = Reduction::Kind;

struct NamedReducer {
  Bytes name, arguments, summary;
  Reducer kind;
};
constexpr NamedReducer kReducers[] = {
    {"AVG", "property", "The mean.", Reducer::mean},
    {"COLLECT",
     "FIELDS <* | count property ...> [DISTINCT] [SORTBY count property [ASC | DESC] ...] [LIMIT "
     "offset "
     "count]",
     "The rows of the group, each as a map. With SORTBY, there are at most ten by default.",
     Reducer::rows},
    {"COUNT", "", "The number of rows.", Reducer::count},
    {"COUNT_DISTINCT", "property", "The number of different values.", Reducer::count_distinct},
    {"COUNT_DISTINCTISH", "property", "The same. It is exact too.", Reducer::count_distinct},
    {"FIRST_VALUE", "property [BY property [ASC | DESC]]", "The value in the first row.",
     Reducer::first},
    {"MAX", "property", "The highest number.", Reducer::maximum},
    {"MIN", "property", "The lowest number.", Reducer::minimum},
    {"QUANTILE", "property fraction", "The exact quantile.", Reducer::quantile},
    {"RANDOM_SAMPLE", "property count", "A list of up to 1,000 values, chosen at random.",
     Reducer::sample},
    {"STDDEV", "property", "The standard deviation of a sample.", Reducer::deviation},
    {"SUM", "property", "The sum.", Reducer::sum},
    {"TOLIST", "property", "The list of the different values.", Reducer::list}};

bool is_ranked(const Reduction& reduction) { return reduction.kind >= Reducer::sample; }

}  // namespace

std::optional<Reducer> find_reducer(Bytes name) {
  for (const NamedReducer& each : kReducers)
    if (equals_ignoring_case(each.name, name)) return each.kind;
  return std::nullopt;
}

std::vector<Described> describe_reducers() { return describe(kReducers); }

Accumulator::Collected& Accumulator::collected() {
  if (collected_ == nullptr) collected_ = std::make_unique<Collected>();
  return *collected_;
}

std::size_t Accumulator::add(const Reduction& reduction, const Row& row, std::int64_t& work) {
  const Value& value = cell(row, reduction.slot);
  const std::size_t before = collected_ == nullptr ? 0 : sizeof(Collected);
  if (reduction.kind == Reducer::sample && !value.has_content()) return 0;
  const std::size_t bytes =
      is_ranked(reduction)
          ? add_ranked(reduction, row_to_rank(reduction, row), work)
          : add_value(reduction, value, reduction.by ? cell(row, reduction.by->slot) : value, work);
  return bytes + (collected_ == nullptr ? 0 : sizeof(Collected)) - before;
}

Row Accumulator::row_to_rank(const Reduction& reduction, const Row& row) const {
  if (reduction.kind == Reducer::sample) {
    const Value& value = cell(row, reduction.slot);
    const std::uint64_t hash = hash_bytes(
        fmt::format("{} {} {} {}", reduction.seed, sums_.count, value.number, value.text),
        kPublicSecret);
    return {Value::of_number(static_cast<double>(hash >> 11)), Value::of_tree(value.as_tree())};
  }
  Row ranked;
  for (const SortKey& key : reduction.order) ranked.push_back(cell(row, key.slot));
  std::vector<tree::Member> members;
  std::vector<Value> pairs;
  for (const auto& [name, slot] : reduction.shown) {
    if (name.empty()) pairs = cell(row, slot).items();
    if (!name.empty() && cell(row, slot).has_content())
      members.push_back({name, cell(row, slot).as_tree()});
  }
  for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
    if (std::ranges::count(reduction.shown, pairs[i].text, &Reduction::Named::name) == 0)
      members.push_back({pairs[i].text, pairs[i + 1].as_tree()});
  ranked.push_back(Value::of_tree(tree::map(members)));
  return ranked;
}

std::size_t Accumulator::add_ranked(const Reduction& reduction, const Row& row,
                                    std::int64_t& work) {
  std::unique_ptr<Ranking>& ranking = collected().ranking;
  std::size_t before = 0, seen_bytes = 0;
  if (reduction.is_distinct) {
    if (!collected_->seen.insert(cell(row, reduction.order.size()).text).second) return 0;
    seen_bytes = 96 + cell(row, reduction.order.size()).text.size();
  }
  if (ranking == nullptr) {
    std::vector<SortKey> keys = reduction.order;
    for (std::size_t i = 0; i < keys.size(); ++i) keys[i].slot = i;
    ranking = std::make_unique<Ranking>(std::move(keys), 0, reduction.offset + reduction.count);
  } else {
    before = kBytesOfRanking + ranking->memory_bytes();
  }
  work -= 4 * kWorkOfCollecting + static_cast<std::int64_t>(memory_of(row) / 8);
  (void)ranking->add(row, static_cast<std::uint64_t>(sums_.count++), work);
  return seen_bytes + std::max(kBytesOfRanking + ranking->memory_bytes(), before) - before;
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
    if (all.ranking != nullptr) {
      Row row;
      std::uint64_t number = 0;
      const Emitted emitted = all.ranking->emit(row, number, work);
      if (emitted == Emitted::row) pack_row(out, row);
      if (emitted == Emitted::all) all.ranking = nullptr;
    } else if (!numbers.empty()) {
      Value::of_number(all.lower.empty() ? -numbers.back() : numbers.back()).pack(out);
      numbers.pop_back();
    } else if (!all.seen.empty()) {
      const auto seen = all.seen.extract(all.seen.begin());
      if (!is_ranked(reduction)) out += seen.value();  // ranked rows have been packed already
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
  for (Row row; is_ranked(reduction) && !state.is_at_end();) {
    unpack_row(state, row);
    bytes += add_ranked(reduction, row, work);
  }
  for (Value value, key; !state.is_at_end();) {
    value.unpack(state);
    if (reduction.kind == Reducer::first) key.unpack(state);
    bytes += add_value(reduction, value, key, work);
  }
  return bytes;
}

// Of the ranked rows, `total` counts those that have been taken out, and `result` has the kept
// ones.
bool Accumulator::shed(const Reduction& reduction, std::int64_t& work) {
  if (collected_ == nullptr) return false;
  for (Row row; collected_->ranking != nullptr;) {
    if (work <= 0) return true;
    std::uint64_t number = 0;
    const Emitted emitted = collected_->ranking->emit(row, number, work);
    if (emitted == Emitted::all) collected_->ranking = nullptr;
    if (emitted == Emitted::row && ++sums_.total > static_cast<double>(reduction.offset))
      collected_->result.text += cell(row, reduction.order.size()).text;
  }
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
    case Reducer::sample:
    case Reducer::rows:
      return Value::of_tree(
          tree::begin_list(std::max(static_cast<std::size_t>(total), reduction.offset) -
                           reduction.offset) +
          collected().result.text);
    case Reducer::quantile:
      break;
  }
  return Value::of_number(collected().lower.empty() ? NAN : collected_->lower.front());
}

}  // namespace banyan::search
