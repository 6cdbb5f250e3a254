// Safekeeping: a replica that could be promoted does not give its data up for a copy that belongs
// to another group or lacks its writes, unless a failover has decided so or a person has ordered
// it.
//
// Vocabulary   A node is *watched* while a failover could follow: Sentinels talk to it, or it is in
//              a cluster. Its *claim* tells a primary in the handshake how far its writes go, so
//              that a primary which has restarted with less can step down (leadership.h).
// Invariants   A node that was never watched refuses nothing once it has been in step, or
//              kFoundWithin has passed since its start. Any other node stops refusing when it has
//              not been watched during the last kAbandonedAfter of its refusals.
//              A failover among the servers whose history a node has refused decides nothing.
//              Neither does one among servers that have started afresh and have a shorter history.
// Threads      None.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "protocols/quorum/lineage.h"
#include "protocols/replication/types.h"

namespace banyan::replication {

struct Claim {
  std::optional<std::int64_t> last_write{};  // nullopt: the replica asks nobody to step down
  bool is_ordered = false;                   // by a failover, to follow this primary
  bool operator==(const Claim&) const = default;

  // As a value of REPLCONF capa: "keeps=1234", "keeps=1234,ordered" or "keeps=no".
  std::string text() const;
  static std::optional<Claim> parse(Bytes text);
  // Whether a primary that has restarted with `own` is worse than the replica of history `replid`.
  // One that began with data of another group is a stranger, and owes the replica nothing.
  bool outdoes(const quorum::Offer& own, bool began_empty, Bytes replid) const;
};

class Safekeeping {
 public:
  static constexpr Duration kFoundWithin = 5s;  // Sentinels reconnect to a node that has started
  static constexpr Duration kAbandonedAfter = 30s;
  static constexpr Duration kClaimsFor = 10s;  // after it was last watched
  static constexpr Duration kPauseMax = 10s, kLogPause = 60s;

  // Without this call nothing is claimed or refused. `expects_sentinels`: its settings say so.
  void start(bool expects_sentinels, Instant now);
  void on_watched(Instant now) { watched_at_ = now; }
  void set_may_lead(bool may_lead) { may_lead_ = may_lead; }
  // Where the last write in our data ends; nullopt: there is nothing to lose.
  void set_last_write(std::optional<std::int64_t> offset) { last_write_ = offset; }
  void on_order(Order order);
  // An order to follow the present primary, to which there is no link.
  void on_repeated_order(Order order);
  void on_start_as_replica() { has_only_loaded_ = is_copy_ = true; }
  void on_in_step();
  void on_lead() { has_only_loaded_ = is_copy_ = false; }

  // It has started as a replica and has not been in step since, so its data may be of any age.
  bool has_only_loaded() const { return has_only_loaded_; }
  bool is_watched(Instant now) const { return watched_at_ && now - *watched_at_ < kClaimsFor; }
  bool was_watched() const { return watched_at_.has_value(); }
  std::optional<Claim> claim(Instant now) const;
  // The primary offers a snapshot in place of our history `replid`. Returns the pause before the
  // next attempt if the snapshot is refused.
  std::optional<Duration> refuse(const quorum::Offer& offer, Bytes replid, Instant now,
                                 std::vector<LogLine>& out);
  // Why the last snapshot was refused.
  quorum::Shortfall refusal() const { return refusal_; }

 private:
  bool is_guarded(Instant now) const;
  bool may_be_promoted_redis(const quorum::Offer& offer) const;
  bool has_started_afresh(const quorum::Offer& offer, Bytes replid) const;
  quorum::Shortfall lack_of(const quorum::Offer& offer, Bytes replid);

  std::optional<Instant> started_at_, watched_at_, refusing_since_, logged_at_;
  std::optional<std::int64_t> last_write_;
  Order order_ = Order::none;
  bool may_lead_ = true, was_in_step_ = false, has_only_loaded_ = false;
  bool is_copy_ = false;  // its data came from a primary, and no person has sent it elsewhere
  quorum::Shortfall refusal_ = quorum::Shortfall::none;
  std::string refused_replid_;
  // The refusal that a failover has interrupted, and whether the new primary was refused, too.
  quorum::Shortfall interrupted_ = quorum::Shortfall::none;
  bool has_refused_heir_ = false;
};

}  // namespace banyan::replication
