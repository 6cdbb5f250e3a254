// Ejections: which members of a ring are left out for now, because they have failed too often.
//
// Vocabulary   A member is *ejected* after so many failures without a reply between them. Its keys
//              go to others until it answers a test, which comes when its pause is over.
// Invariants   Never are all ejected: when the last one fails, too, all are back.
// Threads      None.
// Failure      None.
#pragma once

#include <optional>
#include <vector>

#include "base/time.h"

namespace banyan::client {

struct EjectionRule {
  unsigned failures = 0;  // 0: never
  Duration pause = 30s;
  friend bool operator==(const EjectionRule&, const EjectionRule&) = default;
};

class Ejections {
 public:
  Ejections(const EjectionRule& rule, std::size_t members)
      : rule_(rule), members_(members), is_ejected_(members) {}

  bool is_any() const { return count_ > 0; }
  const std::vector<bool>& is_ejected() const { return is_ejected_; }

  // Returns whether the members that are left out are others now. What fails at one instant, as
  // the requests on one connection do, is one failure.
  bool on_failure(std::size_t member, Instant now);
  void on_reply(std::size_t member) { members_[member].failures = 0; }

  // When the next test is due; then the members to be tested, each with another pause until it is
  // their turn again.
  std::optional<Instant> next_test() const;
  std::vector<std::size_t> take_due(Instant now);
  void put_back(std::size_t member);
  // Takes over what another user of the ring has found. Returns whether anything has changed.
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
  std::size_t count_ = 0;  // of those that are
};

}  // namespace banyan::client
