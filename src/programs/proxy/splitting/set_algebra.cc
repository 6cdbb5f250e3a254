#include "programs/proxy/splitting/set_algebra.h"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <tuple>

#include "base/number.h"
#include "client/run_command.h"
#include "programs/proxy/core/reply_text.h"
#include "programs/proxy/splitting/round.h"

namespace banyan::proxy {
namespace {

Result<Combination::Aggregate> parse_aggregate(Bytes word) {
  if (equals_ignoring_case(word, "sum")) return Combination::Aggregate::sum;
  if (equals_ignoring_case(word, "min")) return Combination::Aggregate::min;
  if (equals_ignoring_case(word, "max")) return Combination::Aggregate::max;
  if (equals_ignoring_case(word, "count")) return Combination::Aggregate::count;
  return fail(Errc::syntax);
}

// Returns the number of words that the first option has.
Result<std::size_t> parse_set_option(Bytes name, std::span<const Bytes> words, Combination& how) {
  const auto is = [&](Bytes option) { return equals_ignoring_case(words[0], option); };
  const bool lists_scores = how.is_sorted && !how.is_count;
  const bool adds_scores = lists_scores && how.operation != Combination::Operation::subtract;
  if (adds_scores && is("weights") && words.size() > how.weights.size()) {
    for (std::size_t i = 0; i < how.weights.size(); ++i) {
      const std::optional<double> weight = parse_double(words[i + 1]);
      if (!weight) return fail("weight value is not a float");
      how.weights[i] = *weight;
    }
    return how.weights.size() + 1;
  }
  if (adds_scores && is("aggregate") && words.size() > 1) {
    TRY(how.aggregate, parse_aggregate(words[1]));
    return 2;
  }
  if (how.is_count && is("limit") && words.size() > 1) {
    const std::int64_t limit = parse_int(words[1]).value_or(-1);
    if (limit < 0) return fail("LIMIT can't be negative");
    how.limit = static_cast<std::uint64_t>(limit);
    return 2;
  }
  if (lists_scores && is("withscores"))
    how.with_scores = true;
  else if (name != "sunioncard" || !is("approx"))
    return fail(Errc::syntax);
  return 1;
}

// Returns the text of a bulk string, or of a reply that has one line.
Bytes text_in(Bytes reply) {
  reply.remove_suffix(2);
  return reply.starts_with('$') ? after_header(reply) : reply.substr(1);
}

double unless_nan(double score) { return std::isnan(score) ? 0 : score; }

// One operand's entry for a member.
struct Occurrence {
  Bytes text;
  std::size_t operand;
  double score;  // weighted; it may be NaN
};

// As on a server, an intersection passes the NaN of a later operand on to the aggregate.
double score_of(std::span<const Occurrence> all, const Combination& how) {
  double score = unless_nan(all[0].score);
  for (const Occurrence& each : all.subspan(1)) {
    const double other =
        how.operation == Combination::Operation::unite ? unless_nan(each.score) : each.score;
    if (how.aggregate == Combination::Aggregate::min)
      score = std::min(score, other);
    else if (how.aggregate == Combination::Aggregate::max)
      score = std::max(score, other);
    else
      score = unless_nan(score + other);
  }
  return score;
}

// The occurrences of a member are adjacent, and those of smaller operands come first. A server adds
// the scores in that order, which decides how their sum is rounded.
std::vector<Occurrence> sort_occurrences(const Combination& how,
                                         std::span<const Operand> operands) {
  std::vector<Occurrence> all;
  const bool counts = how.aggregate == Combination::Aggregate::count;
  for (std::size_t i = 0; i < operands.size(); ++i)
    for (const ScoredMember& member : operands[i])
      all.push_back({member.text, i, (counts ? 1 : member.score) * how.weights[i]});
  std::ranges::sort(all, {}, [&](const Occurrence& each) {
    return std::tuple(each.text, operands[each.operand].size(), each.operand);
  });
  return all;
}

Operand find_members(const Combination& how, std::span<const Operand> operands) {
  const std::vector<Occurrence> all = sort_occurrences(how, operands);
  Operand members;
  for (std::size_t first = 0, end = 0; first < all.size(); first = end) {
    while (end < all.size() && all[end].text == all[first].text) ++end;
    const std::span<const Occurrence> same = std::span(all).subspan(first, end - first);
    if (how.operation == Combination::Operation::unite ||
        (how.operation == Combination::Operation::intersect
             ? same.size() == operands.size()
             : same.size() == 1 && same[0].operand == 0))
      members.push_back({same[0].text, score_of(same, how)});
  }
  return members;
}

}  // namespace

Result<Combination> parse_combination(Bytes name, std::size_t key_count,
                                      std::span<const Bytes> options) {
  Combination how{.operation = name.contains("union")   ? Combination::Operation::unite
                               : name.contains("inter") ? Combination::Operation::intersect
                                                        : Combination::Operation::subtract,
                  .is_sorted = name.starts_with('z'),
                  .is_count = name.ends_with("card"),
                  .weights = std::vector<double>(key_count, 1)};
  while (!options.empty()) {
    TRY(const std::size_t used, parse_set_option(name, options, how));
    options = options.subspan(used);
  }
  return how;
}

Operand parse_operand(Bytes reply, bool has_scores) {
  Operand members;
  for (Bytes rest = after_header(reply); !rest.empty();) {
    if (rest.starts_with('*')) rest = after_header(rest);  // RESP3 has a pair for each member
    if (rest.empty()) break;
    ScoredMember& member = members.emplace_back(text_in(client::take_reply(rest)));
    if (has_scores && !rest.empty())
      member.score = parse_double(text_in(client::take_reply(rest))).value_or(0);
  }
  return members;
}

std::string combine(const Combination& how, std::span<const Operand> operands, int protocol) {
  Operand members = find_members(how, operands);
  if (how.is_count)
    return fmt::format(":{}\r\n", how.limit == 0
                                      ? members.size()
                                      : std::min<std::size_t>(members.size(), how.limit));
  if (how.is_sorted) std::ranges::stable_sort(members, {}, &ScoredMember::score);
  const bool has_pairs = how.with_scores && protocol == 3;
  std::string out = fmt::format("{}{}\r\n", protocol == 3 && !how.is_sorted ? '~' : '*',
                                members.size() * (how.with_scores && !has_pairs ? 2 : 1));
  for (const ScoredMember& member : members) {
    if (has_pairs) out += "*2\r\n";
    append_bulk(out, member.text);
    if (has_pairs)
      out += fmt::format(",{}\r\n", format_double(member.score));
    else if (how.with_scores)
      append_bulk(out, format_double(member.score));
  }
  return out;
}

}  // namespace banyan::proxy
