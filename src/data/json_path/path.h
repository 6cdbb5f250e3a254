// Path: a parsed JSONPath, in the dialect of RedisJSON 8.8.
//
// Vocabulary   A path is *legacy* unless it is "$" or begins with "$." or "$[". That changes the
//              shape of replies, but not what it matches. A path is a sequence of *segments*, each
//              of which leads from a value to some of its children. It is *static* if each segment
//              is one name or one index.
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

struct Operand {
  documents::Document constant = {};  // if it has no value, the operand is a path
  Segments segments = {};
  bool is_from_root = false;
  // The constant was written as an integer below the range of 64 bits. As a real it may have been
  // rounded up to the least integer.
  bool is_below_integers = false;
};

struct Condition {
  enum class Kind : std::uint8_t {
    any,
    all,
    exists,
    equal,
    unequal,
    less,
    at_most,
    greater,
    at_least,
    matches
  };
  Kind kind = Kind::exists;
  std::vector<const Condition*> parts = {};  // of `any` and `all`
  Operand left = {}, right = {};
  std::optional<Pattern> pattern = {};  // if the right operand of `matches` is a constant string
};

struct Path {
  Bytes text = {};
  bool is_legacy = false;
  Segments segments = {};
  // The segments point into these.
  std::forward_list<Condition> conditions = {};
  std::forward_list<std::string> names = {};

  bool is_root() const { return segments.empty(); }
  bool is_static() const;
};

Result<Path> parse_path(Bytes text);

}  // namespace banyan::json_path
