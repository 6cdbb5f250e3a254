#include "search/requests/request.h"

#include <algorithm>

namespace banyan::search {
namespace {

// APPLY and FILTER look at one row at a time, so the shards can run those at the beginning.
std::size_t count_row_stages(const std::vector<Stage>& stages) {
  std::size_t count = 0;
  while (count < stages.size() && stages[count].kind <= Stage::Kind::filter) ++count;
  return count;
}

}  // namespace

bool Request::needs_scores() const {
  return is_search() ? count != 0 && (with_scores || (!sort_by && !nearest)) : shows_scores();
}

bool Request::is_sorted_by_nearness() const {
  return nearest && (!sort_by || (sort_by->kind == Load::Kind::distance && sort_by->distance == 0 &&
                                  !is_descending));
}

// The nearest documents of all shards must be known before any other stage runs.
std::vector<Stage> Request::stages_of_shard() const {
  if (nearest || command != Command::aggregate) return {};
  const std::size_t end = count_row_stages(stages);
  std::vector<Stage> part(stages.begin(), stages.begin() + static_cast<std::ptrdiff_t>(end));
  if (end < stages.size() && stages[end].kind == Stage::Kind::arrange) {
    part.push_back(stages[end]);
    part.back().count += std::exchange(part.back().offset, 0);
  } else if (end < stages.size()) {
    part.emplace_back(stages[end]).is_partial = true;
  }
  return part;
}

std::vector<Stage> Request::stages_of_coordinator() const {
  if (command > Command::aggregate) return stages;
  std::vector<Stage> all;
  if (nearest)
    all.push_back({.kind = Stage::Kind::arrange,
                   .keys = {{nearest->slot}},
                   .count = nearest->count,
                   .sets_total = true});
  const auto done = static_cast<std::ptrdiff_t>(nearest ? 0 : count_row_stages(stages));
  all.insert(all.end(), stages.begin() + done, stages.end());
  if (!is_search()) return all;
  const SortKey key = sort_by   ? SortKey{kSortSlot, is_descending}
                      : nearest ? SortKey{nearest->slot}
                                : SortKey{kScoreSlot, true};
  all.push_back({.kind = Stage::Kind::arrange, .keys = {key}, .offset = offset, .count = count});
  return all;
}

}  // namespace banyan::search
