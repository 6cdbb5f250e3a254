// Keeper: persists jobs and activity in the Store, and restores them after a restart and when this
// dashboard becomes the leader.
//
// Invariants   Only the leader persists anything. The other dashboards show the leader's jobs, but
//              each dashboard observes the activity of the deployment by itself.
// Threads      The event loop's thread.
// Failure      Errors of the Store are passed on.
#pragma once

#include "programs/dashboard/core/activity.h"
#include "programs/dashboard/core/jobs.h"
#include "programs/dashboard/store/store.h"

namespace banyan::dashboard {

class Keeper {
 public:
  // `on_restored` is called when older entries have been added to `activity`.
  Keeper(Store& store, Jobs& jobs, Activity& activity, std::function<void()> on_restored)
      : store_(store), jobs_(jobs), activity_(activity), on_restored_(std::move(on_restored)) {}

  // Call this after the Store has changed.
  void refresh();
  void keep_job(const Jobs::Job& job, Store::OnDone on_done);
  void keep_activity();  // persists the new entries

 private:
  void follow_actions();

  Store& store_;
  Jobs& jobs_;
  Activity& activity_;
  const std::function<void()> on_restored_;
  bool has_restored_ = false, was_leading_ = false;
  std::uint64_t kept_ = 0;  // the last entry of `activity_` that is in the Store
  UnixMs followed_ = 0;     // the time of the last stored action that follow_actions() has seen
};

}  // namespace banyan::dashboard
