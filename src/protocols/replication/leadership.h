// Leadership: decides whether a primary may serve clients after a restart, and in a group whose
// Sentinels grant it *leases*.
//
//   off      leases are turned off, and the primary behaves like Redis
//   asking   the primary has restarted in a group. It serves no clients until its replicas have had
//            time to connect and a majority of the Sentinels has answered. Without leases, either
//            of the two is enough. That time begins again while a member is loading its data.
//   behind   it has stepped down for a replica (safekeeping.h), and waits for its promotion. It
//            returns to `asking` when no replica has claimed the role for kClaimLasts.
//   leading  writes are acknowledged as long as the lease lasts
//
// Vocabulary   A *stamp* is a time on our own clock. Each of our replies gives the Sentinel a
//              stamp, which it returns with its next request to prove that it heard us after that
//              time. From the moment when it hears us, a Sentinel is *bound* for the length of a
//              lease: it does not report us as down, and grants no lease to another server.
// Invariants   A lease ends one length after the latest stamp that a majority has returned. That is
//              before another primary can have a lease, or can be elected because we are silent.
// Threads      None.
// Failure      The lease expires if the Sentinels send no requests. No message can extend it by
//              more than its length.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/after_step.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"
#include "protocols/replication/safekeeping.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

class Leadership {
 public:
  enum class State : std::uint8_t { off, asking, behind, leading };
  // How a node became a primary.
  enum class Cause : std::uint8_t {
    restart,   // another node may be the primary by now
    rejoin,    // the same, and its files show that Sentinels have watched it
    order,     // REPLICAOF NO ONE: it writes as soon as the Sentinels regard it as the primary
    handover,  // the previous primary stopped, and handed over the role with its lease
  };
  // How long replicas may take to reconnect and report their offsets.
  static constexpr Duration kAskMin = quorum::kRestartWait;
  static constexpr Duration kHandoverMore = quorum::kHandoverLeaseMore;
  static constexpr Duration kClaimLasts = 15s;
  static_assert(kClaimLasts > 2 * Safekeeping::kFoundWithin,
                "a replica that refuses must be able to renew its claim");

  // A length of 0 turns leases off.
  void set_length(Duration length, Instant now);
  // The node is a primary.
  void lead(Cause cause, Instant now);
  void follow();

  // A Sentinel, one of `voters`, regards us as the primary. Our reply to it carries the stamp
  // `now`.
  void hear(const std::string& sentinel, std::size_t voters, Instant stamp, Instant now);
  // A member of the group is loading its data, which may be newer than ours.
  void await_member(Instant now) { awaits_until_ = now + kAskMin; }
  void step_down(Instant now);
  void tick(Instant now, std::vector<LogLine>& out);

  // Whether the Sentinels that we have heard, apart from these, include one of every majority.
  bool has_witnesses_besides(const std::set<std::string>& excluded) const;

  State state() const { return state_; }
  bool is_on() const { return is_primary_ && length_ > Duration{}; }  // it needs leases
  Duration length() const { return length_; }
  Instant until() const { return until_; }  // the end of the lease
  // For how long a Sentinel that hears us now is bound. Zero while we serve no clients.
  Duration binds() const {
    return state_ == State::asking || state_ == State::leading ? length_ : Duration{};
  }

 private:
  class Invariants;

  struct Heard {
    Instant stamp{}, at{};
    std::size_t voters = 0;
  };
  void extend();
  void report(Instant now, std::vector<LogLine>& out);

  Duration length_{};
  bool is_primary_ = false;
  State state_ = State::off;
  Instant since_{};  // earlier stamps date from before this node last became a primary
  Instant until_{};
  Instant claimed_at_{};
  Instant awaits_until_{};
  State told_ = State::off;  // the state that was last logged
  bool told_lease_ = false;
  std::map<std::string, Heard> heard_;
};

// The invariants above, as checks (invariants.cc).
class Leadership::Invariants {
 public:
  Invariants(const Leadership& core, Instant now) : core_(core), now_(now), until_(core.until_) {}
  void check() const;

 private:
  const Leadership& core_;
  Instant now_, until_;
};

const char* to_string(Leadership::State state);

}  // namespace banyan::replication
