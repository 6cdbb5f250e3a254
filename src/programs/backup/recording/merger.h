// Merger: stores consecutive small segments once more as a single one, and later removes them. So a
// destination has few objects to list and to read, although the log is stored every few seconds.
//
// Invariants   The segments that are merged have the same backup, and serve one range of time.
// Threads      The loop's.
// Failure      If a merged segment cannot be stored, the small ones stay. If those cannot be
//              removed, they stay until retention removes them.
#pragma once

#include "programs/backup/recording/errands.h"
#include "programs/backup/store/repository.h"

namespace banyan::backup {

class Merger {
 public:
  Merger(const Repository& repository, std::uint64_t writer)
      : repository_(repository), writer_(writer), errands_(repository.env.main_loop()) {}

  // Takes each segment after it has been stored.
  void add(Segment segment);

 private:
  bool fits(const Segment& segment) const;
  void store_merged();
  void remove_some();

  const Repository& repository_;
  const std::uint64_t writer_;
  Segment merged_;
  std::vector<std::string> parts_;  // the names of the segments in `merged_`
  // Merged parts, with the time at which each may be removed.
  std::deque<std::pair<Instant, std::string>> replaced_;
  bool is_storing_ = false, is_removing_ = false;
  Errands errands_;
};

}  // namespace banyan::backup
