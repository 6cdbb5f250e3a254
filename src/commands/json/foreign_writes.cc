#include "commands/json/foreign_writes.h"

#include <fmt/core.h>

#include <cmath>
#include <map>

#include "commands/cold_record.h"
#include "commands/json/arguments.h"
#include "commands/json/valkey_paths.h"
#include "data/documents/name_index.h"

namespace banyan::json_commands {

namespace {

using json_path::Condition;
using json_path::Segment;

// A write to an existing document. Each triple of JSON.MSET is one "set".
struct ForeignWrite {
  Bytes verb;                        // the name of the command in lower case, without "json."
  std::span<const Bytes> arguments;  // those after the path
  Value root;
  const Path& path;
  Matches targets;  // the matches of the kind that the command changes

  bool calculates() const { return verb.starts_with("num"); }
  double operand() const { return std::strtod(std::string(arguments.back()).c_str(), nullptr); }
  double result_for(double number) const {
    if (verb == "numpowby") return std::pow(number, operand());
    return verb == "numincrby" ? number + operand() : number * operand();
  }
};

bool is_changed_by(Bytes verb, Value value) {
  if (verb.starts_with("num")) return value.is(Kind::number);
  if (verb.starts_with("arr")) return value.is(Kind::array);
  if (verb == "toggle") return value.is(Kind::boolean);
  return verb != "strappend" || value.is(Kind::string);
}

std::unexpected<Error> differs(std::string how) {
  return fail(Errc::err, std::move(how), {ErrorKind::foreign_rule});
}

// ---- RedisJSON.

struct PackedWidth {
  documents::Precision precision;
  int bits;  // of the significand

  bool has_bits_for(double number) const {
    int exponent = 0;
    const double scaled = std::ldexp(std::frexp(number, &exponent), bits);
    return scaled == std::trunc(scaled);
  }
  bool prints(double number) const { return round_to(precision, number) == number; }
  bool keeps(double number) const { return has_bits_for(number) && prints(number); }
};

// The width of an array depends on its past, so this returns all that its elements allow.
std::vector<PackedWidth> possible_widths(Value container) {
  using enum documents::Precision;
  std::vector<PackedWidth> widths{{fp16, 11}, {bf16, 8}, {fp32, 24}};
  for (const Item& item : Items(container)) {
    if (widths.empty() || item.name || !item.value.is(Kind::number) || item.value.is_integer())
      return {};
    std::erase_if(widths, [number = item.value.real()](const PackedWidth& width) {
      return !width.has_bits_for(number) && !width.prints(number);
    });
  }
  return widths;
}

Result<> check_for_redis(const ForeignWrite& write) {
  for (const Condition& test : write.path.conditions)
    if (test.kind == Condition::Kind::matches && (!test.pattern || write.path.text.contains('\\')))
      return differs("RedisJSON may read this regular expression differently");
  if (!write.calculates() || write.path.is_root()) return {};
  std::map<const char*, std::vector<PackedWidth>> widths;  // by the address of the array
  const json_path::Repeats repeats(write.targets);  // a number that is matched twice changes twice
  std::vector<double> results;
  for (const Match& target : write.targets) {
    const std::optional<std::size_t> earlier = repeats.before(results.size());
    const double before = earlier ? results[*earlier] : target.value.real();
    const double number = results.emplace_back(write.result_for(before));
    if (!target.trail.last_step().is_int64() || target.value.is_integer()) continue;
    const Value array = value_at(write.root, Match{{}, target.trail.parent()}.location());
    const auto [known, is_new] = widths.try_emplace(array.data());
    if (is_new) known->second = possible_widths(array);
    for (const PackedWidth& width : known->second)
      if (std::isfinite(number) && (!width.keeps(before) || !width.keeps(number)))
        return differs("RedisJSON may round the result to the precision of its array");
  }
  return {};
}

// ---- valkey-json.

std::unexpected<Error> valkey_differs(Bytes how) {
  return differs(fmt::format("valkey-json {}", how));
}

// Returns true if two locations are equal, or if one lies within another.
bool have_overlap(std::vector<Location> locations) {
  std::ranges::sort(locations);
  return std::ranges::adjacent_find(locations, [](Bytes first, Bytes second) {
           return second.starts_with(first);
         }) != locations.end();
}

bool are_nested(Matches matches) {
  const std::size_t count = matches.size();
  json_path::keep_outermost(matches);
  return matches.size() < count;
}

// valkey-json adds a missing last member to each object that the rest of the path matches.
Result<> check_new_members(const ForeignWrite& write) {
  const std::span<const Segment> segments = write.path.segments;
  if (segments.back().kind != Segment::Kind::name ||
      std::ranges::any_of(segments, &Segment::is_recursive))
    return {};
  std::size_t last = 0;
  while (last + segments[last].alternatives < segments.size()) last += segments[last].alternatives;
  const Bytes name = segments[last].name;
  if (segments[last].alternatives > 1 || (write.path.is_static() && valkey_can_add(name)))
    return {};
  TRY(const Matches parents, Selector(write.root).select(segments.first(last)));
  for (const Match& parent : parents)
    if (parent.value.is(Kind::object) && !find_member(parent.value, name).value)
      return valkey_differs("adds other members for this path");
  return {};
}

// A whole number may be an integer on one server and a real on the other. That changes a result
// only in the range where integers are more exact.
bool depends_on_number_type(double number) {
  return std::fabs(number) >= 0x1p53 && std::fabs(number) <= 0x1p64;
}

bool is_trimmed_alike(std::span<const Bytes> bounds, std::size_t count) {
  using json_path::clamp_index;
  const std::int64_t start = parse_int(bounds.front()).value_or(0);
  const std::int64_t stop = parse_int(bounds.back()).value_or(0);
  const std::size_t begin = clamp_index(start, count);
  const std::size_t end = std::min(clamp_index(stop, count) + 1, count);
  return stop < 0 ? begin >= end : start >= 0 || begin == 0;
}

Result<> check_valkey_target(const ForeignWrite& write, Value value) {
  if (write.verb == "clear" && ((value.is(Kind::boolean) && value.boolean()) ||
                                (value.is(Kind::string) && !value.spelling().empty())))
    return valkey_differs("also clears strings and booleans");
  if (write.verb == "arrtrim" && !is_trimmed_alike(write.arguments, value.count()))
    return valkey_differs("does not count negative bounds from the end");
  if (write.verb == "strappend" &&
      (may_have_zero_byte(value.spelling()) || may_have_zero_byte(write.arguments.back())))
    return valkey_differs("cuts strings at a zero byte");
  if (write.calculates() &&
      (depends_on_number_type(value.real()) || depends_on_number_type(write.operand()) ||
       depends_on_number_type(write.result_for(value.real()))))
    return valkey_differs("may round numbers of more than 53 bits differently");
  return {};
}

Result<> check_for_valkey(const ForeignWrite& write) {
  if (!valkey_matches_alike(write.root, write.path))
    return valkey_differs("may match other values with this path");
  const bool deletes = write.verb == "del" || write.verb == "forget";
  std::size_t children_of_root = 0;
  bool has_zero_byte = false;
  for (const Match& target : write.targets) {
    TRY_DO(check_valkey_target(write, target.value));
    const Location location = target.location();
    has_zero_byte |= may_have_zero_byte(location);
    children_of_root += documents::step_count(location) == 1;
  }
  if (has_zero_byte) return valkey_differs("cuts names at a zero byte");
  if (json_path::Repeats(write.targets).exist() || (!deletes && are_nested(write.targets)))
    return valkey_differs("treats overlapping matches differently");
  if (deletes && children_of_root > 0 && children_of_root == write.root.count())
    return valkey_differs("keeps the key of a document that becomes empty");
  return write.verb == "set" && !write.path.is_root() ? check_new_members(write) : Result<>();
}

// Each path of its JSON.MSET sees the changes before it. That does not matter if the static
// beginnings of the paths lead to separate values.
Result<> check_separate_triples(std::span<const Bytes> words) {
  std::vector<Location> beginnings;
  for (std::size_t at = 1; at + 1 < words.size(); at += 3) {
    Location& beginning = beginnings.emplace_back();
    documents::append_name(beginning, words[at]);
    TRY(const Path path, json_path::parse_path(words[at + 1]));
    for (const Segment& its : path.segments) {
      if (its.kind > Segment::Kind::index || its.is_recursive || its.alternatives > 1 ||
          its.index < 0)
        break;
      documents::append_name(beginning, its.name);
      beginning += Scalar::integer(its.index).value().bytes();
    }
  }
  if (!have_overlap(std::move(beginnings))) return {};
  return valkey_differs("applies overlapping paths one after the other");
}

// ---- Both.

// `words` begin with the key. Returns true if the author has removed the expiry of the key.
Result<bool> check_entry(const store::Entry& entry, Author author, Bytes verb,
                         std::span<const Bytes> words) {
  if (verb == "arrpop" && words.size() > 2 && equals_ignoring_case(words[1], "FORMAT"))
    words = words.subspan(2);
  const bool has_path = words.size() > (verb == "strappend" ? 2U : 1U);
  TRY(const Path path, json_path::parse_path(has_path ? words[1] : "."));
  ForeignWrite write{
      verb, words.subspan(has_path ? 2 : 1), DocumentBody::of(entry.body()), path, {}};
  if (write.arguments.empty() && (write.calculates() || verb == "arrtrim" || verb == "strappend"))
    return false;
  if (path.uses_newer_syntax)
    return differs("the other server may evaluate the expressions of this filter differently");
  Selector selector(write.root);
  json_path::Trails trails;
  TRY(write.targets, selector.locate(path.segments, trails));
  if (selector.has_needed_exactness())
    return differs("the other server may round the numbers that this filter compares");
  std::erase_if(write.targets, [&](const Match& its) { return !is_changed_by(verb, its.value); });
  if (author != Author::valkey) TRY_DO(check_for_redis(write));
  if (author == Author::redis) return false;
  TRY_DO(check_for_valkey(write));
  return verb == "set" && path.is_root() && entry.has_expiry();
}

}  // namespace

Result<std::vector<Bytes>> check_foreign_write(commands::Context& context, unsigned database,
                                               Author author, std::span<const Bytes> words) {
  std::vector<Bytes> persisted;
  if (author == Author::banyan || !is_json_command(words[0])) return persisted;
  const std::string verb = lower(words[0].substr(5));
  if (author == Author::valkey && (verb == "merge" || verb == "numpowby"))
    return valkey_differs("may have other rules for this command");
  const bool has_triples = verb == "mset";
  if (has_triples && author != Author::redis) TRY_DO(check_separate_triples(words));
  const std::size_t step = has_triples ? 3 : words.size() - 1;
  store::Keyspace& keyspace = context.keyspace;
  for (std::size_t at = 1; step > 0 && at + step <= words.size(); at += step) {
    const store::Key key = keyspace.key(words[at]);
    const store::LockSet locks = store::Keyspace::lock_of(key);
    keyspace.lock(locks);
    // A replayed write also finds a key that has expired.
    const store::Table::Slot slot = keyspace.table(database, key).find(key.text, key.hash);
    const bool is_document = slot && slot.entry()->type() == DocumentBody::kType;
    const persist::OwnedEntry copy =
        is_document && slot.entry()->is_cold()
            ? commands::read_cold_value_now(*slot.entry(), context.limits)
            : nullptr;
    const Result<bool> checked =
        is_document ? check_entry(copy ? *copy : *slot.entry(), author,
                                  has_triples ? "set" : Bytes(verb), words.subspan(at, step))
                    : Result<bool>(false);
    keyspace.unlock(locks);
    if (!checked) return std::unexpected(checked.error());
    if (*checked) persisted.push_back(key.text);
  }
  if (author == Author::unknown && !persisted.empty()) return expiry_differs();
  return persisted;
}

std::unexpected<Error> expiry_differs() {
  return valkey_differs("removes the expiry when it sets the root");
}

}  // namespace banyan::json_commands
