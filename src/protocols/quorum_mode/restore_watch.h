// RestoreWatch: what a voter knows of a restore, by which an operator returns a stopped group to a
// backup on one voter, the *restorer*.
//
// Invariants   The restorer leads without fetching, which gives up all writes that the backup
//              lacks. It answers no candidate until its marker is certain, and the others vote for
//              no one else until they have its data. Of several restorers, the lowest name counts.
//              A group that is running ignores a restorer, which then only catches up with it.
// Threads      None.
#pragma once

#include <string>

#include "base/time.h"

namespace banyan::quorum_mode {

class RestoreWatch {
 public:
  static constexpr Duration kSilenceMax = 60s;  // of a restorer, before the others go on without it

  void begin_own() { is_own_ = true; }
  void end_own() { is_own_ = false; }
  // This voter has the data of a leader, or has led with a majority.
  void on_running() {
    *this = {};
    has_run_ = true;
  }
  void hear_restorer(const std::string& voter, const std::string& self, Instant now) {
    if (has_run_ || (is_own_ && self <= voter)) return;
    restorer_ = voter;
    hear_leader(voter, now);
  }
  void hear_leader(const std::string& leader, Instant now) {
    is_own_ = false;
    waits_until_ = leader == restorer_ ? now + kSilenceMax : Instant{};
  }
  // A restorer that supports another candidate has given up.
  void hear_vote(const std::string& voter, const std::string& candidate) {
    if (voter == restorer_ && candidate != restorer_) waits_until_ = {};
  }

  bool is_own() const { return is_own_; }
  bool has_run() const { return has_run_; }  // since the start of this node
  bool waits(Instant now) const { return now < waits_until_; }
  bool bars(const std::string& candidate, Instant now) const {
    return is_own_ || (waits(now) && candidate != restorer_);
  }

 private:
  bool is_own_ = false, has_run_ = false;
  std::string restorer_;
  Instant waits_until_{};
};

}  // namespace banyan::quorum_mode
