#include "node/replication/guardian.h"

#include "node/clients/worker.h"
#include "node/log/log_history.h"

namespace banyan::node {

void Guardian::start() {
  const config::Replication& settings = node_.settings().replication;
  if (settings.needs_quorum()) return;  // the voters decide which data count
  core_.start(settings.primary_lease > 0ms, node_.main_worker().loop().now());
  tick();
}

void Guardian::tick() {
  const config::Settings& settings = node_.settings();
  core_.set_may_lead(node_.policy().failed_write.empty() &&
                     (settings.cluster.enabled ? !settings.cluster.replica_no_failover
                                               : settings.replication.priority != 0));
  if (node_.shared().has_heard_sentinel.exchange(false) || settings.cluster.enabled)
    core_.on_watched(node_.main_worker().loop().now());
}

// The append-only file of a Redis does not say which group its data belong to, so this node must
// not present them as those of a new one.
void Guardian::on_loaded(const Restored& restored) {
  has_loaded_history_ = restored.position.has_value();
  if (restored.is_from_aof && !has_loaded_history_ && has_keys())
    node_.log_history().drop_lineage();
}

// Data without a history cannot be compared with those of the primary.
void Guardian::on_start_as_replica() {
  if (!has_loaded_history_) core_.set_last_write(std::nullopt);
  core_.on_start_as_replica();
}

void Guardian::on_new_data() {
  const bool has_data = has_keys() || !node_.shared().functions.all().empty();
  core_.set_last_write(has_data ? std::optional(node_.log().next().bytes()) : std::nullopt);
}

bool Guardian::has_keys() const {
  bool found = false;
  node_.main_worker().alone([&] {
    for (unsigned number = 0; number < node_.keyspace().database_count() && !found; ++number)
      found = node_.keyspace().database(number).size() > 0;
  });
  return found;
}

std::optional<replication::Claim> Guardian::claim_of(const replication::ReplicaProfile& replica,
                                                     const replication::PsyncRequest& request) {
  if (replica.claim) return replica.claim;
  tick();
  const quorum::Lineage theirs = quorum::Lineage::of(request.replid);
  if (!theirs.is_marked || request.first_wanted < 1 ||
      !core_.is_watched(node_.main_worker().loop().now()))
    return std::nullopt;
  // A person may have sent it here from another group: that must not cost this node any keys.
  const quorum::Lineage ours = quorum::Lineage::of(node_.log_history().now().id.text());
  if (theirs.group != ours.group && has_keys()) return std::nullopt;
  return replication::Claim{.last_write = request.first_wanted - 1, .is_ordered = true};
}

}  // namespace banyan::node
