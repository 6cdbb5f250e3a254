// The handlers of CLUSTER's subcommands, and their helpers.
//
// Threads   The main worker's: the commands have Flag::main_worker.
#pragma once

#include "commands/call.h"
#include "node/cluster/cluster_driver.h"

namespace banyan::node {

// Wraps the handler of a command that works only on a node in cluster mode.
template <Result<> (*Handle)(commands::Call&, ClusterDriver&)>
Result<> in_cluster(commands::Call& call) {
  ClusterDriver* const driver = node_of(call).cluster_driver();
  if (driver == nullptr) return fail("This instance has cluster support disabled");
  return Handle(call, *driver);
}

// Parses an argument as a slot.
Result<cluster::Slot> slot_arg(const commands::Call& call, std::size_t word);
// Parses an argument as the id of a known node.
Result<const cluster::Node*> node_arg(const commands::Call& call, std::size_t word,
                                      ClusterDriver& driver);

// slot_migration_commands.cc: migration of whole slots.
Result<> cluster_cancel_slot_migrations(commands::Call& call, ClusterDriver& driver);
Result<> cluster_get_slot_migrations(commands::Call& call, ClusterDriver& driver);
Result<> cluster_migrate_slots(commands::Call& call, ClusterDriver& driver);
Result<> cluster_migration(commands::Call& call, ClusterDriver& driver);
Result<> cluster_sync_slots(commands::Call& call, ClusterDriver& driver);

// slot_contents.cc: commands on all keys of a slot.
Result<> cluster_flush_slot(commands::Call& call);
Result<> trim_slots(commands::Call& call);
Result<> cluster_scan(commands::Call& call, ClusterDriver& driver);

// queries.cc: subcommands that only read.
Result<> cluster_count_failure_reports(commands::Call& call, ClusterDriver& driver);
Result<> cluster_count_keys_in_slot(commands::Call& call, ClusterDriver& driver);
Result<> cluster_get_keys_in_slot(commands::Call& call, ClusterDriver& driver);
Result<> cluster_info(commands::Call& call, ClusterDriver& driver);
std::string cluster_lines(ClusterDriver& driver);  // of CLUSTER INFO
Result<> cluster_key_slot(commands::Call& call, ClusterDriver& driver);
Result<> cluster_my_id(commands::Call& call, ClusterDriver& driver);
Result<> cluster_my_shard_id(commands::Call& call, ClusterDriver& driver);
Result<> cluster_nodes(commands::Call& call, ClusterDriver& driver);
Result<> cluster_replicas(commands::Call& call, ClusterDriver& driver);
Result<> cluster_slot_stats(commands::Call& call, ClusterDriver& driver);

// topology.cc: the nodes and their slots, as clients ask for them.
Result<> cluster_links(commands::Call& call, ClusterDriver& driver);
Result<> cluster_shards(commands::Call& call, ClusterDriver& driver);
Result<> cluster_slots(commands::Call& call, ClusterDriver& driver);

// orders.cc: subcommands that change something.
Result<> cluster_add_slots(commands::Call& call, ClusterDriver& driver);
Result<> cluster_add_slot_ranges(commands::Call& call, ClusterDriver& driver);
Result<> cluster_bump_epoch(commands::Call& call, ClusterDriver& driver);
Result<> cluster_delete_slots(commands::Call& call, ClusterDriver& driver);
Result<> cluster_delete_slot_ranges(commands::Call& call, ClusterDriver& driver);
Result<> cluster_fail_over(commands::Call& call, ClusterDriver& driver);
Result<> cluster_flush_slots(commands::Call& call, ClusterDriver& driver);
Result<> cluster_forget(commands::Call& call, ClusterDriver& driver);
Result<> cluster_meet(commands::Call& call, ClusterDriver& driver);
Result<> cluster_replicate(commands::Call& call, ClusterDriver& driver);
Result<> cluster_reset(commands::Call& call, ClusterDriver& driver);
Result<> cluster_save_configuration(commands::Call& call, ClusterDriver& driver);
Result<> cluster_set_config_epoch(commands::Call& call, ClusterDriver& driver);
Result<> cluster_set_slot(commands::Call& call, ClusterDriver& driver);

}  // namespace banyan::node
