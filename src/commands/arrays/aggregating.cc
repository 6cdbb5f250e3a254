// AROP: one number from the elements in a range of an array.
#include <cmath>
#include <cstdio>
#include <functional>

#include "commands/arrays/arguments.h"
#include "commands/arrays/families.h"

namespace banyan::arrays {

using namespace commands;

namespace {

// A long double holds every 64-bit integer exactly.
std::optional<long double> number_in(Cell cell) {
  if (cell.kind() == Cell::Kind::integer) return static_cast<long double>(cell.integer());
  if (cell.kind() == Cell::Kind::real) return cell.real();
  CellText room;
  const Bytes text = cell.text(room);
  if (const auto integer = parse_int(text)) return static_cast<long double>(*integer);
  return parse_long_double(text);
}

// A fraction is cut off.
std::optional<std::int64_t> integer_in(Cell cell) {
  const std::optional<long double> number = number_in(cell);
  if (!number || *number < INT64_MIN || *number > INT64_MAX) return std::nullopt;
  return static_cast<std::int64_t>(*number);
}

void reply_result(resp::ReplyWriter& reply, std::int64_t number) { reply.integer(number); }

void reply_result(resp::ReplyWriter& reply, long double number) {
  if (std::isnan(number)) return reply.bulk("nan");  // printf() may give it a sign
  char text[64];
  const int size = std::snprintf(text, sizeof text, "%.17Lg", number);
  reply.bulk({text, static_cast<std::size_t>(size)});
}

struct Lower {
  auto operator()(auto a, auto b) const { return b < a ? b : a; }
};
struct Higher {
  auto operator()(auto a, auto b) const { return b > a ? b : a; }
};

// Combines the elements that `kRead` accepts, in the order of the range, which affects the
// rounding of a sum.
template <auto kRead, class Combine>
void reply_fold(Call& call, const Array& array, Range range) {
  using Number = typename decltype(kRead(Cell()))::value_type;
  std::optional<Number> result;
  walk_runs(array, range, [&result, step = range.is_backwards() ? -1 : 1](const Run& run) {
    const Cell* const cells = run.cells.data();
    const std::ptrdiff_t end = step < 0 ? -1 : std::ssize(run.cells);
    for (std::ptrdiff_t i = step < 0 ? std::ssize(run.cells) - 1 : 0; i != end;) {
      if (const auto number = kRead(cells[i]))
        result = result ? Combine()(*result, *number) : *number;
      i += step;
      if (!result) continue;
      if (i == end || cells[i].kind() != Cell::Kind::integer) continue;
      // This loop calls nothing, so its result stays in a register. Only a sum needs the long
      // double for its integers.
      constexpr bool kIsSum = std::is_same_v<Combine, std::plus<>>;
      using Folded = std::conditional_t<kIsSum, Number, std::int64_t>;
      auto folded = static_cast<Folded>(cells[i].integer());
      if constexpr (kIsSum) folded += *result;
      for (i += step; i != end && cells[i].kind() == Cell::Kind::integer; i += step)
        folded = Combine()(folded, static_cast<Folded>(cells[i].integer()));
      result =
          kIsSum ? static_cast<Number>(folded) : Combine()(*result, static_cast<Number>(folded));
    }
    return true;
  });
  result ? reply_result(call.reply, *result) : call.reply.null();
}

void reply_used(Call& call, const Array& array, Range range) {
  std::uint64_t count = 0;
  walk_runs(array, range, [&count](const Run& run) {
    count += run.cells.size();
    return true;
  });
  reply_unsigned(call.reply, count);
}

void reply_equal(Call& call, const Array& array, Range range) {
  const Bytes wanted = call.arg(5);
  const std::optional<std::int64_t> integer = parse_int(wanted);
  std::uint64_t count = 0;
  walk(array, range, [&](Index, Cell cell) {
    CellText room;
    if (cell.kind() == Cell::Kind::integer ? cell.integer() == integer : cell.text(room) == wanted)
      ++count;
    return true;
  });
  reply_unsigned(call.reply, count);
}

struct Aggregation {
  Bytes name;
  void (*reply)(Call& call, const Array& array, Range range);
};
constexpr Aggregation kAggregations[] = {{"SUM", reply_fold<number_in, std::plus<>>},
                                         {"MIN", reply_fold<number_in, Lower>},
                                         {"MAX", reply_fold<number_in, Higher>},
                                         {"AND", reply_fold<integer_in, std::bit_and<>>},
                                         {"OR", reply_fold<integer_in, std::bit_or<>>},
                                         {"XOR", reply_fold<integer_in, std::bit_xor<>>},
                                         {"MATCH", reply_equal},
                                         {"USED", reply_used}};

Result<> arop(Call& call) {
  TRY(const Range range, parse_range(call, 2));
  const Aggregation* const wanted = std::ranges::find_if(
      kAggregations, [&](const Aggregation& each) { return call.is(4, each.name); });
  if (wanted == std::end(kAggregations)) return fail("unknown operation");
  if (wanted->name == "MATCH") {
    if (call.size() != 6) return fail("MATCH requires a value argument");
  } else if (call.size() != 5) {
    return wrong_number_of_arguments(call);
  }
  TRY(const Array* array, find_array(call));
  wanted->reply(call, *array, range);
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "arop",
     .summary = "Computes one number from the elements in a range of an array.",
     .complexity = "O(N), N being the number of elements in the range.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(5),
     .flags = Flag::readonly,
     .keys = kReadsArray,
     .syntax = "key start:integer end:integer "
               "<operation: SUM | MIN | MAX | AND | OR | XOR | MATCH value | USED>",
     .run = arop},
};
static_assert(valid(kTable));

}  // namespace

Family aggregating_commands() { return kTable; }

}  // namespace banyan::arrays
