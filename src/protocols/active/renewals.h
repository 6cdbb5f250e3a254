// Renewals: decides whether another site has renewed, in time, the key or field that an expiry
// removes (expiry.h).
//
// The rule     A deadline renews only what its author held. An expiry is thus premature if its
//              author had seen the beginning of some data, but not their later deadline.
// Invariants   Only the decision to write a revival depends on this class. Sites converge even if
//              they decide differently.
// Threads      None.
#pragma once

#include <functional>

#include "base/time.h"
#include "protocols/active/journal/journal.h"

namespace banyan::active {

// Unlike Author::has_seen(), this is also valid for a write that came later.
inline bool had_seen(const Author& by, const Dot& dot) {
  return dot.writer == by.dot.writer ? dot.position <= by.dot.position : by.has_seen(dot);
}

class Renewals {
 public:
  void begin(const Author& by);  // a write creates or replaces the data
  void set_deadline(const Author& by, UnixMs deadline);
  void remove_if(const std::function<bool(const Dot&)>& is_removed);

  // Returns true if the data outlive an expiry of this author, which names this deadline, and
  // are still alive at `now`. `own` are the additions of this site.
  bool outlive(const Author& by, UnixMs deadline, UnixMs now, const Seen& own) const;

 private:
  struct Origin {
    Dot beginning;  // the time is 0 if the data are older than the history
    Dot renewed;    // the write that first gave these data a deadline
  };
  // A deadline that no later one had seen, with the earliest origin for each writer.
  struct Renewal {
    Author by;
    UnixMs deadline;
    std::vector<Origin> origins{};
    void add(const Origin& origin);
  };

  std::vector<Dot> beginnings_;
  std::vector<Renewal> renewals_;
};

}  // namespace banyan::active
