// Suggestions: texts with scores, from which FT.SUGGET completes what a user has begun to type.
//
// How it works The texts form a burst trie of their characters in lower case. A node without
//              children keeps its entries in one packed string, and gets children when that holds
//              too many. Each node knows the best score and the shortest text below it, so a search
//              visits only the nodes that can still improve its result.
//              A reader for a snapshot shares all lists of children. The value then begins a new
//              *generation*, and copies each older list before it changes it.
// Invariants   The entries are ordered by their characters in lower case, and then by their bytes.
//              That order and all results are independent of the shape of the trie.
// Threads      None. A reader may be used and destroyed on another thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "data/encodings/figures.h"
#include "data/encodings/loan.h"
#include "data/suggestions/suggestion.h"

namespace banyan::suggestions {

inline constexpr std::size_t kCharactersMax = 255;

// Returns the characters in lower case. A byte that is not UTF-8 counts as a character.
std::u32string folded_characters(Bytes text);

class Suggestions {
 public:
  std::size_t size() const { return root_.count; }
  Suggestion at(std::size_t rank) const;
  std::optional<Suggestion> find(Bytes text) const;
  // Returns the best completions first, each with the score of its match. With `is_fuzzy`, a text
  // may begin with something that is one edit away from the prefix.
  std::vector<Suggestion> complete(Bytes prefix, bool is_fuzzy, std::size_t count) const;

  // Requires: the text has from 1 to kCharactersMax characters, and the score is a number.
  void put(const Suggestion& suggestion);
  bool remove(Bytes text);

  Suggestions copy() const;
  std::size_t memory_bytes() const { return root_.bytes; }
  std::size_t page_count() const { return 1 + size() / 8; }
  std::shared_ptr<encodings::Loan> share_with(Suggestions& reader);
  encodings::Loan* loan() const { return encodings::Loan::is_on(loan_) ? loan_.get() : nullptr; }

 private:
  class Search;
  struct Fork;
  struct Node {
    char32_t label = 0;
    float best = 0;
    std::uint64_t count : 56 = 0, shortest : 8 = 0;
    std::size_t bytes = 0;
    std::string entries = {};  // with children, only those whose texts end here
    std::shared_ptr<Fork> fork = {};
  };
  struct Fork {
    std::uint64_t generation = 0;
    std::vector<Node> children = {};  // ordered by their labels
  };

  // Without a `replacement`, the entry is removed. Returns true if the text had no entry before.
  bool change(Node& node, std::u32string_view characters, std::size_t depth, Bytes text,
              Bytes replacement);
  void burst(Node& node, std::size_t depth);
  static Node& child_of(Fork& fork, char32_t label);
  static void summarise(Node& node);
  static void unshare(Node& node);

  Node root_;
  std::uint64_t generation_ = 0;
  std::shared_ptr<encodings::Loan> loan_;
};

// The form of RediSearch: a count, and then a text, a score and a payload for each entry. Both
// strings end with a zero byte. Version 2 adds a number to each entry.
void save(encodings::FigureWriter& out, const Suggestions& all);
encodings::LoaderOf<Suggestions> suggestions_loader(std::uint64_t version);

}  // namespace banyan::suggestions
