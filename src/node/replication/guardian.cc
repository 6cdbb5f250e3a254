#include "node/replication/guardian.h"

#include "node/clients/worker.h"
#include "node/log/log_history.h"
#include "protocols/quorum/guesses.h"

namespace banyan::node {

Instant Guardian::now() const { return node_.main_worker().loop().now(); }

// An append-only file from Redis does not record which group its data belong to, so this node must
// not present them as the data of a new group.
void Guardian::on_loaded(const Restored& restored) {
  was_watched_ = restored.was_watched;
  is_backup_ = restored.is_backup;
  lacks_history_ = !restored.position;
  if (restored.is_repaired) core_.on_repaired_data();
  if (restored.is_from_aof && lacks_history_ && restored.last_write)
    node_.log_history().drop_lineage();
}

void Guardian::start(bool is_primary) {
  if (node_.settings().replication.needs_quorum()) return;  // the voters decide which data count
  core_.start(node_.log_history().describe_alone(), is_primary, now());
  const bool is_restored = is_primary && is_backup_;
  if (is_restored) {
    node_.logger().warning(
        "The snapshot has been replaced since the shutdown. This primary treats it as a restored "
        "backup, and its replicas will copy it.");
    node_.log_history().note_unlogged_write();
    core_.on_order(replication::Order::person, true);
  }
  if (was_watched_) core_.on_watched(now());
  tick();
  // A cluster has its own way to wait for the replicas.
  if (is_primary) lease_.restart(was_watched_ && !is_restored && !node_.settings().cluster.enabled);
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
