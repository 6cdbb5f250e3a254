// Path: a parsed JSONPath, in the dialect of RedisJSON 8.10.
//
// Vocabulary   A path is *legacy* unless it is "$" or begins with "$." or "$[". That changes the
//              shape of replies, but not what it matches. A path is a sequence of *segments*, each
//              of which leads from a value to some of its children. It is *static* if each segment
//              is one name or one index. A *projection* is an expression that computes values,
//              such as "$.a + 1". Its results have no location, so only reads accept it.
// Invariants   A path points into its text, which must outlive it. Names are spellings.
// Threads      None.
// Failure      The error names the position, and what was expected there or which limit applies.
#pragma once

#include <forward_list>

#include "base/result.h"
#include "data/documents/document.h"
#include "data/json_path/pattern.h"

namespace banyan::json_path {

// A path may have this many names, indexes, comparisons and other parts.
inline constexpr std::size_t kPartsMax = 65536;
inline constexpr std::size_t kNestedFiltersMax = 8, kNestedParenthesesMax = 64;
// The limit on calculations and calls also bounds the depth of an expression.
inline constexpr std::size_t kCallsMax = 256, kConstantMembersMax = 1024;

struct Condition;

struct Segment {
  enum class Kind : std::uint8_t { name, index, slice, all, filter };
  Kind kind = Kind::all;
  bool is_recursive = false;  // it also applies to all descendants, as after ".."
  // A union such as [0,2] is stored as several segments, of which the first has their number.
  std::uint32_t alternatives = 1;
  Bytes name = {};
  std::int64_t index = 0, stop = INT64_MAX, step = 1;  // a slice begins at `index`
  const Condition* condition = nullptr;
};
using Segments = std::vector<Segment>;

// The operators and functions of expressions (functions.h).
enum class Function : std::uint8_t {
  none,
  add,
  subtract,
  multiply,
  divide,
  remainder,
  plus,
  minus,
  abs,
  ceiling,
  floor,
  length,
  count,
  value,
  first,
  last,
  index,
  keys,
  append,
  concat,
  min,
  max,
  sum,
  avg,
  stddev,
  match,
  search
};

// An operand is a constant, a call of a function, or else a path.
struct Operand {
  documents::Document constant = {};
  Segments segments = {};
  bool is_from_root = false;
  // The constant was written as an integer below the range of 64 bits. As a real it may have been
  // rounded up to the least integer.
  bool is_below_integers = false;
  Function function = Function::none;
  std::vector<Operand> arguments = {};
  std::optional<Pattern> pattern = {};  // if that of `match` or `search` is a constant string
};

struct Condition {
  enum class Kind : std::uint8_t {
    any,
    all,
    exists,
    equal,
    less,
    at_most,
    greater,
    at_least,
    matches,
    member,
    subset,
    overlaps,
    sized,
    empty
  };
  Kind kind = Kind::exists;
  bool is_negated = false;                   // as by "!", "!=", "nin" and "noneof"
  std::vector<const Condition*> parts = {};  // of `any` and `all`
  Operand left = {}, right = {};
  std::optional<Pattern> pattern = {};  // if the right operand of `matches` is a constant string
};

struct Path {
  Bytes text = {};
  bool is_legacy = false;
  // The text has syntax that Redis 8.10 has added, or that it reads differently.
  bool uses_newer_syntax = false;
  Segments segments = {};
  std::unique_ptr<Operand> projection = {};  // a projection has no segments, and is not legacy
  // The segments point into these.
  std::forward_list<Condition> conditions = {};
  std::forward_list<std::string> names = {};

  bool is_root() const { return segments.empty(); }
  bool is_static() const;
};

enum class Projections : std::uint8_t { refused, accepted };
Result<Path> parse_path(Bytes text, Projections projections = Projections::refused);

}  // namespace banyan::json_path
