// Plan: the point that a restore returns to, and the objects that it needs.
//
// Threads   Any. make_plan() blocks.
// Failure   A time that no point serves is refused, and the error names the nearest times that are
//           served.
#pragma once

#include "programs/backup/store/repository.h"

namespace banyan::backup {

// It refers to the Catalog from which it was made.
struct Plan {
  const Backup* backup = nullptr;
  Point point{};
  std::span<const SegmentEntry> segments{};
};

// Without a time, the plan is for the last point, even if that is not exact.
Result<Plan> make_plan(const Repository& repository, const Catalog& catalog,
                       std::optional<UnixMs> until);
// The same for a point of this segment.
Result<Plan> make_plan_in(const Repository& repository, const Catalog& catalog,
                          const SegmentEntry& entry, std::optional<UnixMs> until);

}  // namespace banyan::backup
