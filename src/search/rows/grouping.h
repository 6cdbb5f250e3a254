// Grouping: the groups of one GROUPBY. It keeps no rows, and hands the groups out in the order in
// which they have appeared.
//
// Vocabulary   A *partial row* has the keys of a group, followed by the states of its reducers. A
//              shard sends these to its coordinator, and may need several for a large group.
// Threads      None.
// Failure      A row that belongs to too many groups, or a damaged partial row, is an error.
#pragma once

#include <map>

#include "search/rows/ranking.h"
#include "search/rows/reducers.h"

namespace banyan::search {

class Grouping {
 public:
  struct Limits {
    std::size_t bytes;
    std::int64_t groups;
  };
  Grouping(std::vector<SortKey> keys, std::vector<Reduction> reductions, Limits limits)
      : keys_(std::move(keys)), reductions_(std::move(reductions)), limits_(limits) {}

  Result<> add(const Row& row, std::int64_t& work);
  Result<> add_partial(const Row& row, std::int64_t& work);
  // A row consists of the keys, followed by the results. Nothing may be added after the first call.
  Emitted emit(Row& row, bool is_partial, std::int64_t& work);
  std::size_t memory_bytes() const { return bytes_; }

 private:
  using Numbers = std::map<std::string, std::size_t, std::less<>>;  // by the packed keys
  struct Group {
    Numbers::iterator keys;
    std::vector<Accumulator> accumulators;
    std::size_t bytes = 0;
  };

  Result<> add_to_each(const Row& row, std::size_t key, std::int64_t& work);
  Group& find_group(std::int64_t& work);
  Result<> grow(Group& group, std::size_t bytes);

  const std::vector<SortKey> keys_;
  const std::vector<Reduction> reductions_;
  const Limits limits_;
  std::deque<Group> groups_;
  Numbers numbers_;
  std::string packed_;  // the keys of the present row
  std::size_t bytes_ = 0;
};

}  // namespace banyan::search
