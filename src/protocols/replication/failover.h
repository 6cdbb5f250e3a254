// Failover: a primary hands its role to one of its replicas (FAILOVER). Nothing is lost: writers
// are held until the replica has everything and is the primary.
//
//   idle --begin()--> waiting_for_sync --a replica has all--> in_progress --it leads--> idle
//   (writers are paused as soon as a replica is ready and near)
//   waiting_for_sync --time is over--> in_progress if forced, else idle
//   in_progress --it refuses, or is out of reach--> idle: we are the primary again
//   any --an election gives this node a role--> idle
//
// Vocabulary   The *target* is the replica that is to become the primary. It was *asked* when PSYNC
//              ... FAILOVER has been sent: from then on it may be the primary, even if no answer
//              arrives.
// Invariants   Writers are paused before the role is given away, until it is known which node has
//              it. Unless forced, the target has acknowledged every write of this node. We take the
//              role back only if the target refuses it, was never asked, or an administrator wants
//              it.
// Threads      None. Owned by one thread.
// Failure      None of its own.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

#include "base/after_step.h"
#include "base/result.h"
#include "base/time.h"
#include "protocols/quorum/timing.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

namespace failover {
struct Request {
  std::optional<Address> target{};  // nullopt: the first replica that has everything
  bool is_forced = false;           // when the time is over, to the target as it is
  std::optional<Duration> timeout{};
};
struct Replica {
  Address address;
  std::int64_t acked = 0;
  bool is_online = false;
  bool is_unready = false;  // it could not serve all that the primary does
};
using Replicas = std::vector<Replica>;
struct View {  // of the node, when it tells or asks us anything
  Replicas replicas;
  std::int64_t log_end = 0;
};

// ---- Events.
struct WritesPaused {};  // by PauseWrites; nothing follows the log's end but requests for ACKs
struct AcksMoved {};
struct HandOverMoved {
  HandOver to = HandOver::no;
};
struct Abort {};      // FAILOVER ABORT
struct Overtaken {};  // the node has got a role in another way, and keeps it
using Event = std::variant<WritesPaused, AcksMoved, HandOverMoved, Abort, Overtaken>;

// ---- Actions.
struct PauseWrites {};
struct ResumeWrites {};
struct RequestAcks {};  // of all replicas, now
struct Follow {         // it is to become a primary first
  Address target;
};
struct TakeBack {};  // be a primary again
using Action = std::variant<LogLine, PauseWrites, ResumeWrites, RequestAcks, Follow, TakeBack>;
using Actions = std::vector<Action>;
}  // namespace failover

class Failover {
 public:
  enum class State : std::uint8_t { idle, waiting_for_sync, in_progress };
  static constexpr Duration kRequestPeriod = quorum::kAckPeriod;
  static constexpr Duration kReachMax = 10s;  // to ask the target, once it has all
  static_assert(kReachMax > 2 * quorum::kReplicaRetry, "the target must get several attempts");
  // Writers are not paused for a replica that is further behind than this, unless it stops catching
  // up.
  static constexpr std::int64_t kNearBytes = 256 * 1024;
  static constexpr Duration kApproachMax = 5s;

  // FAILOVER. The error is the reply.
  Result<> begin(const failover::Request& request, bool is_primary, const failover::View& node,
                 Instant now, failover::Actions& out);
  void on(const failover::Event& event, const failover::View& node, Instant now,
          failover::Actions& out);
  void tick(const failover::View& node, Instant now, failover::Actions& out);

  State state() const { return state_; }
  bool is_on() const { return state_ != State::idle; }

 private:
  class Invariants;

  const failover::Replica* successor(const failover::Replicas& all, std::int64_t wanted,
                                     bool must_be_ready) const;
  bool has_ready_replica(const failover::Replicas& all) const {
    return successor(all, INT64_MIN, true) != nullptr;
  }
  bool awaits_readiness(const failover::Replicas& all) const {
    return !has_ready_replica(all) && successor(all, INT64_MIN, false) != nullptr;
  }
  void look_for_successor(const failover::View& node, Instant now, failover::Actions& out);
  void pause_when_near(const failover::View& node, Instant now, failover::Actions& out);
  void hand_over(const Address& target, Instant now, failover::Actions& out);
  void follow(const Address& target, Instant now, failover::Actions& out);
  void pause(Instant now, failover::Actions& out);
  void abort(Bytes why, Instant now, failover::Actions& out);
  void end(Instant now, failover::Actions& out);
  std::string target_name() const;

  State state_ = State::idle;
  failover::Request request_;
  std::optional<std::int64_t> wanted_;  // what the target must have; nullopt: writers still write
  bool is_paused_ = false;
  bool was_asked_ = false;
  Instant deadline_{};
  Instant next_request_{};
  Instant pause_at_{};  // even if no replica is near
  Instant paused_since_{};
};

// The invariants above, as checks (invariants.cc). The event is null for a tick.
class Failover::Invariants {
 public:
  Invariants(const Failover& core, const failover::Event* event, const failover::View& node,
             const failover::Actions& out)
      : core_(core), event_(event), node_(node), actions_(out), was_on_(core.is_on()) {}
  void check() const;

 private:
  const Failover& core_;
  const failover::Event* event_;
  const failover::View& node_;
  NewActions<failover::Action> actions_;
  bool was_on_;
};

// The names that INFO shows.
const char* info_name(Failover::State state);

}  // namespace banyan::replication
