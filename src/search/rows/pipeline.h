// Pipeline: passes rows through the stages of FT.AGGREGATE, one row at a time. Only a grouping, a
// sorting or a fusion holds something back. The rows are copies, so the pipeline needs no locks.
//
// Vocabulary   *Work* is counted in units of about five nanoseconds. It does not depend on a clock,
//              so a simulation divides a query at the same places in every run. The *total* is the
//              number of rows before the last LIMIT or MAX.
// Threads      None.
// Failure      An error of an expression, or a row or a grouping that exceeds the limit of memory,
//              ends the pipeline.
#pragma once

#include "search/rows/expression.h"
#include "search/rows/fusion.h"
#include "search/rows/grouping.h"
#include "search/rows/packed_rows.h"

namespace banyan::search {

// The work after which a query lets other clients run, which takes about a millisecond.
inline constexpr std::int64_t kWorkOfSlice = 200'000;

struct Stage {
  enum class Kind : std::uint8_t { apply, filter, group, arrange, fuse };
  Kind kind = Kind::apply;
  Expression expression = {};
  std::size_t slot = 0;            // where `apply` stores its result
  std::vector<SortKey> keys = {};  // by which rows are grouped or sorted
  std::vector<Reduction> reductions = {};
  std::size_t offset = 0, count = 0;  // the rows that `arrange` keeps
  bool sets_total = false;            // to the number of these rows
  bool is_partial = false;            // `group` gives partial rows (grouping.h)
  std::int64_t groups_max = INT64_MAX;
  std::shared_ptr<const Fusion> fusion = {};
};

class Pipeline {
 public:
  Pipeline(std::vector<Stage> stages, std::size_t bytes_max);

  // The pipeline may change the row.
  Result<> push(Row& row, std::int64_t& work) { return feed(0, row, work); }
  Result<> push_partial(const Row& row, std::int64_t& work);
  // Returns true if further rows cannot change the result.
  bool is_satisfied() const;
  // Follows the last row. Spends some of `work`, and returns true when the result is complete.
  Result<bool> finish(std::int64_t& work);
  // `total` is that of the input, which includes any rows that were not pushed.
  Found take(std::uint64_t total);
  std::size_t memory_bytes() const;

 private:
  struct Step {
    Stage stage;
    std::unique_ptr<Grouping> grouping = {};
    std::unique_ptr<Ranking> ranking = {};
    std::unique_ptr<Fuser> fuser = {};
    std::uint64_t arrived = 0, passed = 0;
  };

  Result<> feed(std::size_t first, Row& row, std::int64_t& work);
  Result<bool> compute(const Stage& stage, Row& row, std::int64_t& work) const;

  std::vector<Step> steps_;
  std::size_t finished_ = 0;  // so many steps have passed on all their rows
  const std::size_t bytes_max_;
  PackedRows output_;
};

}  // namespace banyan::search
