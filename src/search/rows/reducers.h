// The reducers of GROUPBY, each of which turns the rows of a group into one value.
//
// Threads   None.
#pragma once

#include <memory>
#include <set>

#include "search/rows/described.h"
#include "search/rows/ranking.h"

namespace banyan::search {

struct Reduction {
  enum class Kind : std::uint8_t {
    count,
    count_distinct,
    sum,
    minimum,
    maximum,
    mean,
    deviation,
    quantile,
    list,
    first,
    sample,
    rows
  };
  struct Named {
    std::string name;  // empty for the names and values of LOAD *
    std::size_t slot;
  };
  Kind kind = Kind::count;
  std::size_t slot = 0;
  double fraction = 0;             // of a quantile
  std::optional<SortKey> by = {};  // the order in which `first` is meant
  // `sample` and `rows` keep the rows that come first in some order. For a sample, that is by a
  // hash.
  std::vector<Named> shown = {};
  std::vector<SortKey> order = {};
  std::size_t offset = 0, count = 0;
  std::uint64_t seed = 0;
  bool is_distinct = false;  // of equal rows, only the first is kept
};

std::optional<Reduction::Kind> find_reducer(Bytes name);
std::vector<Described> describe_reducers();

// All functions that take `work` spend some of it.
class Accumulator {
 public:
  // These two functions return the bytes of memory that they have added. The second takes what
  // pack_some() of another accumulator has written.
  std::size_t add(const Reduction& reduction, const Row& row, std::int64_t& work);
  std::size_t merge(const Reduction& reduction, Unpacker& state, std::int64_t& work);

  // Moves a part of the state to `out`, and returns true if more is left.
  bool pack_some(const Reduction& reduction, std::string& out, std::int64_t& work);
  // Does a part of the work that must precede finish(), and returns true if more is left.
  bool shed(const Reduction& reduction, std::int64_t& work);
  Value finish(const Reduction& reduction);

 private:
  // Most reducers need only a few numbers, so this part is allocated by those that need it.
  struct Collected {
    std::set<std::string> seen;
    // `lower` is a heap of the numbers up to the quantile. `higher` is a heap of the others, which
    // are negated so that the smallest is at the top.
    std::vector<double> lower, higher;
    Value result, key;
    std::unique_ptr<Ranking> ranking;  // its rows have the sort keys, and then the result
  };
  struct Sums {
    double count = 0, total = 0, squares = 0;
  };

  Collected& collected();
  std::size_t add_value(const Reduction& reduction, const Value& value, const Value& key,
                        std::int64_t& work);
  std::size_t add_distinct(const Reduction& reduction, const Value& value, std::int64_t& work);
  std::size_t add_ranked(const Reduction& reduction, const Row& row, std::int64_t& work);
  Row row_to_rank(const Reduction& reduction, const Row& row) const;
  void add_to_quantile(double fraction, double number);
  void add_sums(Reduction::Kind kind, const Sums& more);

  Sums sums_;
  std::unique_ptr<Collected> collected_;
};

}  // namespace banyan::search
