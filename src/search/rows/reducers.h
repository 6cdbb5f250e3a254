// The reducers of GROUPBY, each of which turns the rows of a group into one value.
//
// Threads   None.
#pragma once

#include <memory>
#include <set>

#include "search/rows/value.h"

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
    first
  };
  Kind kind = Kind::count;
  std::size_t slot = 0;
  double fraction = 0;             // of a quantile
  std::optional<SortKey> by = {};  // the order in which `first` is meant
};

std::optional<Reduction::Kind> find_reducer(Bytes name);

class Accumulator {
 public:
  // Returns the bytes of memory that the row has added.
  std::size_t add(const Reduction& reduction, const Row& row);
  Value finish(const Reduction& reduction);

 private:
  // Most reducers need only a few numbers, so this part is allocated by those that need it.
  struct Collected {
    std::set<std::string> seen;
    std::vector<double> numbers;
    Value result, key;
  };
  Collected& collected();
  std::size_t add_distinct(const Value& value);
  void add_number(Reduction::Kind kind, double number);

  double count_ = 0, total_ = 0, squares_ = 0;
  std::unique_ptr<Collected> collected_;
};

}  // namespace banyan::search
