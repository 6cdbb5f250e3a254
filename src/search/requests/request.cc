#include "search/requests/request.h"

namespace banyan::search {
namespace {

// APPLY and FILTER look at one row at a time, so the shards can run those at the beginning.
std::size_t count_row_stages(const std::vector<Stage>& stages) {
  std::size_t count = 0;
  while (count < stages.size() && stages[count].kind <= Stage::Kind::filter) ++count;
  return count;
}

}  // namespace

std::vector<Stage> Request::stages_of_shard() const {
  const std::size_t end = count_row_stages(stages);
  std::vector<Stage> part(stages.begin(), stages.begin() + static_cast<std::ptrdiff_t>(end));
  if (end < stages.size() && stages[end].kind == Stage::Kind::arrange) {
    part.push_back(stages[end]);
    part.back().count += std::exchange(part.back().offset, 0);
  }
  return part;
}

std::vector<Stage> Request::stages_of_coordinator() const {
  if (is_aggregation)
    return {stages.begin() + static_cast<std::ptrdiff_t>(count_row_stages(stages)), stages.end()};
  const SortKey key = sort_by ? SortKey{kSortSlot, is_descending} : SortKey{kScoreSlot, true};
  return {{.kind = Stage::Kind::arrange, .keys = {key}, .offset = offset, .count = count}};
}

}  // namespace banyan::search
