#include "data/json_path/functions.h"

#include <cmath>

#include "base/check.h"
#include "data/documents/editor.h"
#include "data/documents/spelling.h"

namespace banyan::json_path {

namespace {

using documents::Document;
using documents::Item;
using documents::Items;
using documents::Kind;
using documents::Scalar;
using documents::Value;

constexpr Signature kFunctions[] = {
    {"abs", Function::abs},          {"append", Function::append, 2}, {"avg", Function::avg},
    {"ceiling", Function::ceiling},  {"concat", Function::concat, 0}, {"count", Function::count},
    {"first", Function::first},      {"floor", Function::floor},      {"index", Function::index, 2},
    {"keys", Function::keys},        {"last", Function::last},        {"length", Function::length},
    {"match", Function::match, 2},   {"max", Function::max},          {"min", Function::min},
    {"search", Function::search, 2}, {"stddev", Function::stddev},    {"sum", Function::sum},
    {"value", Function::value}};

// --- Numbers.

Term real_term(double real) { return std::isfinite(real) ? Term::of(Scalar::real(real)) : Term(); }

// A result beyond 64 bits becomes a real.
Term integer_term(__int128 integer) {
  if (integer < INT64_MIN || integer > UINT64_MAX) return real_term(static_cast<double>(integer));
  return Term::of(integer < 0 ? Scalar::integer(static_cast<std::int64_t>(integer))
                              : Scalar::natural(static_cast<std::uint64_t>(integer)));
}

// Cuts off the fraction.
std::optional<std::int64_t> integer_of(Value number) {
  if (!number || !number.is(Kind::number)) return std::nullopt;
  if (number.is_int64()) return number.int64();
  if (number.real() < -0x1p63 || number.real() >= 0x1p63) return std::nullopt;
  return static_cast<std::int64_t>(number.real());
}

// Two integers give an integer, except in a division.
Term calculate(Function function, Value a, Value b) {
  if (!a || !b) return {};
  const bool are_integers = a.is_integer() && b.is_integer();
  if (function == Function::add)
    return are_integers ? integer_term(a.integer() + b.integer()) : real_term(a.real() + b.real());
  if (function == Function::subtract)
    return are_integers ? integer_term(a.integer() - b.integer()) : real_term(a.real() - b.real());
  if (function == Function::multiply) {
    const double product = a.real() * b.real();
    return are_integers && std::fabs(product) < 0x1p65 ? integer_term(a.integer() * b.integer())
                                                       : real_term(product);
  }
  if (b.real() == 0) return {};
  if (function == Function::divide) return real_term(a.real() / b.real());
  return are_integers ? integer_term(a.integer() % b.integer())
                      : real_term(std::fmod(a.real(), b.real()));
}

Term change_number(Function function, Value number) {
  if (!number) return {};
  const bool negates =
      function == Function::minus || (function == Function::abs && std::signbit(number.real()));
  if (number.is_integer()) return integer_term(negates ? -number.integer() : number.integer());
  if (function != Function::ceiling && function != Function::floor)
    return real_term(negates ? -number.real() : number.real());
  const double whole =
      function == Function::ceiling ? std::ceil(number.real()) : std::floor(number.real());
  const std::optional<std::int64_t> integer = integer_of(Scalar::real(whole).value());
  return integer ? integer_term(*integer) : Term();
}

// --- Elements.

bool has_elements(const Term& term) {
  return term.is_single() ? term.values[0].value.is(Kind::array) : !term.is_nothing();
}

// Requires: has_elements(term). Returns true as soon as the test does, or the work is used up.
template <class Test>
bool any_element(const Term& term, Work& work, const Test& test) {
  const auto stops_at = [&](Value value) { return !work.spend(1) || test(value); };
  if (!term.is_single()) return std::ranges::any_of(term.values, stops_at, &Match::value);
  for (const Item& item : Items(term.values[0].value))
    if (stops_at(item.value)) return true;
  return false;
}

Term aggregate(Function function, const Term& term, Work& work) {
  double sum = 0, count = 0, min = HUGE_VAL, max = -HUGE_VAL, squares = 0;
  const auto is_refused = [&](Value value) {
    if (!value.is(Kind::number)) return true;
    sum += value.real();
    min = std::min(min, value.real());
    max = std::max(max, value.real());
    ++count;
    return false;
  };
  if (!has_elements(term) || any_element(term, work, is_refused) || count == 0) return {};
  if (function == Function::sum) return real_term(sum);
  if (function == Function::min) return real_term(min);
  if (function == Function::max) return real_term(max);
  if (function == Function::avg) return real_term(sum / count);
  any_element(term, work, [&, mean = sum / count](Value value) {
    squares += (value.real() - mean) * (value.real() - mean);
    return false;
  });
  return real_term(std::sqrt(squares / count));
}

Term element_at(Term term, std::optional<std::int64_t> index) {
  if (!index || !has_elements(term)) return {};
  const Value array = term.only(Kind::array);
  const auto count = static_cast<std::int64_t>(array ? array.count() : term.values.size());
  if (*index < -count || *index >= count) return {};
  const auto at = static_cast<std::size_t>(*index < 0 ? *index + count : *index);
  const Value element = array ? item_at(array, at).value : term.values[at].value;
  return {{{element, {}}}, false, std::move(term.computed)};
}

Term keys_of(Term term, Work& work) {
  if (term.is_list || (term.values.size() < 2 && !term.only(Kind::object))) return {};
  Matches names;
  for (const Match& match : term.values) {
    if (!match.value.is(Kind::object)) continue;
    if (!work.spend(match.value.count() * Work::kPerMatch)) return {};
    for (const Item& item : Items(match.value)) names.push_back({item.name, {}});
  }
  return {std::move(names), true, std::move(term.computed)};
}

// What is computed counts one unit of work for each of its bytes, which bounds its memory.
Term array_of(const Matches& elements, Work& work) {
  std::string encoded;
  std::vector<Document> strings;
  for (const Match& each : elements) {
    if (!work.spend(each.value.text_size())) return {};
    if (depth_of(each.value) > documents::kStoredDepthMax) return {};
    // A name is flat whatever its length, so strings are encoded anew.
    const bool is_flat_string = each.value.is(Kind::string) && !each.value.is_large();
    if (is_flat_string) strings.push_back(Document::of_spelling(each.value.spelling()));
    encoded += is_flat_string ? strings.back().root().bytes() : each.value.bytes();
  }
  Document array(Scalar::empty(Kind::array).value());
  documents::Editor({}).splice(array, {}, 0, 0, encoded);
  return Term::of(std::move(array));
}

// Several values are appended as one array.
Term appended(Term list, Term last, Work& work) {
  if (!last.is_single() && !last.is_nothing()) last = array_of(last.values, work);
  if (last.is_nothing()) return {};
  if (const Value array = list.only(Kind::array)) {
    if (!work.spend(array.count() * Work::kPerMatch)) return {};
    list.values.clear();
    for (const Item& item : Items(array)) list.values.push_back({item.value, {}});
  }
  list.is_list = true;
  list.values.push_back(last.values[0]);
  std::ranges::move(last.computed, std::back_inserter(list.computed));
  return list;
}

Term concatenation(std::span<const Term> strings, Work& work) {
  std::string spelling;
  for (const Term& each : strings) {
    const Value string = each.only(Kind::string);
    if (!string || !work.spend(string.text_size())) return {};
    spelling += string.spelling();
  }
  if (spelling.size() > documents::kTextBytesMax) return {};
  return Term::of(Document::of_spelling(spelling));
}

// A string counts its characters.
std::optional<std::int64_t> length_of(Value value, Work& work) {
  if (value.is_container()) return static_cast<std::int64_t>(value.count());
  if (!value.is(Kind::string) || !work.spend(value.text_size() / Work::kBytesPerVisit))
    return std::nullopt;
  std::string room;
  return std::ranges::count_if(documents::unspell(value.spelling(), room),
                               [](unsigned char c) { return (c & 0xC0) != 0x80; });
}

Term length_term(const Term& term, Work& work) {
  if (term.is_list) return integer_term(term.values.size());
  const auto length = term.is_single() ? length_of(term.values[0].value, work) : std::nullopt;
  return length ? integer_term(*length) : Term();
}

// --- Relations.

bool is_among(Value value, const Term& term, Work& work) {
  return has_elements(term) && any_element(term, work, [&](Value element) {
           return element.kind() == value.kind() &&
                  work.spend((element.text_size() + value.text_size()) / Work::kBytesPerVisit) &&
                  are_equal(element, value, false);
         });
}

bool is_set_related(bool needs_all, const Term& left, const Term& right, Work& work) {
  const auto decides = [&](Value element) { return is_among(element, right, work) != needs_all; };
  return has_elements(left) && any_element(left, work, decides) != needs_all;
}

bool has_length(bool tests_emptiness, std::optional<std::int64_t> length, const Term& right,
                Work& work) {
  if (!length || right.is_list || !work.spend(right.values.size())) return false;
  return std::ranges::any_of(right.values, [&](const Match& wanted) {
    if (!tests_emptiness) return integer_of(wanted.value) == length;
    return wanted.value.is(Kind::boolean) && wanted.value.boolean() == (*length == 0);
  });
}

}  // namespace

const Signature* find_function(Bytes name) {
  const auto* const found = std::ranges::find(kFunctions, name, &Signature::name);
  return found != std::end(kFunctions) ? found : nullptr;
}

Term apply_function(Function function, std::span<Term> arguments, Work& work) {
  Term& term = arguments[0];
  switch (function) {
    case Function::add:
    case Function::subtract:
    case Function::multiply:
    case Function::divide:
    case Function::remainder:
      return calculate(function, term.only(Kind::number), arguments[1].only(Kind::number));
    case Function::plus:
    case Function::minus:
    case Function::abs:
    case Function::ceiling:
    case Function::floor:
      return change_number(function, term.only(Kind::number));
    case Function::length:
      return length_term(term, work);
    case Function::count:
      return integer_term(term.values.size());
    case Function::value:
      term.is_list = false;
      return term.is_single() ? std::move(term) : Term();
    case Function::first:
      return element_at(std::move(term), 0);
    case Function::last:
      return element_at(std::move(term), -1);
    case Function::index:
      return element_at(std::move(term), integer_of(arguments[1].only(Kind::number)));
    case Function::keys:
      return keys_of(std::move(term), work);
    case Function::append:
      return appended(std::move(term), std::move(arguments[1]), work);
    case Function::concat:
      return concatenation(arguments, work);
    case Function::min:
    case Function::max:
    case Function::sum:
    case Function::avg:
    case Function::stddev:
      return aggregate(function, term, work);
    case Function::none:
    case Function::match:
    case Function::search:
      break;
  }
  CHECK(false);
  return {};
}

// A list on the left counts as one array. Of several matches, one must have the relation.
bool are_related(Condition::Kind kind, const Term& left, const Term& right, Work& work) {
  const bool needs_all = kind == Condition::Kind::subset;
  const bool is_of_sets = needs_all || kind == Condition::Kind::overlaps;
  const bool tests_emptiness = kind == Condition::Kind::empty;
  if (left.is_list) {
    if (is_of_sets) return is_set_related(needs_all, left, right, work);
    return kind != Condition::Kind::member &&
           has_length(tests_emptiness, std::ssize(left.values), right, work);
  }
  return std::ranges::any_of(left.values, [&](const Match& one) {
    if (!work.spend(1)) return false;
    if (is_of_sets) return is_set_related(needs_all, Term{{one}}, right, work);
    if (kind == Condition::Kind::member) return is_among(one.value, right, work);
    return has_length(tests_emptiness, length_of(one.value, work), right, work);
  });
}

}  // namespace banyan::json_path
