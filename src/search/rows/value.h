// Value: one cell of the rows that a query produces, and that FT.AGGREGATE computes with.
//
// Vocabulary   A value is *missing* if the document lacks the field. It is *null* if the document
//              has JSON's null there, or if a function has no result.
// Invariants   A list keeps its items packed in `text`, and none of them is a list. A number has a
//              `text` only if it comes from a key, and format_number() would lose some of its
//              digits.
// Threads      None; values.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/hash.h"
#include "base/packing.h"
#include "search/rows/tree.h"

namespace banyan::search {

// For hashes that must be the same on all servers, and that no table depends on.
inline constexpr HashSecret kPublicSecret{0x243f6a8885a308d3, 0x13198a2e03707344};

struct Value {
  enum class Kind : std::uint8_t { missing, null, number, text, list, tree = 6 };

  static Value null() { return {Kind::null}; }
  static Value of_number(double number) { return {Kind::number, number}; }
  // `spelling` returns the number as the key has it, and is called only for a large one.
  static Value of_stored_number(double number, const std::function<std::string()>& spelling);
  static Value of_truth(bool holds) { return of_number(holds ? 1 : 0); }
  static Value of_text(std::string text) { return {Kind::text, 0, std::move(text)}; }
  static Value of_tree(tree::Tree packed) { return {Kind::tree, 0, std::move(packed)}; }
  static Value list() { return {Kind::list}; }

  bool is(Kind wanted) const { return kind == wanted; }
  bool has_content() const { return kind > Kind::null; }
  bool is_true() const { return is(Kind::number) ? number != 0 : !text.empty(); }
  // A text counts if it spells a number. An empty one is 0.
  std::optional<double> as_number() const;
  std::string as_text() const;

  // These three functions require a list. Adding a list adds its items.
  void add(const Value& item);
  void add_text(Bytes item);
  std::vector<Value> items() const;

  void pack(std::string& out) const;
  void unpack(Unpacker& in, bool may_be_list = true);
  void write(resp::ReplyWriter& reply) const;
  tree::Tree as_tree() const;

  Kind kind = Kind::missing;
  double number = 0;
  std::string text = {};
};

// Integers are written in full, and other numbers with twelve digits, as in RediSearch.
std::string format_number(double number);

// A total order: missing and null values, then numbers with NaN last, then texts, then lists.
int compare(const Value& a, const Value& b);

// A row may be shorter than the number of its columns. The rest is then missing.
using Row = std::vector<Value>;
const Value& cell(const Row& row, std::size_t slot);
void set_cell(Row& row, std::size_t slot, Value value);
std::size_t memory_of(const Row& row);

struct SortKey {
  std::size_t slot = 0;
  bool is_descending = false;
};
// Returns a negative number if `a` comes first. Values without content come last in either
// direction.
int compare_for_sorting(const Value& a, const Value& b, bool is_descending);

}  // namespace banyan::search
