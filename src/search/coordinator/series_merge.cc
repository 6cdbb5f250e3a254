#include "search/coordinator/series_merge.h"

namespace banyan::search {

Result<bool> SeriesMerge::advance(std::deque<Part>& parts) {
  constexpr std::int64_t kWorkOfFinding = 300;
  std::int64_t work = time_series::kWorkOfSlice;
  const bool is_checked = permit_ && query_.kind != time_series::LabelQuery::Kind::names;
  for (; !parts.empty(); parts.pop_front(), read_bytes_ = 0) {
    const Bytes all = parts.front().rows;
    for (Bytes rest = all.substr(read_bytes_); !rest.empty();
         read_bytes_ = all.size() - rest.size()) {
      if (work <= 0) return false;
      std::optional<time_series::Finding> finding = unpack_finding(rest, query_);
      if (!finding) return damaged_part();
      if (is_checked) TRY_DO(permit_(time_series::Identity(finding->identity).name()));
      work -= kWorkOfFinding + std::ssize(finding->rows) / 8;
      answer_.add(*std::move(finding));
    }
  }
  return answer_.advance(work);
}

std::size_t SeriesMerge::memory_bytes(const std::deque<Part>& parts) const {
  std::size_t bytes = answer_.memory_bytes();
  for (const Part& part : parts) bytes += part.rows.size();
  return bytes;
}

}  // namespace banyan::search
