// TargetSearch: scans the keys of a target server, to find those that the source may have deleted,
// and to find other relays that write to the same target. Keys that must not be deleted are listed
// for StrayKeys instead.
//
// Invariants   Keys are only reported as unsure, so a key that the source has is never deleted. If
//              other relays share the target, the search cannot distinguish their keys from ours,
//              and so reports nothing unless it is forced.
// Threads      The loop's thread.
// Failure      The search retries after a pause. A target that forbids SCAN counts as not shared.
//              Its keys cannot be searched, which is reported as a difference.
#pragma once

#include <deque>

#include "changes/key_walk.h"
#include "changes/output.h"
#include "changes/upstream_relays.h"

namespace banyan::changes {

class TargetSearch {
 public:
  TargetSearch(Loop& loop, client::Router& router, OutputOwner& owner, Key own_key)
      : loop_(loop), router_(router), owner_(owner), own_key_(std::move(own_key)), line_(router) {}
  ~TargetSearch() { loop_.cancel(timer_); }
  TargetSearch(const TargetSearch&) = delete;
  TargetSearch& operator=(const TargetSearch&) = delete;

  // Unless it is forced, it calls `if_shared` instead if other relays write to the target.
  void find_keys(Part part, bool is_forced, std::function<void(Part)> if_shared);
  void find_strays(Part part);
  // The argument of `done` is true if no other relay writes to the target. Otherwise a notice is
  // logged as well.
  void find_others(std::function<void(bool is_alone)> done);
  bool is_busy() const { return !jobs_.empty(); }
  void cancel();

 private:
  struct Job {
    Part part{};
    bool is_for_strays = false;
    std::function<void(bool is_alone)> on_others{};  // set if the job looks for other relays
  };

  void add(Job job);
  void go_on();
  void take(Result<Replies> replies);
  void end(bool is_alone);

  Loop& loop_;
  client::Router& router_;
  OutputOwner& owner_;
  const Key own_key_;
  RoutedLine line_;
  std::deque<Job> jobs_;
  std::optional<KeyWalk> walk_;  // the scan of the first job
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::changes
