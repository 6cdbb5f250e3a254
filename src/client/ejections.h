// Ejections: which members of a ring are temporarily excluded because they have failed too often.
//
// Vocabulary   A member is *ejected* after the configured number of consecutive failures. Its keys
//              go to other members until it answers a test, which is sent when its pause is over.
// Invariants   At least one member is always in the ring. When the last one fails too, all members
//              are put back.
// Threads      None.
// Failure      None.
#pragma once

#include <optional>
#include <vector>

#include "base/time.h"

namespace banyan::client {

struct EjectionRule {
  unsigned failures = 0;  // 0 disables ejection
  Duration pause = 30s;
  friend bool operator==(const EjectionRule&, const EjectionRule&) = default;
};

class Ejections {
 public:
  Ejections(const EjectionRule& rule, std::size_t members)
      : rule_(rule), members_(members), is_ejected_(members) {}

  bool is_any() const { return count_ > 0; }
  const std::vector<bool>& is_ejected() const { return is_ejected_; }

  // Returns whether the set of ejected members has changed. Failures at the same instant, such as
  // those of all requests on one connection, count as one.
  bool on_failure(std::size_t member, Instant now);
  void on_reply(std::size_t member) { members_[member].failures = 0; }

  // next_test() returns when the next test is due. take_due() returns the members to test now, and
  // schedules another test for each of them.
  std::optional<Instant> next_test() const;
  std::vector<std::size_t> take_due(Instant now);
  void put_back(std::size_t member);
  // Applies an ejection or a return that another user of the ring has detected. Returns whether
  // anything has changed.
  bool adopt(std::size_t member, bool is_ejected, Instant now);

 private:
  struct Member {
    unsigned failures = 0;
    Instant last_failure = Instant::min();
    Instant test_at{};
  };

  const EjectionRule rule_;
  std::vector<Member> members_;
  std::vector<bool> is_ejected_;
  std::size_t count_ = 0;  // the number of ejected members
};

}  // namespace banyan::client
