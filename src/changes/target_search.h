// TargetSearch: walks over the keys of a target server, to find those that the source may have
// deleted, and to find the other relays that write to it.
//
// Invariants   Keys are only reported as unsure, so none is deleted that the source has. On a
//              target that other relays share, the search reports nothing unless it is forced: it
//              cannot tell their keys from ours.
// Threads      The loop's.
// Failure      It tries again after a pause. A target that forbids SCAN counts as not shared, and
//              its keys cannot be searched, which is reported as a difference.
#pragma once

#include <deque>

#include "changes/key_walk.h"
#include "changes/output.h"

namespace banyan::changes {

// A relay keeps its progress on a target server in the key with this prefix and its name.
inline constexpr Bytes kProgressPrefix = "banyan-relay:";

class TargetSearch {
 public:
  TargetSearch(Loop& loop, client::Router& router, OutputOwner& owner, Key own_key)
      : loop_(loop), router_(router), owner_(owner), own_key_(std::move(own_key)), line_(router) {}
  ~TargetSearch() { loop_.cancel(timer_); }
  TargetSearch(const TargetSearch&) = delete;
  TargetSearch& operator=(const TargetSearch&) = delete;

  void find_keys(Part part, bool is_forced);
  // `done` is told whether the target is ours alone. If it is not, a notice says so.
  void find_others(std::function<void(bool is_alone)> done);
  bool is_busy() const { return !jobs_.empty(); }
  void cancel();

 private:
  struct Job {
    Part part{};
    std::function<void(bool is_alone)> on_others{};  // set: the job looks for other relays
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
  std::optional<KeyWalk> walk_;  // of the first job
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::changes
