#include "deploy/tree.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <numeric>

#include "base/number.h"

namespace banyan::deploy {
namespace {

// The number of letters that must be added, removed or replaced.
std::size_t distance_between(Bytes a, Bytes b) {
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), 0);
  for (const char letter : a) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i < row.size(); ++i) {
      const std::size_t replaced = diagonal + (to_lower(letter) == to_lower(b[i - 1]) ? 0 : 1);
      diagonal = std::exchange(row[i], std::min({replaced, row[i] + 1, row[i - 1] + 1}));
    }
  }
  return row.back();
}

}  // namespace

std::string suggestion(Bytes word, const Keys::Names& names) {
  constexpr std::size_t kWordMax = 100;
  if (names.empty() || word.size() > kWordMax) return "";
  const Bytes best =
      std::ranges::min(names, {}, [&](Bytes name) { return distance_between(word, name); });
  return distance_between(word, best) <= 2 ? fmt::format(" Did you mean {}?", best) : "";
}

Tree tree_of(const resp::Value& json) {
  using Kind = resp::Value::Kind;
  if (json.is_null()) return {};
  Tree tree{.kind = Tree::Kind::text, .text = json.text};
  if (json.kind == Kind::integer) tree.text = std::to_string(json.integer);
  if (json.kind == Kind::boolean) tree.text = json.integer != 0 ? "true" : "false";
  if (json.kind == Kind::real) tree.text = format_double(json.real);
  if (json.kind == Kind::array) {
    tree.kind = Tree::Kind::list;
    for (const resp::Value& item : json.items) tree.items.push_back(tree_of(item));
  } else if (json.kind == Kind::map) {
    tree.kind = Tree::Kind::map;
    for (std::size_t i = 0; i + 1 < json.items.size(); i += 2)
      tree.items.emplace_back(tree_of(json.items[i + 1])).key = json.items[i].text;
  }
  return tree;
}

Keys::Keys(const Tree& map, const Names& known, std::optional<Error>& error, std::string path)
    : map_(map), error_(error), prefix_(path.empty() ? "" : std::move(path) + ".") {
  for (const Tree& item : map.items) {
    if (std::ranges::find(known, item.key) != known.end()) continue;
    const std::string hint = suggestion(item.key, known);
    refuse(item, item.key,
           hint.empty()
               ? fmt::format("there is no such key. The keys are {}.", fmt::join(known, ", "))
               : "there is no such key." + hint);
  }
}

void Keys::refuse(const Tree& value, Bytes path, Bytes why) const {
  if (error_) return;
  const std::string line = value.line == 0 ? "" : fmt::format("line {}: ", value.line);
  error_ = fail(fmt::format("{}{}{}: {}", line, prefix_, path, why)).error();
}

void Keys::refuse(Bytes key, Bytes why) const {
  const Tree* const value = find(key);
  refuse(value != nullptr ? *value : map_, key, why);
}

const Tree* Keys::find(Bytes key) const {
  const auto found = std::ranges::find(map_.items, key, &Tree::key);
  return found == map_.items.end() ? nullptr : &*found;
}

bool Keys::is_text(const Tree& value, Bytes path) const {
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < ' '; };
  if (value.kind == Tree::Kind::nothing)
    refuse(value, path, "the value is missing. Write \"\" for an empty one.");
  else if (value.kind != Tree::Kind::text)
    refuse(value, path, "a single value is expected, not a list or further keys.");
  else if (std::ranges::any_of(value.text, is_control))
    refuse(value, path, "the value contains a line break or another control character.");
  else
    return true;
  return false;
}

void Keys::text(Bytes key, std::string& into) const {
  if (const Tree* const value = find(key); value != nullptr && is_text(*value, key))
    into = value->text;
}

void Keys::required_text(Bytes key, std::string& into) const {
  text(key, into);
  if (into.empty()) refuse(key, "this key is required.");
}

void Keys::number(Bytes key, int& into, int least, int most) const {
  const Tree* const value = find(key);
  if (value == nullptr || !is_text(*value, key)) return;
  const std::optional<std::int64_t> parsed = parse_int(value->text);
  if (!parsed || *parsed < least || *parsed > most)
    return refuse(key,
                  fmt::format("'{}' is not a number from {} to {}.", value->text, least, most));
  into = static_cast<int>(*parsed);
}

std::size_t Keys::choice(Bytes key, const Names& choices) const {
  std::string word(choices.front());
  text(key, word);
  const auto found = std::ranges::find(choices, word);
  if (found != choices.end()) return static_cast<std::size_t>(found - choices.begin());
  refuse(key, fmt::format("'{}' is not {}.", word, fmt::join(choices, " or ")));
  return 0;
}

std::optional<Keys> Keys::section(Bytes key, const Names& known) const {
  const Tree* const value = find(key);
  if (value == nullptr) return std::nullopt;
  if (value->kind == Tree::Kind::map) return Keys(*value, known, error_, prefix_ + value->key);
  refuse(key, fmt::format("expected these keys on the following lines, indented further: {}.",
                          fmt::join(known, ", ")));
  return std::nullopt;
}

std::vector<const Tree*> Keys::entries(Bytes key) const {
  std::vector<const Tree*> all;
  const Tree* const value = find(key);
  if (value == nullptr || value->kind == Tree::Kind::nothing) return all;
  if (value->kind != Tree::Kind::map) {
    refuse(key, "expected lines of the form 'name: value' below this key, indented further.");
    return all;
  }
  for (const Tree& item : value->items)
    if (is_text(item, fmt::format("{}.{}", key, item.key))) all.push_back(&item);
  return all;
}

}  // namespace banyan::deploy
