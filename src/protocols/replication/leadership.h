// Leadership: whether a primary may serve: after a restart, and in a group whose Sentinels give it
// *leases*.
//
//   off      leases are switched off: everything is as in Redis
//   asking   restarted in a group: serves no clients before its replicas have had time to connect
//            and a majority of the Sentinels has answered; without leases, before either
//   behind   it has given way to a replica (safekeeping.h), and waits for that one's promotion.
//            It asks again when no replica has claimed the role for kClaimLasts.
//   leading  writes are acknowledged as long as the lease lasts
//
// Vocabulary   A *stamp* is a time on our own clock. A Sentinel gets one with each of our answers,
//              and returns it with its next request: this proves that it heard us after that time.
//              From the time it hears us, a Sentinel is *bound* for the length of a lease: it does
//              not report us as down, and gives no other server a lease.
// Invariants   A lease ends one length after the latest stamp that a majority has returned. That is
//              before another primary can have a lease, or can be elected because we are silent.
// Threads      None.
// Failure      Without requests of the Sentinels the lease ends. No answer can extend it beyond its
//              length.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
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
    handover,  // the last primary stopped, and gave it the role with what was left of its lease
  };
  // How long replicas may take to reconnect and report their offsets.
  static constexpr Duration kAskMin = 1500ms;
  // Longer than a lease: until the Sentinels are free to give a new one, and have done so.
  static constexpr Duration kHandoverMore = 2s;
  static constexpr Duration kClaimLasts = 15s;

  // 0: no leases.
  void set_length(Duration length, Instant now);
  // The node is a primary.
  void lead(Cause cause, Instant now);
  void follow();

  // A Sentinel, one of `voters`, regards us as the primary; the answer to it is the stamp `now`.
  void hear(const std::string& sentinel, std::size_t voters, Instant stamp, Instant now);
  void step_down(Instant now);
  void tick(Instant now, std::vector<LogLine>& out);

  State state() const { return state_; }
  bool is_on() const { return is_primary_ && length_ > Duration{}; }  // it needs leases
  Duration length() const { return length_; }
  Instant until() const { return until_; }  // of the lease
  // For how long a Sentinel that hears us now is bound. Zero while we serve no clients.
  Duration binds() const {
    return state_ == State::asking || state_ == State::leading ? length_ : Duration{};
  }

 private:
  struct Heard {
    Instant stamp{}, at{};
    std::size_t voters = 0;
  };
  void extend();
  void report(Instant now, std::vector<LogLine>& out);

  Duration length_{};
  bool is_primary_ = false;
  State state_ = State::off;
  Instant since_{};  // stamps of before are those of another life
  Instant until_{};
  Instant claimed_at_{};
  State told_ = State::off;  // in the log
  bool told_lease_ = false;
  std::map<std::string, Heard> heard_;
};

const char* to_string(Leadership::State state);

}  // namespace banyan::replication
