// Leadership: whether a primary may serve: after a restart, and in a group whose Sentinels give it
// *leases*.
//
//   off      leases are switched off: everything is as in Redis
//   asking   restarted: serves no clients before a majority of the Sentinels has answered
//   behind   restarted, and a replica has newer data: waits for another node to be promoted.
//            Without leases it serves again when no replica has said so for kClaimLasts.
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
    order,     // REPLICAOF NO ONE: it writes as soon as the Sentinels regard it as the primary
    handover,  // the last primary stopped, and gave it the role with what was left of its lease
  };
  // How long replicas may take to reconnect and report their offsets.
  static constexpr Duration kAskMin = 1500ms;
  // Longer than a lease: until the Sentinels are free to give a new one, and have done so.
  static constexpr Duration kHandoverMore = 2s;

  // For so long after a restart, any write that it lacks makes a primary step down. Later that
  // would cost the writes that it has taken meanwhile, so the replica must have more.
  static constexpr Duration kYoung = 15s;
  static constexpr Duration kProbation = 300s;  // after this it does not step down at all
  static constexpr Duration kClaimLasts = 15s;

  // 0: no leases.
  void set_length(Duration length, Instant now);
  // The node is a primary.
  void lead(Cause cause, Instant now);
  void follow();

  // A Sentinel, one of `voters`, regards us as the primary; the answer to it is the stamp `now`.
  void hear(const std::string& sentinel, std::size_t voters, Instant stamp, Instant now);
  // A replica wants to continue from an offset that our data do not reach.
  void see_newer_data();
  // A replica that could be promoted has writes that we lack (Claim::outdoes). `has_more`: its
  // history is at least as long as ours in the same group, or else we have no keys.
  void hear_claim(bool has_more, Instant now);
  // Somebody has confirmed that this node leads, whatever it has lost.
  void end_probation() { restarted_at_.reset(); }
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
  std::optional<Instant> restarted_at_;  // if it leads because of that; or when it began to serve
  Instant claimed_at_{};
  State told_ = State::off;  // in the log
  bool told_lease_ = false;
  std::map<std::string, Heard> heard_;
};

const char* to_string(Leadership::State state);

}  // namespace banyan::replication
