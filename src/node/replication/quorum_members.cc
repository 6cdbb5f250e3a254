// The membership of a QuorumGroup: changes of its voters, and its separation from other groups.
#include <fmt/format.h>

#include "node/clients/worker.h"
#include "node/replication/quorum_group.h"

namespace banyan::node {

// If the cluster names the voters, a node is a voter only when a leader has put it into a roster.
bool QuorumGroup::is_voter() const {
  return is_on() && core_->is_voter() && !core_->is_left_out() &&
         (!is_named_by_cluster_ || core_->electorate().roster().has_stamp());
}

Result<> QuorumGroup::change_voters(const quorum_mode::Names& voters) {
  if (!is_on()) return {};
  if (is_named_by_cluster_ && voters.empty()) return {};
  if (is_named_by_cluster_)
    return fail(
        "the nodes of this shard are its voters; change them with CLUSTER REPLICATE and CLUSTER "
        "FORGET");
  if (quorum_mode::are_same(voters, core_->electorate().setting())) return {};
  if (!std::ranges::all_of(voters, quorum_mode::is_voter_name))
    return fail("an address is too long, or not in ASCII");
  return order_voters(voters);
}

Result<> QuorumGroup::order_voters(const quorum_mode::Names& voters) {
  std::string why = core_->objection_to(voters, data(), node_.main_worker().loop().now());
  if (!why.empty()) return fail(std::move(why));
  tell(quorum_mode::VotersOrdered{voters});
  return {};
}

// CONFIG GET and CONFIG REWRITE follow the roster.
void QuorumGroup::show_voters() {
  if (!is_on()) return;
  const quorum_mode::Names& voters = core_->electorate().setting();
  if (is_named_by_cluster_ || quorum_mode::are_same(voters, node_.settings().replication.voters))
    return;
  node_.main_worker().alone([&] { node_.config().edit().replication.voters = voters; });
}

std::string QuorumGroup::bound_group() const {
  if (!is_on()) return "";
  const quorum_mode::Electorate& electorate = core_->electorate();
  const bool is_bound = electorate.roster().is_bound && electorate.has(electorate.seat().name);
  return is_bound ? electorate.roster().group : "";
}

Result<> QuorumGroup::admit_replica(const replication::ReplicaProfile& replica) const {
  if (!is_on() || replica.group.empty()) return {};
  const std::string& ours = core_->electorate().roster().group;
  if (ours.empty() || ours == replica.group) return {};
  return fail(fmt::format(
      "This node belongs to the group {}, but the replica is a voter of the group {}. Remove the "
      "replica from repl-voters of its group before it follows another group.",
      ours, replica.group));
}

// ---- Voters that are named by the cluster.

void QuorumGroup::set_names(const std::string& self, quorum_mode::Names assumed,
                            quorum_mode::Names wish) {
  const bool is_new = core_->self() != self;
  core_->set_voters(self, std::move(assumed));
  core_->set_wish(std::move(wish));
  if (is_new) owner_.on_group_changed();
}

void QuorumGroup::leave_group() {
  node_.logger().notice("This node leaves the group of voters {}.",
                        core_->electorate().roster().group);
  for (const auto& [token, asker] : std::exchange(clients_, {}))
    answer_error(asker.client, "LOADING This node has just left its group.");
  actions_.clear();
  stores_due_ = 0;
  other_group_voters_.clear();
  core_ = std::make_unique<Voter>(
      quorum_mode::Promise{}, false,
      quorum_mode::Electorate({}, {}, random_hex(node_.env(), quorum_mode::kGroupDigits)));
  data_epoch_ = {};
  is_detached_ = true;
  leave_leader();
  add({quorum_mode::Persist{}});
}

void QuorumGroup::attach() {
  is_detached_ = false;
  follow_leader("");
}

bool QuorumGroup::probe_for_other_group(const std::string& name) {
  send({name}, {});
  return other_group_voters_.contains(name);
}

}  // namespace banyan::node
