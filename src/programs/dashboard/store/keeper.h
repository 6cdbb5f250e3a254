// Keeper: keeps jobs and activity in the Store, and brings them back: after a restart, and when
// this dashboard becomes the leader.
//
// Invariants   Only the leader keeps anything. The jobs of a dashboard that does not lead are those
//              of the leader; each dashboard sees by itself what happens in the deployment.
// Threads      The loop's.
// Failure      What the Store says.
#pragma once

#include "programs/dashboard/core/activity.h"
#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

class Keeper {
 public:
  // `on_restored`: `activity` has older entries than before.
  Keeper(Store& store, Jobs& jobs, Activity& activity, std::function<void()> on_restored)
      : store_(store), jobs_(jobs), activity_(activity), on_restored_(std::move(on_restored)) {}

  // After the Store has changed.
  void refresh();
  void keep_job(const Jobs::Job& job, Store::OnDone on_done);
  void keep_activity();  // its new entries

 private:
  Store& store_;
  Jobs& jobs_;
  Activity& activity_;
  const std::function<void()> on_restored_;
  bool has_restored_ = false, was_leading_ = false;
  std::uint64_t kept_ = 0;  // the last entry of `activity_` that is in the Store
};

}  // namespace banyan::dashboard
