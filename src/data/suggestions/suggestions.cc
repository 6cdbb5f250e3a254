#include "data/suggestions/suggestions.h"

#include <algorithm>
#include <cmath>

#include "base/check.h"
#include "base/spare_room.h"
#include "data/suggestions/entry.h"

namespace banyan::suggestions {
namespace {

constexpr std::size_t kEntriesOfLeafMax = 32, kBytesOfLeafMax = 8192;

bool comes_before(Bytes a, Bytes b) {
  Bytes left = a, right = b;
  while (!left.empty() && !right.empty())
    if (const char32_t ours = take_folded(left), theirs = take_folded(right); ours != theirs)
      return ours < theirs;
  return left.empty() == right.empty() ? a < b : left.empty();
}

// Returns true if the text had no entry. A string that grows by itself would reserve up to twice
// its size.
bool replace_entry(std::string& entries, Bytes text, Bytes replacement) {
  Bytes before = Bytes(entries).substr(0, 0), after = entries;
  for (Bytes rest = after; !rest.empty(); after = rest) {
    const Entry entry = Entry::take(rest);
    if (entry.text == text) continue;
    if (!comes_before(entry.text, text)) break;
    before = Bytes(entries.data(), rest.data());
  }
  const bool is_new = before.size() + after.size() == entries.size();
  std::string changed(before.size() + replacement.size() + after.size(), '\0');
  for (char* at = changed.data(); const Bytes part : {before, replacement, after})
    at = std::ranges::copy(part, at).out;
  entries.swap(changed);
  return is_new;
}

}  // namespace

std::u32string folded_characters(Bytes text) {
  std::u32string characters(text.size(), 0);
  std::size_t count = 0;
  while (!text.empty()) characters[count++] = take_folded(text);
  characters.resize(count);
  return characters;
}

Suggestion Suggestions::at(std::size_t rank) const {
  CHECK(rank < size());
  for (const Node* node = &root_;;) {
    for (Bytes rest = node->entries; !rest.empty(); --rank)
      if (const Entry entry = Entry::take(rest); rank == 0)
        return static_cast<const Suggestion&>(entry);
    for (node = node->fork->children.data(); rank >= node->count; ++node) rank -= node->count;
  }
}

std::optional<Suggestion> Suggestions::find(Bytes text) const {
  const Node* node = &root_;
  for (Bytes rest = text; !rest.empty() && node->fork != nullptr;) {
    const std::vector<Node>& children = node->fork->children;
    const char32_t label = take_folded(rest);
    const auto child = std::ranges::lower_bound(children, label, {}, &Node::label);
    if (child == children.end() || child->label != label) return std::nullopt;
    node = &*child;
  }
  for (Bytes rest = node->entries; !rest.empty();)
    if (const Entry entry = Entry::take(rest); entry.text == text)
      return static_cast<const Suggestion&>(entry);
  return std::nullopt;
}

void Suggestions::put(const Suggestion& suggestion) {
  const std::u32string characters = folded_characters(suggestion.text);
  CHECK(!characters.empty() && characters.size() <= kCharactersMax &&
        !std::isnan(suggestion.score));
  const std::string packed = Entry::pack(suggestion, characters.size());
  Bytes own = packed;  // the arguments may point into the entry that is replaced
  change(root_, characters, 0, Entry::take(own).text, packed);
}

bool Suggestions::remove(Bytes text) {
  if (!find(text)) return false;
  change(root_, folded_characters(text), 0, text, {});
  return true;
}

// A new entry can only improve the summary of a node, so the other entries need not be read.
bool Suggestions::change(Node& node, std::u32string_view characters, std::size_t depth, Bytes text,
                         Bytes replacement) {
  const auto update = [&](bool is_new, std::size_t more_bytes) {
    if (!is_new || node.count == 0) return summarise(node);
    Bytes packed = replacement;
    const Entry entry = Entry::take(packed);
    ++node.count;
    node.bytes += more_bytes;
    node.best = std::max(node.best, entry.score);
    if (entry.characters < node.shortest) node.shortest = entry.characters;
  };
  if (node.fork == nullptr || depth == characters.size()) {
    const bool is_new = replace_entry(node.entries, text, replacement);
    update(is_new, replacement.size());
    burst(node, depth);
    return is_new;
  }
  if (node.fork->generation != generation_)
    node.fork = std::make_shared<Fork>(Fork{generation_, node.fork->children});
  std::vector<Node>& children = node.fork->children;
  Node& child = child_of(*node.fork, characters[depth]);
  const std::size_t bytes_before = child.bytes;
  const bool is_new = change(child, characters, depth + 1, text, replacement);
  const std::size_t more_bytes = child.bytes - bytes_before;
  if (child.count == 0) children.erase(children.begin() + (&child - children.data()));
  if (children.empty()) node.fork.reset();
  update(is_new, more_bytes);
  return is_new;
}

void Suggestions::burst(Node& node, std::size_t depth) {
  const bool is_full =
      node.count > kEntriesOfLeafMax || (node.count > 4 && node.entries.size() > kBytesOfLeafMax);
  if (node.fork != nullptr || !is_full) return;
  node.fork = std::make_shared<Fork>(Fork{generation_});
  std::string all;
  all.swap(node.entries);
  for (Bytes rest = all; !rest.empty();) {
    const Entry entry = Entry::take(rest);
    Node& home = entry.characters == depth
                     ? node
                     : child_of(*node.fork, folded_characters(entry.text)[depth]);
    home.entries += entry.packed;
  }
  for (Node& child : node.fork->children) {
    free_spare_room(child.entries);
    summarise(child);
    burst(child, depth + 1);
  }
  summarise(node);
}

Suggestions::Node& Suggestions::child_of(Fork& fork, char32_t label) {
  std::vector<Node>& children = fork.children;
  const auto place = std::ranges::lower_bound(children, label, {}, &Node::label);
  if (place != children.end() && place->label == label) return *place;
  const auto number = place - children.begin();
  if (children.size() == children.capacity()) children.reserve(children.size() * 9 / 8 + 1);
  return *children.insert(children.begin() + number, Node{label});
}

void Suggestions::summarise(Node& node) {
  std::uint64_t count = 0, shortest = kCharactersMax;
  node.best = -INFINITY;
  node.bytes = sizeof(Node) + node.entries.size();
  for (Bytes rest = node.entries; !rest.empty(); ++count) {
    const Entry entry = Entry::take(rest);
    node.best = std::max(node.best, entry.score);
    shortest = std::min<std::uint64_t>(shortest, entry.characters);
  }
  if (node.fork != nullptr)
    for (const Node& child : node.fork->children) {
      count += child.count;
      node.bytes += child.bytes;
      node.best = std::max(node.best, child.best);
      shortest = std::min<std::uint64_t>(shortest, child.shortest);
    }
  node.count = count & (UINT64_MAX >> 8);
  node.shortest = shortest & 255;
}

void Suggestions::unshare(Node& node) {
  if (node.fork == nullptr) return;
  node.fork = std::make_shared<Fork>(Fork{0, node.fork->children});
  for (Node& child : node.fork->children) unshare(child);
}

Suggestions Suggestions::copy() const {
  Suggestions other;
  other.root_ = root_;
  unshare(other.root_);
  return other;
}

std::shared_ptr<encodings::Loan> Suggestions::share_with(Suggestions& reader) {
  reader.root_ = root_;
  ++generation_;
  encodings::Loan::begin(loan_);
  return loan_;
}

}  // namespace banyan::suggestions
