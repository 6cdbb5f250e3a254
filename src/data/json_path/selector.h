// Selector: finds the values of one document that paths match.
//
// Vocabulary   *Work* is counted in visits to values. Comparisons, regular expressions and the
//              memory for matches count in proportion. A selector has a fixed allowance and more
//              for each byte of its document. That is enough to search any document several times,
//              but not for a path whose cost multiplies, such as $..*..*..* on a deep document.
// Invariants   Work does not depend on time, or on how the document lies in memory.
// Threads      None.
// Failure      When the work is used up or the trails are full, the result is an error, and never a
//              part of the matches.
#pragma once

#include <map>

#include "data/json_path/path.h"
#include "data/json_path/term.h"

namespace banyan::json_path {

inline constexpr std::size_t kWorkAllowed = 4'000'000, kWorkPerByte = 8;
// A path may have this many more matches than its document can have values.
inline constexpr std::size_t kExtraMatchesMax = 250'000;

class Selector {
 public:
  using Rest = std::span<const Segment>;

  explicit Selector(documents::Value root)
      : root_(root),
        work_(kWorkAllowed + kWorkPerByte * root.text_size()),
        matches_max_(kExtraMatchesMax + root.text_size() / 2) {}

  Result<Matches> select(Rest segments) { return run(segments, nullptr); }
  Result<Matches> locate(Rest segments, Trails& trails) { return run(segments, &trails); }
  // Also evaluates projections. The values may point into the path.
  Result<Term> evaluate(const Path& path);

  // Returns true if a filter has compared two numbers that a server would order differently if it
  // compared only signed integers exactly, and all other numbers as doubles.
  bool has_needed_exactness() const { return has_needed_exactness_; }

 private:
  using Value = documents::Value;
  // A step of the location that is being visited. It gets a trail when it has led to a match.
  struct Step {
    Bytes encoded;
    Step* previous;
    std::size_t location_bytes;
    Trail trail = {};
  };
  // The evaluation of a path, or of an operand in a filter.
  struct Search {
    Value root;
    Trails* trails = nullptr;  // null if no locations are wanted
    std::size_t work_per_match = 1;
    Step* last_step = nullptr;
    Matches matches = {};
  };

  Result<Matches> run(Rest segments, Trails* trails);
  static Trail trail_of(Step* step, Trails& trails);
  void add_match(Search& search, Value value);
  bool spend(std::size_t work) { return work_.spend(work); }
  void visit(Search& search, Value value, Rest rest);
  void enter(Search& search, const documents::Item& item, Rest rest);
  void choose(Search& search, Value container, const Segment& segment, Rest rest);
  Term values_of(const Operand& operand, Value current, Value root);
  Term result_of(const Operand& call, Value current, Value root);
  bool holds(const Condition& condition, Value current, Value root);
  bool passes(const Condition& condition, Value current, Value root);
  bool compares(const Condition& condition, Value left, Value right);
  std::partial_ordering order_of_numbers(const Condition& condition, Value left, Value right);
  const Pattern* pattern_for(Value text, Value expression, const std::optional<Pattern>& constant);
  const std::optional<Pattern>& pattern_in(Value string);

  Value root_;
  Work work_;
  std::size_t matches_max_;
  bool has_needed_exactness_ = false;
  // The expressions that the document itself supplies, or that are computed.
  std::map<std::string, std::optional<Pattern>> patterns_;
};

// A negative index counts from the end. The result is limited to the range from 0 to `count`.
std::size_t clamp_index(std::int64_t index, std::size_t count);

// Finds the matches that repeat an earlier one, as those of [0,0] do. The document must not have
// changed since the matches were found.
class Repeats {
 public:
  explicit Repeats(const Matches& matches);

  // Returns the number of the nearest earlier match of the same value.
  std::optional<std::size_t> before(std::size_t match) const {
    if (earlier_.empty() || earlier_[match] == kNone) return std::nullopt;
    return earlier_[match];
  }
  bool exist() const { return !earlier_.empty(); }

 private:
  static constexpr std::uint32_t kNone = UINT32_MAX;

  std::vector<std::uint32_t> earlier_;
};

// Compares locations in the order in which Redis changes them, so that no change moves a later
// one: descendants precede their ancestors, and higher indexes precede lower ones.
class ChangeOrder {
 public:
  bool operator()(Trail a, Trail b);

 private:
  documents::Location first_, second_;  // kept for their memory, so pass the order by reference
};
// Puts the matches into that order, and removes those that lie within others.
void keep_outermost(Matches& matches);

}  // namespace banyan::json_path
