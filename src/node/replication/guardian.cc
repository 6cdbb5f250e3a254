#include "node/replication/guardian.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/clients/pause.h"
#include "node/clients/worker.h"
#include "node/log/log_history.h"
#include "node/storage/persistence.h"
#include "protocols/quorum/guesses.h"

namespace banyan::node {

Instant Guardian::now() const { return node_.main_worker().loop().now(); }

void Guardian::on_loaded(const Restored& restored) {
  const config::Settings& settings = node_.settings();
  was_watched_ = restored.was_watched;
  may_hide_group_ = restored.may_hide_group;
  origin_ = restored.origin;
  lacks_history_ = !restored.position;
  has_kept_all_ = restored.is_from_aof && origin_ == Restored::Origin::saved &&
                  settings.persistence.fsync == config::FsyncPolicy::always;
  // Any voter may stand for election, so its configured role does not matter.
  const bool is_backup = origin_ == Restored::Origin::backup;
  if (is_backup && !settings.replication.voters.empty() && settings.replication.needs_quorum() &&
      !settings.cluster.enabled)
    node_.config().edit().replication.primary_host.clear();
  is_restored_ = is_backup && settings.replication.primary_host.empty();
  if (is_restored_) return node_.log_history().begin_restored(stored_.membership().replid());
  // An append-only file from Redis does not record which group its data belong to, so this node
  // must not present them as the data of a new group.
  if (restored.is_from_aof && lacks_history_ && restored.last_write)
    node_.log_history().drop_lineage();
}

void Guardian::start(bool is_primary) {
  has_started_ = true;
  if (is_restored_ && node_.settings().replication.needs_quorum())
    node_.logger().warning(
        "This voter has restored data. Unless the group has a leader, it will lead when the other "
        "voters have started, and they will copy its data.");
  if (node_.settings().replication.needs_quorum()) return;  // the voters decide which data count
  const bool has_history = origin_ != Restored::Origin::salvage;
  core_.start(has_history ? node_.log_history().describe_alone() : quorum::History(), is_primary,
              now());
  if (is_restored_) {
    node_.logger().warning("This primary serves restored data, and its replicas will copy them.");
    core_.on_order(replication::Order::person, true);
  }
  const bool has_group = stored_.membership().has_group() || (was_watched_ && !is_restored_);
  if (has_group) core_.on_watched(now());
  // A cluster has its own way to wait for the replicas.
  const bool may_be_behind = is_primary && !is_restored_ && !node_.settings().cluster.enabled;
  if (may_be_behind) absent_ = stored_.membership().members();
  if (is_primary) lease_.restart(may_be_behind && has_group);
  if (may_be_behind && may_hide_group_ && !lease_.is_in_doubt()) hold_writes();
  tick();
}

// Most servers with such a snapshot are in no group, so their clients must not get errors.
void Guardian::hold_writes() {
  node_.logger().notice(
      "The snapshot does not say whether this server belongs to a group, so writes wait a moment "
      "for replicas that may have newer data.");
  node_.main_worker().alone([&] {
    node_.pause().begin(PausePurpose::restart, node_.main_worker().loop().precise_now(),
                        replication::Leadership::kAskMin, dispatch::PauseKind::write);
  });
}

// A Sentinel shows that there is a group after all. Its hello would wait in the pause, and hold up
// its other commands, so it is recognised by its subscription.
void Guardian::release_writes() {
  if (!node_.pause().is_on(PausePurpose::restart)) return;
  node_.main_worker().alone([&] {
    const bool is_undecided = tenure() == quorum::Tenure::restarted && !lease_.is_in_doubt();
    if (is_undecided) {
      const dispatch::PubSub& pubsub = node_.shared().pubsub;
      if (pubsub.subscriber_count(dispatch::Topic::channel, "__sentinel__:hello") == 0) return;
      core_.on_watched(now());
      lease_.restart(true);
    }
    node_.pause().end(PausePurpose::restart);
  });
}

void Guardian::tick() {
  const config::Settings& settings = node_.settings();
  core_.set_may_lead(node_.policy().failed_write.empty() && settings.replication.priority != 0 &&
                     !(settings.cluster.enabled && settings.cluster.replica_no_failover));
  if (node_.shared().has_heard_sentinel.exchange(false) || settings.cluster.enabled ||
      settings.replication.primary_lease > 0ms)
    core_.on_watched(now());
  if (settings.cluster.enabled || lease_.has_sentinel()) core_.on_order_pending(now());
  if (!lease_.is_behind()) successors_.clear();
  if (!has_started_ || settings.replication.needs_quorum()) return;
  release_writes();
  remember_members();
  await_members();
  await_absent();
  if (is_restored_ && stored_.membership().members().empty()) end_restore();
}

void Guardian::remember_members() {
  replication::Membership& membership = stored_.membership();
  // A node that has started empty has a lineage of its own, until it copies or leads the group.
  const bool is_settled =
      node_.policy().is_replica ? node_.policy().link_is_up : !lease_.is_in_doubt();
  if (core_.is_watched(now()))
    membership.see_group(is_settled || !membership.has_group()
                             ? std::string(node_.log_history().now().id.text())
                             : membership.replid(),
                         now());
  const config::Replication& settings = node_.settings().replication;
  membership.see_member({settings.primary_host, settings.primary_port}, now());
  for (const auto& [id, feed] : replicas_.all())
    membership.see_member({feed->core().ip(), feed->core().profile().listening_port}, now());
  stored_.tick(now());
}

void Guardian::await_members() {
  const bool may_wait = lease_.is_in_doubt() && !is_restored_;
  survey_.ask(may_wait ? stored_.membership().members() : std::vector<replication::Address>());
  const std::string before = std::exchange(awaited_, survey_.loading());
  if (awaited_.empty()) {
    if (!before.empty()) node_.logger().notice("This server no longer waits for {}.", before);
    return;
  }
  if (awaited_ != before)
    node_.logger().warning(
        "This restarted primary serves no clients while a member of its group is loading data "
        "that may be newer ({}). To serve this server's data instead, send it REPLICAOF NO ONE.",
        awaited_);
  lease_.await_member();
  core_.on_given_way(now());
}

// This primary may lack the file with its members, because it has lost its disk or ran a version
// before 0.3. If it already serves clients, it stops only while it is blank and was never copied.
void Guardian::hear_of_loading(const replication::Address& member) {
  if (!has_started_ || node_.policy().is_replica || node_.settings().cluster.enabled) return;
  replication::Membership& membership = stored_.membership();
  if (std::ranges::count(membership.members(), member) > 0) return;
  core_.on_watched(now());
  membership.see_member(member, now());
  const quorum::Tenure held = core_.tenure(node_.log_history().describe_alone(), now());
  if (held == quorum::Tenure::blank && !was_copied_ && !lease_.is_in_doubt()) lease_.restart(true);
}

// It has accepted no write since its start, and nobody has given it an order.
bool Guardian::has_only_restarted() const {
  const quorum::Tenure held = core_.tenure(node_.log_history().describe_alone(), now());
  return !node_.policy().is_replica &&
         (held == quorum::Tenure::restarted || held == quorum::Tenure::blank);
}

void Guardian::hear_of_floor(const quorum::Position& floor) {
  if (!has_started_ || has_lacked_floor_ || !has_only_restarted() ||
      node_.log_history().describe_alone().contains(floor))
    return;
  has_lacked_floor_ = true;
  absent_ = stored_.membership().members();
  await_absent();
}

void Guardian::hear_of_forgotten_floor(const std::string& sentinel) {
  constexpr std::size_t kForgetfulMax = 1000;  // limits what clients can make us remember
  if (absent_.empty() || has_kept_all_ || forgetful_.size() == kForgetfulMax) return;
  forgetful_.insert(sentinel);
  await_absent();
}

std::string Guardian::absent_members() const {
  if (!may_be_below_floor()) return "";
  std::vector<std::string> names;
  std::ranges::transform(absent_, std::back_inserter(names), replication::host_and_port);
  return fmt::format("{}", fmt::join(names, ","));
}

std::string Guardian::describe_absence() const {
  if (!may_be_below_floor()) return "";
  return fmt::format(
      "This primary {} more writes in its restart than primary-max-lag allows{}. It accepts no "
      "writes until {} has connected, which may have them. A new replica does not end the wait. To "
      "give those writes up, send this server REPLICAOF NO ONE.",
      has_lacked_floor_ ? "has lost" : "may have lost",
      has_lacked_floor_ ? "" : ", and its Sentinels cannot tell because they have restarted too",
      absent_members());
}

// A member that has more makes this primary step down when it connects.
void Guardian::await_absent() {
  if (absent_.empty()) return;
  if (!has_only_restarted()) return absent_.clear();
  // Once this primary has passed the check and has a replica, a new floor replaces the former one.
  if (!doubts_floor_ && !lease_.is_in_doubt() && !replicas_.all().empty()) forgetful_.clear();
  doubts_floor_ = !forgetful_.empty() && !lease_.has_witnesses_besides(forgetful_);
  if (may_be_below_floor()) core_.on_given_way(now());
  for (const auto& [id, feed] : replicas_.all())
    if (feed->core().state() == replication::ReplicaFeed::State::online)
      std::erase(absent_,
                 replication::Address{feed->core().ip(), feed->core().profile().listening_port});
}

void Guardian::on_copied() {
  was_copied_ = true;
  end_restore();
}

void Guardian::on_follow(const replication::Address& primary) {
  is_restored_ = false;
  if (!node_.persistence().directory().is_restoring()) return;
  node_.logger().warning(
      "The restore has no effect on the group, because this server is a replica of {} and takes "
      "that server's data. To restore a group, stop it, and start the restored primary first.",
      replication::host_and_port(primary));
  end_restore();
}

void Guardian::end_restore() {
  if (const Result<> ended = node_.persistence().directory().end_restore(); !ended)
    node_.logger().warning(
        "Cannot record the end of the restore: {}. Remove that file, or the next start will "
        "replace the data of the group again.",
        ended.error().describe());
}

// Files without a position cannot be compared with the data of the primary.
void Guardian::report_history() {
  quorum::History history = node_.log_history().describe_alone();
  if (lacks_history_ && core_.has_only_loaded()) history.last_write.reset();
  core_.set_history(std::move(history));
}

quorum::Tenure Guardian::tenure() const {
  return core_.tenure(node_.log_history().describe(), now());
}

void Guardian::hear_replica(const replication::ReplicaFeed& replica,
                            const replication::PsyncRequest& request) {
  constexpr std::size_t kSuccessorsMax = 100;
  const replication::ReplicaProfile& profile = replica.profile();
  const replication::Address address{replica.ip(), profile.listening_port};
  std::erase_if(successors_, [&](const Successor& each) { return each.address == address; });
  const quorum::History own = node_.log_history().describe_alone();
  quorum::Tenure tenure = core_.tenure(own, now());
  quorum::History theirs = profile.history.value_or(quorum::guess_history(
      {}, {request.replid, std::max<std::int64_t>(request.first_wanted, 1) - 1}, false));
  if (profile.tells_claims) {
    if (!profile.claimed_write) return;
    if (theirs.is_guess) theirs.last_write = {request.replid, *profile.claimed_write};
  } else {
    // A Redis replica makes no claim, so we make one on its behalf. An administrator may have moved
    // it here from another group, and that must not cost this node any keys. A replica without a
    // port is a tool, such as the relay.
    tick();
    const bool may_be_member =
        quorum::Lineage::of(request.replid).is_marked || lease_.is_in_doubt();
    if (profile.listening_port == 0 || !core_.is_watched(now()) || !may_be_member) return;
    if (tenure == quorum::Tenure::blank) tenure = quorum::Tenure::restarted;
  }
  if (!quorum::gives_way(own, tenure, theirs)) return;
  if (tenure == quorum::Tenure::blank) core_.on_given_way(now());
  lease_.step_down();
  const auto lesser = std::ranges::find_if(successors_, [&](const Successor& each) {
    return quorum::compare(theirs, each.history) == quorum::Relation::contains;
  });
  if (successors_.size() < kSuccessorsMax) successors_.insert(lesser, {address, theirs});
}

}  // namespace banyan::node
