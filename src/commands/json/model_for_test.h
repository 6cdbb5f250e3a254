// A plain tree of JSON values and random inputs for it, to which tests compare the commands.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/rng.h"

namespace banyan::json_commands {

struct Tree {
  std::string scalar = {};  // its text; "[" or "{" for a container
  std::vector<Tree> items = {};
  std::string name = {};  // with its quotes, if the tree is a member

  bool is_array() const { return scalar == "["; }
  bool is_object() const { return scalar == "{"; }
  bool is_integer() const { return scalar.find_first_not_of("-0123456789") == std::string::npos; }

  void write(std::string& to) const {
    to += scalar;
    if (!is_array() && !is_object()) return;
    for (const Tree& item : items) {
      if (&item != items.data()) to += ',';
      if (is_object()) to.append(item.name) += ':';
      item.write(to);
    }
    to += is_array() ? ']' : '}';
  }
  std::string text() const {
    std::string all;
    write(all);
    return all;
  }
  void become(const Tree& other) { *this = {other.scalar, other.items, name}; }
  Tree& member(const std::string& wanted) {
    const auto found = std::ranges::find(items, wanted, &Tree::name);
    return found != items.end() ? *found : items.emplace_back(Tree{"null", {}, wanted});
  }
  void remove(Tree& item) {
    if (is_array()) std::rotate(&item, &item + 1, items.data() + items.size());
    if (is_object() && &item != &items.back()) std::swap(item, items.back());
    items.pop_back();
  }
  void merge(const Tree& patch) {
    if (!patch.is_object()) return become(patch);
    if (!is_object()) become({"{"});
    for (const Tree& item : patch.items)
      item.scalar == "null" ? remove(member(item.name)) : member(item.name).merge(item);
  }
};

// Makes values on both sides of each limit of the encoding.
struct TreeMaker {
  Rng rng;

  std::string name(std::size_t number) {
    const char* const kinds[] = {"k", "é", "a\\\"b", "c\\\\"};
    return '"' + (kinds[number % 4] + std::to_string(number)) +
           std::string(number % 50 == 9 ? 70 : 0, 'n') + '"';
  }
  Tree number() {
    const auto digits = std::to_string(1 + rng.below(std::uint64_t{1} << rng.below(40)));
    return {(rng.below(2) == 0 ? "-" : "") + digits + (rng.below(3) == 0 ? ".25" : "")};
  }
  Tree string() {
    const std::size_t size = rng.below(rng.below(150) == 0 ? 12000 : 90);
    return {'"' + std::string(size, 's') + (rng.below(4) == 0 ? "\\n\\u0001,]\"" : "\"")};
  }
  Tree value(std::size_t budget) {
    const std::uint64_t choice = budget > 1 ? 2 + rng.below(5) : rng.below(5);
    if (choice == 0) return {std::array{"null", "true", "false", "1e300", "-0.0"}[rng.below(5)]};
    if (choice < 3) return choice == 1 ? number() : string();
    Tree tree{choice % 2 == 0 ? "[" : "{"};
    const std::size_t count =
        rng.below(rng.below(2) == 0 ? budget : std::min<std::size_t>(budget, 6));
    const std::size_t first = rng.below(4);
    for (std::size_t i = 0; i < count; ++i) {
      tree.items.push_back(choice == 6 ? number()
                                       : value(std::max<std::size_t>(1, budget / (count + 1))));
      tree.items.back().name = name(first + i);
    }
    return tree;
  }
};

}  // namespace banyan::json_commands
