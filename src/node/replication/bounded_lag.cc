#include "node/replication/bounded_lag.h"

#include <fmt/core.h>

#include <algorithm>

#include "node/clients/all_workers.h"
#include "node/clients/pause.h"
#include "node/log/acknowledgements.h"
#include "node/log/log_history.h"
#include "node/replication/guardian.h"
#include "protocols/quorum/lag_floor.h"

namespace banyan::node {

static_assert(config::kPrimaryMaxLagMin >= quorum::kLagBoundMin);

// Quorum mode loses no acknowledged write, so it needs no bound.
Duration BoundedLag::setting() const {
  const config::Replication& settings = node_.settings().replication;
  return settings.needs_quorum() ? Duration{} : settings.primary_max_lag;
}

void BoundedLag::configure() {
  Worker& main = node_.main_worker();
  if (std::exchange(told_, setting()) != told_)
    main.loop().post([this, &main] {
      const Worker::Inside inside(main);
      node_.wake_sentinels();
    });
  const Duration bound = node_.policy().is_replica ? Duration{} : setting();
  if (bound == core_.bound()) return;
  core_.reset(bound, node_.log().next().bytes(), main.loop().precise_now());
  // Only the deadline changes here, because a promotion has not finished its other changes yet.
  publish();
  main.loop().post([this, &main] {
    const Worker::Inside inside(main);
    look();
  });
}

void BoundedLag::look() {
  if (core_.state() == State::off) return;
  const Instant now = node_.main_worker().loop().precise_now();
  std::vector<LogLine> lines;
  core_.look({.log_end = node_.log().next().bytes(), .confirmed = best_confirmed()}, now, lines);
  if (guardian_.may_be_below_floor()) lines.clear();  // their advice would not help
  for (const LogLine& line : lines) node_.logger().write(line);
  explain_absence();
  if (core_.wants_ack() && !node_.pause().stills_log()) {
    node_.acknowledgements().request_now();
    core_.on_ack_requested(static_cast<std::int64_t>(Acknowledgements::kRequest.size()));
  }
  publish();
}

void BoundedLag::explain_absence() {
  dispatch::Policy& policy = node_.policy();
  const bool refuses = core_.state() == State::refusing;
  std::string cause = refuses ? guardian_.describe_absence() : "";
  if (cause == policy.lag_cause) return;
  if (!cause.empty()) node_.logger().warning("{}", cause);
  if (cause.empty() && refuses)
    node_.logger().warning(
        "This primary no longer waits for its former replicas. It refuses writes until any replica "
        "is within primary-max-lag, so start or add one.");
  node_.main_worker().alone([&] { policy.lag_cause = std::move(cause); });
}

void BoundedLag::tick() {
  look();
  if (core_.state() == State::off || core_.state() == State::within) return progress_.clear();
  replace_stuck_links();
}

std::optional<std::int64_t> BoundedLag::best_confirmed() const {
  std::optional<std::int64_t> best;
  if (guardian_.may_be_below_floor()) return best;
  for (const auto& [id, feed] : replicas_.all())
    if (feed->core().could_lead()) best = std::max(best.value_or(0), feed->core().acked());
  return best;
}

void BoundedLag::publish() {
  dispatch::Policy& policy = node_.policy();
  Worker& main = node_.main_worker();
  const Instant before = std::exchange(published_until_, core_.writes_until());
  policy.lag_lease.set(published_until_);
  // A worker may have held clients at the old deadline until it saw the new one. The clock is read
  // after the change, so that this case is never missed.
  bool has_news = published_until_ > before && before <= main.loop().precise_now();
  if (const bool refuses = core_.state() == State::refusing; policy.replicas_lag != refuses) {
    has_news = true;
    main.alone([&] {
      policy.replicas_lag = refuses;
      policy.refresh();
    });
  }
  if (has_news) retry_paused_clients(node_);
  // After a restart, Sentinels must keep the former floor until this node has been checked by it.
  const bool may_lack = lease_.is_in_doubt() || guardian_.may_be_below_floor();
  const std::optional<std::int64_t> offset = may_lack && !floor_ ? std::nullopt : core_.floor();
  const std::scoped_lock lock(mutex_);
  if (!offset) floor_.reset();
  if (offset && (!floor_ || floor_->offset != *offset))
    floor_ = {.replid = std::string(node_.log_history().now().id.text()), .offset = *offset};
}

// If a replica confirms nothing new, its connection may be stuck: after lost packets, TCP waits up
// to minutes between retransmissions. The primary closes such a connection even if the replica is
// silent, because a new one starts without that delay and may take another route. It does so only
// once at each offset, because a large value may merely be slow, and only if the backlog spares the
// replica a full synchronisation.
void BoundedLag::replace_stuck_links() {
  const Instant now = node_.main_worker().loop().now();
  const std::int64_t held_from =
      node_.log().next().bytes() - node_.settings().replication.backlog_bytes / 2;
  replicas_.for_each([&](Feed& feed) {
    const replication::ReplicaFeed& replica = feed.core();
    if (!replica.could_lead()) return;
    const Progress present{.acked = replica.acked(), .since = now};
    Progress& progress = progress_.try_emplace(replica.name(), present).first->second;
    if (progress.acked != present.acked) progress = present;
    if (core_.state() != State::refusing || now - progress.since < quorum::kAckPeriod ||
        progress.acked < held_from || std::exchange(progress.was_reset, true))
      return;
    node_.logger().warning(
        "Replica {} has confirmed no writes for more than a second. Its connection is closed, so "
        "that it opens a new one.",
        replica.name());
    feed.break_off();
  });
}

std::optional<quorum::Position> BoundedLag::floor() const {
  const std::scoped_lock lock(mutex_);
  return floor_;
}

std::size_t BoundedLag::replicas_within() const {
  return static_cast<std::size_t>(std::ranges::count_if(replicas_.all(), [&](const auto& each) {
    return each.second->core().could_lead() && each.second->core().acked() >= core_.floor();
  }));
}

std::string BoundedLag::info() const {
  if (setting() == Duration{}) return "";
  std::string lines = fmt::format("primary_max_lag_ms:{}\r\n", setting() / 1ms);
  if (core_.state() == State::off) return lines;
  if (guardian_.may_be_below_floor())
    lines += fmt::format("primary_waits_for_members:{}\r\n", guardian_.absent_members());
  return lines + fmt::format(
                     "primary_max_lag_state:{}\r\nprimary_max_lag_delayed_ms:{}\r\n"
                     "primary_max_lag_refused_ms:{}\r\n",
                     to_string(core_.state()), core_.time_delayed() / 1ms,
                     core_.time_refused() / 1ms);
}

}  // namespace banyan::node
