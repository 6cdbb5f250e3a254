// ARGREP: the elements of an array that pass some tests.
#include <fmt/core.h>

#include <vector>

#include "base/glob.h"
#include "commands/arrays/arguments.h"
#include "commands/arrays/families.h"
#include "commands/arrays/regular_expression.h"

namespace banyan::arrays {

using namespace commands;

namespace {

constexpr std::size_t kPredicatesMax = 250, kExpressionBytesMax = 2048;

struct Predicate {
  enum class Kind : std::uint8_t { exact, match, glob, re };
  Kind kind;
  Bytes pattern;
  std::optional<RegularExpression> expression = {};
};

struct Grep {
  std::vector<Predicate> predicates;
  std::uint64_t limit = UINT64_MAX;
  bool needs_all = false, with_values = false, ignores_case = false;
};

std::optional<Predicate::Kind> predicate_kind(const Call& call, std::size_t i) {
  if (call.is(i, "EXACT")) return Predicate::Kind::exact;
  if (call.is(i, "MATCH")) return Predicate::Kind::match;
  if (call.is(i, "GLOB")) return Predicate::Kind::glob;
  if (call.is(i, "RE")) return Predicate::Kind::re;
  return std::nullopt;
}

Result<> add_predicate(Grep& grep, Predicate::Kind kind, Bytes pattern) {
  if (grep.predicates.size() == kPredicatesMax)
    return fail(fmt::format("too many predicates, maximum is {}", kPredicatesMax));
  if (kind == Predicate::Kind::re && pattern.size() > kExpressionBytesMax)
    return fail(
        fmt::format("regular expression is too long, maximum is {} bytes", kExpressionBytesMax));
  grep.predicates.push_back({kind, pattern});
  return {};
}

Result<Grep> parse_grep(const Call& call) {
  Grep grep;
  for (std::size_t i = 4; i < call.size(); ++i) {
    const bool has_more = i + 1 < call.size();
    if (const auto kind = predicate_kind(call, i); kind && has_more) {
      TRY_DO(add_predicate(grep, *kind, call.arg(++i)));
    } else if (call.is(i, "LIMIT") && has_more) {
      TRY(grep.limit, parse_limit(call, ++i));
    } else if (call.is(i, "AND") || call.is(i, "OR")) {
      grep.needs_all = call.is(i, "AND");
    } else if (call.is(i, "WITHVALUES")) {
      grep.with_values = true;
    } else if (call.is(i, "NOCASE")) {
      grep.ignores_case = true;
    } else {
      return fail(Errc::syntax);
    }
  }
  if (grep.predicates.empty()) return fail(Errc::syntax);
  for (Predicate& each : grep.predicates) {
    if (each.kind != Predicate::Kind::re) continue;
    TRY(each.expression, RegularExpression::compile(each.pattern, grep.ignores_case));
  }
  return grep;
}

bool passes(const Predicate& predicate, Bytes text, bool ignores_case) {
  const Bytes pattern = predicate.pattern;
  switch (predicate.kind) {
    case Predicate::Kind::exact:
      return ignores_case ? equals_ignoring_case(text, pattern) : text == pattern;
    case Predicate::Kind::match:
      if (!ignores_case) return text.contains(pattern);
      return pattern.size() <= text.size() && lower(text).contains(lower(pattern));
    case Predicate::Kind::glob:
      return glob_match(pattern, text, ignores_case);
    case Predicate::Kind::re:
      break;
  }
  return predicate.expression->is_found_in(text);
}

// Returns nothing for "+", which stands for the highest index of the array.
Result<std::optional<Index>> parse_bound(Bytes word) {
  if (word == "+") return std::optional<Index>();
  TRY(const Index index, parse_index(word == "-" ? "0" : word));
  return std::optional(index);
}

Result<> argrep(Call& call) {
  TRY(const std::optional<Index> from, parse_bound(call.arg(2)));
  TRY(const std::optional<Index> to, parse_bound(call.arg(3)));
  TRY(const Grep grep, parse_grep(call));
  TRY(const Array* array, find_array(call));
  const Index highest = array->size() == 0 ? 0 : array->length() - 1;
  const auto found = call.reply.begin_array();
  std::uint64_t count = 0;
  walk(*array, {from.value_or(highest), to.value_or(highest)}, [&](Index index, Cell cell) {
    CellText room;
    const Bytes text = cell.text(room);
    const auto test = [&](const Predicate& each) { return passes(each, text, grep.ignores_case); };
    if (grep.needs_all ? !std::ranges::all_of(grep.predicates, test)
                       : std::ranges::none_of(grep.predicates, test))
      return true;
    grep.with_values ? reply_element(call.reply, index, cell) : reply_unsigned(call.reply, index);
    return ++count < grep.limit;
  });
  call.reply.end_array(found, count);
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "argrep",
     .summary = "Returns the indices of the elements of an array that match texts or patterns.",
     .complexity = "O(N*P) for N elements in the range and P predicates.",
     .since = "8.8.0",
     .group = Group::array,
     .arity = at_least(6),
     .flags = Flag::readonly,
     .keys = kReadsArray,
     .syntax =
         "key start end <predicate: EXACT string | MATCH string | GLOB pattern | RE pattern> ... "
         "[combination: AND | OR] [LIMIT limit:integer] [WITHVALUES] [NOCASE]",
     .run = argrep},
};
static_assert(valid(kTable));

}  // namespace

Family searching_commands() { return kTable; }

}  // namespace banyan::arrays
