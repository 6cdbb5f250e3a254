#include "commands/json/valkey_paths.h"

#include <fmt/core.h>

#include "commands/json/arguments.h"
#include "data/documents/name_index.h"
#include "data/documents/spelling.h"

namespace banyan::json_commands {

namespace {

using json_path::Condition;
using json_path::Segment;

// The paths that both parsers split into the same segments, provided that ours accepts them. An
// error does not always fail a command of valkey-json, so its success proves nothing.
json_path::Pattern common_grammar() {
  const auto quoted_by = [](char quote) {
    return fmt::format(R"({0}(\\{0}|(\\\\)*[^{0}\\\x00-\x1f])*{0})", quote);
  };
  const std::string quoted = fmt::format("({}|{})", quoted_by('"'), quoted_by('\''));
  constexpr Bytes kName = R"([^.\[\]()<>=!'" |&*]+)", kIndex = R"(-?\d{1,9})";
  constexpr Bytes kNumber = R"(-?(0|[1-9]\d{0,17})(\.\d+)?)";
  const std::string test =
      fmt::format(R"([( ]*@(\.{0}|\[{1}\])?( *([<>]=?|[=!]=) *({1}|{2}|true|false|null))?[) ]*)",
                  kName, quoted, kNumber);
  const std::string bracket =
      fmt::format(R"(\[(\*|{0}(, *{0})*|{1}(, *{1})*|({1})?(:({1})?)+|\?\({2}((&&|\|\|){2})*\))\])",
                  quoted, kIndex, test);
  const std::string path = fmt::format(R"(^({0})?(\.\.?({0}|\*)|\.?\.?{1})*$)", kName, bracket);
  std::string room;
  Result<json_path::Pattern> pattern = json_path::Pattern::compile(documents::spell(path, room));
  CHECK(pattern.has_value());
  return *std::move(pattern);
}

bool is_parsed_alike(const Path& path) {
  static const json_path::Pattern grammar = common_grammar();
  // valkey-json can take a '$' at the beginning of a name for the root.
  if ((path.is_legacy && path.text.starts_with('$')) || path.text.contains("..$") ||
      path.text.contains("*.$"))
    return false;
  std::string room;
  return grammar.is_found_in(documents::spell(path.text, room));
}

// The grammar leaves only tests of the element or of one member, with a constant on the right.
bool is_tested_alike(const Condition& test, Value element) {
  using enum Condition::Kind;
  if (!test.parts.empty())
    return std::ranges::all_of(
        test.parts, [&](const Condition* its) { return is_tested_alike(*its, element); });
  if (test.kind == exists) return !test.left.segments.empty();
  Value left = element;
  if (!test.left.segments.empty())
    left = left.is(Kind::object) ? find_member(left, test.left.segments[0].name).value : Value();
  const Value right = test.right.constant.root();
  if (!right) return false;
  // There, values of different kinds are neither equal nor unequal.
  if (!left || left.kind() != right.kind()) return !test.is_negated;
  if (left.is(Kind::null)) return test.kind == equal;
  return left.is_int64() || !left.is_integer();
}

bool is_chosen_alike(const Segment& segment, Value parent) {
  if (segment.kind == Segment::Kind::index && parent.is(Kind::array))
    return parent.count() == 0 || segment.index >= -static_cast<std::int64_t>(parent.count());
  if (segment.kind != Segment::Kind::filter) return true;
  if (!parent.is(Kind::array)) return false;
  for (const Item& item : Items(parent))
    if (!is_tested_alike(*segment.condition, item.value)) return false;
  return true;
}

}  // namespace

bool valkey_matches_alike(Value root, const Path& path) {
  using enum Segment::Kind;
  if (path.is_root()) return true;
  if (!is_parsed_alike(path)) return false;
  const std::span<const Segment> segments = path.segments;
  Selector selector(root);
  bool follows_indexes = false;
  for (std::size_t at = 0; at < segments.size(); at += segments[at].alternatives) {
    const Segment& first = segments[at];
    // valkey-json merges a wildcard with the filter after it.
    if (first.kind == filter && (first.is_recursive || (at > 0 && segments[at - 1].kind == all)))
      return false;
    const Result<Matches> parents = selector.select(segments.first(at));
    if (!parents) return false;
    for (const Segment& segment : segments.subspan(at, first.alternatives)) {
      if (first.is_recursive && segment.kind == index && segment.index < -1) return false;
      for (const Match& parent : *parents) {
        if (!is_chosen_alike(segment, parent.value)) return false;
        // It abandons a union of indexes at the first one for which the rest of the path fails.
        if (follows_indexes && (segment.kind != name || !parent.value.is(Kind::object) ||
                                !find_member(parent.value, segment.name).value))
          return false;
      }
    }
    follows_indexes |= first.kind == index && first.alternatives > 1;
  }
  return true;
}

bool valkey_can_address(Bytes location) {
  std::string room;
  while (!location.empty()) {
    const Value step = documents::take_step(location);
    if (step.is_int64()) continue;
    const Bytes name = documents::unspell(step.spelling(), room);
    if (name.ends_with('\\') || std::ranges::any_of(name, [](unsigned char c) { return c < ' '; }))
      return false;
  }
  return true;
}

}  // namespace banyan::json_commands
