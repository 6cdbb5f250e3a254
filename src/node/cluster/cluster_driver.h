// ClusterDriver: makes a node a member of a cluster: the driver of the core `Cluster`. It opens the
// cluster bus, tells the core about the node's data, and makes the node a primary or a replica as
// the core decides. It decides nothing.
//
// Vocabulary   The *configuration* is the content of nodes.conf: the state that the core needs
//              after a restart.
// Invariants   Every change of the core's state goes through run(), which updates the routes before
//              it carries out the core's actions and before any client is served again.
// Threads      The main worker's.
// Failure      load() and start() return why the node cannot be a member.
#pragma once

#include "node/clients/listeners.h"
#include "node/cluster/bus_links.h"
#include "node/cluster/data_status.h"
#include "node/cluster/hidden_keys.h"
#include "node/cluster/inherited_leftovers.h"
#include "node/cluster/leftover_keys.h"
#include "node/cluster/loading_replicas.h"
#include "node/cluster/moved_keys.h"
#include "node/cluster/nodes_conf.h"
#include "node/cluster/saved_slots.h"
#include "node/cluster/shard_links.h"
#include "node/cluster/shard_voters.h"
#include "node/cluster/shutdown_failover.h"
#include "node/cluster/site_view.h"
#include "node/cluster/slot_keys.h"
#include "node/cluster/slot_migration/slot_migrations.h"
#include "node/cluster/slot_routes.h"
#include "node/cluster/slot_sizes.h"

namespace banyan::node {

class ClusterDriver final : public Membership, private dispatch::OtherNodes {
 public:
  explicit ClusterDriver(Node& node);

  // Refuses settings that a cluster node cannot have.
  static Result<> check(const config::Settings& settings);
  // Before the data are loaded: reads this node's identity and its primary from nodes.conf.
  Result<> load();
  // After the data are loaded.
  Result<> start();
  void on_settings();
  // At the end of each turn of the main loop. True if there is more to do at once.
  bool on_turn();
  // CLUSTER RESET: forgets the cluster. `is_hard`: also takes a new node id and epoch 0.
  void reset(bool is_hard);
  // A replica becomes an empty primary of a new shard.
  Result<> leave_shard();
  // Before a shutdown: see ShutdownFailover::begin().
  void leave(Task over);
  void save_before_exit();

  cluster::Configuration configuration() const;
  cluster::NodeId peer_of(const BusLinks::Link& link) const;  // none: a stranger
  // For tests: closes the links with a node: those that we opened, and those that it opened.
  void cut(const cluster::NodeId& peer, bool ours, bool theirs);

  BusLinks& links() { return links_; }
  NodesConf& nodes_conf() { return nodes_conf_; }
  const SlotKeys& slot_keys() const { return slot_keys_; }
  const SlotSizes& slot_sizes() const { return slot_sizes_; }
  ShardLinks& shard_links() { return shard_links_; }
  LeftoverKeys& leftover_keys() { return leftover_keys_; }
  const LeftoverKeys& leftover_keys() const { return leftover_keys_; }
  HiddenKeys& hidden_keys() { return hidden_keys_; }
  ShardVoters& shard_voters() { return shard_voters_; }
  SlotMigrations& slot_migrations() { return slot_migrations_; }

  // Membership
  Node& node() override { return node_; }
  bool has_started() const { return core_ != nullptr; }  // until then, there is no core
  const cluster::Cluster& core() const override { return *core_; }
  cluster::Time now() const override;
  bool is_primary() const override;
  void on_migrations() override;
  void show_granted(bool on) override { routes_.show_granted(on); }
  bool has_keys(cluster::Slot slot) const override { return slot_keys_.has(slot); }
  void delete_keys(const cluster::SlotSet& slots) override;
  bool is_leftover(cluster::Slot slot) const override { return leftover_keys_.has(slot); }

 private:
  void run_core(const CoreCall& act) override;
  void tick();
  void report_data();
  void report_shard();
  void report_unacknowledged();
  void carry_out(const cluster::Action& action);
  cluster::Configuration fresh_configuration() const;
  Result<> listen();
  void begin(const cluster::Configuration& configuration);
  void judge_loaded(const cluster::Node& primary);
  void follow(const cluster::Follow& action);
  void lead();
  void pause(Duration length);
  void resume();
  void delete_all_keys();
  void deliver(const cluster::Deliver& action);

  // dispatch::OtherNodes
  void pass_on(dispatch::Topic topic, Bytes channel, Bytes text) override;
  void on_replaced_data() override;
  void on_replicated_write(std::span<const store::Key> keys) override {
    leftover_keys_.on_write(keys);
    inherited_leftovers_.on_write(keys);
  }
  void on_in_step() override;

  Node& node_;
  std::unique_ptr<cluster::Cluster> core_;
  BusLinks links_;
  Listeners listeners_;
  NodesConf nodes_conf_;
  DataStatus data_status_;
  ShutdownFailover shutdown_failover_;
  SlotMigrations slot_migrations_;
  SiteView site_view_{*this, slot_migrations_.target()};
  SlotKeys slot_keys_;
  LeftoverKeys leftover_keys_;
  InheritedLeftovers inherited_leftovers_{*this};
  Retirement retirement_{*this, leftover_keys_, slot_migrations_};
  HiddenKeys hidden_keys_{*this, slot_keys_, leftover_keys_, retirement_};
  SavedSlots saved_slots_{*this};
  MovedKeys moved_keys_{*this};
  SlotSizes slot_sizes_;
  SlotRoutes routes_;
  ShardLinks shard_links_{node_};
  MemberSurvey replica_survey_{node_};
  ShardVoters shard_voters_{*this};
  bool uses_tls_ = false;  // the bus
};

}  // namespace banyan::node
