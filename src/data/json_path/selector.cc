#include "data/json_path/selector.h"

#include "base/number.h"
#include "data/documents/name_index.h"
#include "data/documents/spelling.h"
#include "data/json_path/functions.h"

namespace banyan::json_path {

namespace {

using documents::Item;
using documents::Items;
using documents::Kind;
using documents::Value;

constexpr std::size_t kBytesPerWork = Work::kBytesPerVisit, kStatesPerWork = 48;

std::partial_ordering order_of(Value a, Value b) {
  if (a.kind() != b.kind() || a.is_container()) return std::partial_ordering::unordered;
  if (a.is(Kind::number)) return compare_numbers(a, b);
  if (!a.is(Kind::string)) return a.tag() <=> b.tag();
  std::string first, second;
  return documents::unspell(a.spelling(), first) <=> documents::unspell(b.spelling(), second);
}

// Redis also treats a name that consists of digits as an index here.
std::optional<std::uint64_t> index_in(Value step) {
  if (step.is_int64()) return static_cast<std::uint64_t>(step.int64());
  return parse_unsigned(step.spelling());
}

bool is_changed_before(Bytes a, Bytes b) {
  while (!a.empty() && !b.empty()) {
    const Value first = documents::take_step(a), second = documents::take_step(b);
    if (first.bytes() == second.bytes()) continue;
    const std::optional<std::uint64_t> i = index_in(first), j = index_in(second);
    if (i == j) return order_of(first, second) < 0;
    return i && j ? *i > *j : !i;
  }
  return !a.empty();
}

std::unexpected<Error> too_much_work() {
  return fail(
      "the path needs too much work for this document; use fewer '..', unions or filters, or "
      "simpler regular expressions");
}

}  // namespace

std::size_t clamp_index(std::int64_t index, std::size_t count) {
  const auto end = static_cast<std::int64_t>(count);
  return static_cast<std::size_t>(
      std::clamp<std::int64_t>(index < 0 ? index + end : index, 0, end));
}

Result<Matches> Selector::run(Rest segments, Trails* trails) {
  Search search{root_, trails, Work::kPerMatch};
  visit(search, root_, segments);
  if (trails != nullptr && trails->is_full())
    return fail(Errc::oom,
                "the matches of the path need too much memory; change fewer values at a time");
  if (work_.is_used_up()) return too_much_work();
  return std::move(search.matches);
}

Result<Term> Selector::evaluate(const Path& path) {
  if (path.projection == nullptr) {
    TRY(Matches matches, select(path.segments));
    return Term{std::move(matches)};
  }
  Term term = values_of(*path.projection, root_, root_);
  if (work_.is_used_up()) return too_much_work();
  return term;
}

Trail Selector::trail_of(Step* step, Trails& trails) {
  if (step == nullptr) return {};
  if (step->trail.is_root())
    step->trail = trails.extend(trail_of(step->previous, trails), step->encoded);
  return step->trail;
}

void Selector::add_match(Search& search, Value value) {
  if (search.matches.size() == matches_max_) work_.use_up();
  Step* const step = search.last_step;
  if (!spend(search.work_per_match + (step != nullptr ? step->location_bytes / 4 : 0))) return;
  if (search.trails == nullptr) return search.matches.push_back({value, {}});
  search.matches.push_back({value, trail_of(step, *search.trails)});
  search.trails->count(sizeof(Match));
  if (search.trails->is_full()) work_.use_up();
}

void Selector::visit(Search& search, Value value, Rest rest) {
  if (rest.empty()) return add_match(search, value);
  if (!spend(1) || !value.is_container()) return;
  const std::size_t alternatives = rest[0].alternatives;
  for (const Segment& segment : rest.first(alternatives))
    if (spend(1)) choose(search, value, segment, rest.subspan(alternatives));
  if (rest[0].is_recursive) choose(search, value, {.kind = Segment::Kind::all}, rest);
}

void Selector::enter(Search& search, const Item& item, Rest rest) {
  if (!item.value) return;
  if (search.trails == nullptr) return visit(search, item.value, rest);
  const documents::Scalar index = documents::Scalar::natural(item.position);
  const Bytes encoded = item.name ? item.name.bytes() : index.value().bytes();
  Step step{encoded, search.last_step, encoded.size()};
  if (step.previous != nullptr) step.location_bytes += step.previous->location_bytes;
  search.last_step = &step;
  if (spend(encoded.size() / kBytesPerWork)) visit(search, item.value, rest);
  search.last_step = step.previous;
}

void Selector::choose(Search& search, Value container, const Segment& segment, Rest rest) {
  if (segment.kind >= Segment::Kind::all) {
    for (const Item& item : Items(container)) {
      if (work_.is_used_up()) return;
      if (segment.condition == nullptr || holds(*segment.condition, item.value, search.root))
        enter(search, item, rest);
    }
  } else if (segment.kind == Segment::Kind::name) {
    if (container.is(Kind::object) && segment.name.size() < container.text_size() &&
        spend(segment.name.size() / kBytesPerWork))
      enter(search, find_member(container, segment.name), rest);
  } else if (container.is(Kind::array)) {
    // As in Redis, an index before the beginning names the first element.
    const std::size_t count = container.count(), start = clamp_index(segment.index, count);
    if (segment.kind == Segment::Kind::index)
      return enter(search, start < count ? item_at(container, start) : Item(), rest);
    const std::size_t stop = clamp_index(segment.stop, count);
    for (const Item& item : Items(container, start)) {
      if (item.position >= stop || !spend(1)) return;
      if ((item.position - start) % static_cast<std::size_t>(segment.step) == 0)
        enter(search, item, rest);
    }
  }
}

// As in Redis, '$' in a nested filter names the value that the enclosing filter tests.
Term Selector::values_of(const Operand& operand, Value current, Value root) {
  if (operand.constant.root()) return {{{operand.constant.root(), {}}}};
  if (operand.function != Function::none) return result_of(operand, current, root);
  Search search{.root = operand.is_from_root ? root : current};
  visit(search, search.root, operand.segments);
  return {std::move(search.matches)};
}

// An argument counts for its memory, because it is kept while the others are evaluated.
Term Selector::result_of(const Operand& call, Value current, Value root) {
  std::vector<Term> arguments;
  arguments.reserve(call.arguments.size());
  for (const Operand& argument : call.arguments) {
    const Term& term = arguments.emplace_back(values_of(argument, current, root));
    if (!spend(1 + (term.values.size() > 1 ? term.values.size() * Work::kPerMatch : 0))) return {};
  }
  if (call.function != Function::match && call.function != Function::search)
    return apply_function(call.function, arguments, work_);
  const Value text = arguments[0].only(Kind::string), expression = arguments[1].only(Kind::string);
  const Pattern* const pattern =
      text && expression ? pattern_for(text, expression, call.pattern) : nullptr;
  const auto test =
      call.function == Function::match ? &Pattern::matches_all_of : &Pattern::is_found_in;
  return Term::of(
      documents::Scalar::boolean(pattern != nullptr && (pattern->*test)(text.spelling())));
}

bool Selector::holds(const Condition& condition, Value current, Value root) {
  return spend(1) && passes(condition, current, root) != condition.is_negated;
}

// A comparison holds if it does for any pair of values. An operand alone tests whether it has a
// value, unless it is a function that returns true or false.
bool Selector::passes(const Condition& condition, Value current, Value root) {
  const auto part_holds = [&](const Condition* part) { return holds(*part, current, root); };
  if (condition.kind == Condition::Kind::any)
    return std::ranges::any_of(condition.parts, part_holds);
  if (condition.kind == Condition::Kind::all)
    return std::ranges::all_of(condition.parts, part_holds);
  const Term lefts = values_of(condition.left, current, root);
  if (condition.kind == Condition::Kind::exists) {
    const Function function = condition.left.function;
    if (function != Function::match && function != Function::search) return !lefts.values.empty();
    return !lefts.values.empty() && lefts.values[0].value.boolean();
  }
  const Term rights = values_of(condition.right, current, root);
  if (condition.kind >= Condition::Kind::member)
    return are_related(condition.kind, lefts, rights, work_);
  for (const Match& right : rights.values) {
    for (const Match& left : lefts.values) {
      if (!spend(1)) return false;
      if (compares(condition, left.value, right.value)) return true;
    }
  }
  return false;
}

bool Selector::compares(const Condition& condition, Value left, Value right) {
  using enum Condition::Kind;
  if (left.kind() != right.kind()) return false;
  if (condition.kind == matches) {
    const Pattern* const pattern =
        left.is(Kind::string) ? pattern_for(left, right, condition.pattern) : nullptr;
    return pattern != nullptr && pattern->is_found_in(left.spelling());
  }
  if (!spend((left.text_size() + right.text_size()) / kBytesPerWork)) return false;
  const bool are_numbers = left.is(Kind::number);
  if (condition.kind == equal)
    return are_numbers ? order_of_numbers(condition, left, right) == 0
                       : are_equal(left, right, false);
  const std::partial_ordering order =
      are_numbers ? order_of_numbers(condition, left, right) : order_of(left, right);
  if (order == 0) return condition.kind == at_most || condition.kind == at_least;
  return condition.kind == less || condition.kind == at_most ? order < 0 : order > 0;
}

std::partial_ordering Selector::order_of_numbers(const Condition& condition, Value left,
                                                 Value right) {
  if (left.is_int64() && right.is_int64()) return left.int64() <=> right.int64();
  std::partial_ordering order = compare_numbers(left, right);
  if (condition.left.is_below_integers && right.is_integer()) order = std::partial_ordering::less;
  if (condition.right.is_below_integers && left.is_integer())
    order = std::partial_ordering::greater;
  has_needed_exactness_ |= order != (left.real() <=> right.real());
  return order;
}

// Returns null if there is no valid expression, or no work left to search the text with it.
const Pattern* Selector::pattern_for(Value text, Value expression,
                                     const std::optional<Pattern>& constant) {
  const std::optional<Pattern>& pattern = constant ? constant : pattern_in(expression);
  return pattern && spend(text.text_size() * pattern->states() / kStatesPerWork) ? &*pattern
                                                                                 : nullptr;
}

// A string of the document that is not a valid expression matches nothing.
const std::optional<Pattern>& Selector::pattern_in(Value string) {
  constexpr std::size_t kKeptMax = 32, kWorkPerInstruction = 16, kRefusalWork = 50'000;
  if (patterns_.size() > kKeptMax) patterns_.clear();
  const auto [known, is_new] =
      patterns_.try_emplace(std::string(string.spelling().substr(0, kPatternBytesMax + 1)));
  spend(string.text_size() / kBytesPerWork);
  if (is_new) {
    const Result<Pattern> compiled = Pattern::compile(string.spelling());
    spend(compiled ? compiled->size() * kWorkPerInstruction : kRefusalWork);
    if (compiled) known->second = *compiled;
  }
  return known->second;
}

// A value is identified by its address, because no piece is twice part of a document.
Repeats::Repeats(const Matches& matches) {
  if (matches.size() < 2) return;
  std::vector<std::uint32_t> order;
  order.reserve(matches.size());
  for (std::uint32_t i = 0; i < matches.size(); ++i)
    if (matches[i].value) order.push_back(i);
  const auto address = [&](std::uint32_t i) { return matches[i].value.data(); };
  std::ranges::stable_sort(order, {}, address);
  for (std::size_t i = 1; i < order.size(); ++i) {
    if (address(order[i - 1]) != address(order[i])) continue;
    earlier_.resize(matches.size(), kNone);
    earlier_[order[i]] = order[i - 1];
  }
}

bool ChangeOrder::operator()(Trail a, Trail b) {
  if (!a.is_root() && !b.is_root() && a.parent() == b.parent())
    return is_changed_before(a.last_step().bytes(), b.last_step().bytes());
  a.write_location(first_);
  b.write_location(second_);
  return is_changed_before(first_, second_);
}

void keep_outermost(Matches& matches) {
  if (matches.size() < 2) return;
  ChangeOrder order;
  std::ranges::sort(matches, std::ref(order), &Match::trail);
  documents::Location outer = matches.back().location(), location;
  for (auto match = matches.rbegin(); match != matches.rend(); ++match) {
    match->trail.write_location(location);
    if (location.size() > outer.size() && location.starts_with(outer))
      match->value = {};
    else
      outer.swap(location);
  }
  std::erase_if(matches, [](const Match& match) { return !match.value; });
}

}  // namespace banyan::json_path
