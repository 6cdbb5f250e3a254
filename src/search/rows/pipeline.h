// Pipeline: passes rows through the stages of FT.AGGREGATE, a limited amount of work at a time. The
// rows are copies, so the pipeline needs no locks.
//
// Vocabulary   *Work* is counted in units of about five nanoseconds. It does not depend on a clock,
//              so a simulation divides a query at the same places in every run. The *total* is the
//              number of rows before the last LIMIT or MAX.
// Threads      None.
// Failure      An error of an expression, or rows that exceed the limit of memory, end the
//              pipeline.
#pragma once

#include <deque>
#include <map>

#include "search/rows/expression.h"
#include "search/rows/reducers.h"

namespace banyan::search {

// The work after which a query lets other clients run, which takes about a millisecond.
inline constexpr std::int64_t kWorkOfSlice = 200'000;

struct Stage {
  enum class Kind : std::uint8_t { apply, filter, group, arrange };
  Kind kind = Kind::apply;
  Expression expression = {};
  std::size_t slot = 0;            // where `apply` stores its result
  std::vector<SortKey> keys = {};  // by which rows are grouped or sorted
  // The rows of a group consist of its keys, followed by the results of these.
  std::vector<Reduction> reductions = {};
  std::size_t offset = 0, count = 0;  // the rows that `arrange` keeps
  bool sets_total = false;            // to the number of these rows
};

struct Found {
  std::uint64_t total = 0;
  std::deque<Row> rows = {};
};

std::unexpected<Error> too_much_memory(std::size_t bytes_max);

class Pipeline {
 public:
  // The total of `input` may exceed its rows if shards have already dropped those beyond a limit.
  Pipeline(std::vector<Stage> stages, Found input, std::size_t bytes_max)
      : stages_(std::move(stages)), found_(std::move(input)), bytes_max_(bytes_max) {}

  // Spends some of `work`, and returns true when the result is complete.
  Result<bool> advance(std::int64_t& work);
  Found take() { return std::move(found_); }

 private:
  struct Ranked {
    Row row;
    std::size_t arrival;
  };
  struct Group {
    Row row;
    std::vector<Accumulator> accumulators;
  };

  Result<> consume(const Stage& stage, Row row, std::int64_t& work);
  bool emit(const Stage& stage, std::int64_t& work);
  Result<> join_groups(const Stage& stage, const Row& row, std::int64_t& work);
  void rank(const Stage& stage, Row row);
  static auto order_of(const Stage& stage);

  std::vector<Stage> stages_;
  std::size_t stage_ = 0, arrivals_ = 0;
  Found found_;             // the input of the present stage
  std::deque<Row> output_;  // of that stage
  std::deque<Ranked> heap_;
  std::deque<Group> groups_;
  std::map<std::string, std::size_t> group_numbers_;
  std::size_t bytes_ = 0, bytes_max_;  // that the stages have added
};

}  // namespace banyan::search
