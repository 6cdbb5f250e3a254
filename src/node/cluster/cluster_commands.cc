// CLUSTER, CLUSTERSCAN, TRIMSLOTS, READONLY, READWRITE, ASKING.
//
// Threads   Commands that ask the core run on the main worker; those that read the keys of a slot
//           run alone on the node.
#include "commands/help.h"
#include "commands/option_keys.h"
#include "node/cluster/cluster_handlers.h"
#include "node/families.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<> ask(Call& call, ClusterDriver& /*driver*/) {
  call.session.is_asking = true;
  call.reply.ok();
  return {};
}

// Outside of a cluster, this matters only to clients that follow redirections (CLIENT CAPA).
Result<> choose_node(Call& call, bool reads_replica) {
  call.session.reads_replica = reads_replica;
  call.reply.ok();
  return {};
}

Result<> read_replica(Call& call) { return choose_node(call, true); }
Result<> read_primary(Call& call) { return choose_node(call, false); }

constexpr std::string_view kHelp[] = {
    "ADDSLOTS <slot> [<slot> ...]",
    "    Assign slots to this node.",
    "ADDSLOTSRANGE <first> <last> [<first> <last> ...]",
    "    Assign ranges of slots to this node.",
    "BUMPEPOCH",
    "    Give this node the highest epoch in the cluster, unless it already has it.",
    "CANCELSLOTMIGRATIONS",
    "    Cancel the slot migrations from this node.",
    "COUNT-FAILURE-REPORTS <node-id>",
    "    Count the nodes that report the given node as unreachable.",
    "COUNTKEYSINSLOT <slot>",
    "    Count the keys in a slot.",
    "DELSLOTS <slot> [<slot> ...]",
    "    Unassign slots in this node's view of the cluster.",
    "DELSLOTSRANGE <first> <last> [<first> <last> ...]",
    "    Unassign ranges of slots in this node's view of the cluster.",
    "FAILOVER [FORCE|TAKEOVER]",
    "    Promote this replica in place of its primary.",
    "FLUSHSLOT <slot> [ASYNC|SYNC]",
    "    Delete the keys that this node has in a slot.",
    "FLUSHSLOTS",
    "    Unassign all slots of this node.",
    "FORGET <node-id>",
    "    Remove a node from the cluster.",
    "GETKEYSINSLOT <slot> <count>",
    "    List keys of a slot.",
    "GETSLOTMIGRATIONS",
    "    List the slot migrations from and to this node.",
    "INFO",
    "    Show the state of the cluster, as this node sees it.",
    "KEYSLOT <key>",
    "    Return the slot of a key.",
    "LINKS",
    "    List the connections to other nodes.",
    "MEET <ip> <port> [<bus-port>]",
    "    Connect to another node, which joins the two clusters.",
    "MIGRATESLOTS SLOTSRANGE <first> <last> [<first> <last> ...] NODE <node-id> [SLOTSRANGE ...]",
    "    Move slots of this node to others, with all their keys at once.",
    "MIGRATION (IMPORT <first> <last> [...]|STATUS (ID <id>|ALL)|CANCEL (ID <id>|ALL))",
    "    Move slots of another node to this one, with all their keys at once.",
    "MYID",
    "    Return the id of this node.",
    "MYSHARDID",
    "    Return the id of this node's shard.",
    "NODES",
    "    List the nodes, one per line: <id> <ip:port@bus-port> <flags> <master> <pings> <pongs> "
    "<epoch> <link> <slot> ...",
    "REPLICAS <node-id>",
    "    List the replicas of a node.",
    "REPLICATE (<node-id>|NO ONE)",
    "    Make this node a replica, or an empty primary.",
    "RESET [HARD|SOFT]",
    "    Leave the cluster. With HARD, the node also gets a new id.",
    "SAVECONFIG",
    "    Write the cluster's configuration to disk.",
    "SET-CONFIG-EPOCH <epoch>",
    "    Set the epoch of a node that knows no other node.",
    "SETSLOT <slot> (IMPORTING <node-id>|MIGRATING <node-id>|STABLE|NODE <node-id>)",
    "    Change the state or the owner of a slot, to migrate it key by key.",
    "SHARDS",
    "    List the shards: their slots and nodes.",
    "SLOT-STATS (SLOTSRANGE <first> <last>|ORDERBY key-count [LIMIT <count>] [ASC|DESC])",
    "    Return the number of keys in the slots of this node.",
    "SLOTS",
    "    List the ranges of slots with the nodes that serve them.",
};

Result<> help(Call& call, ClusterDriver& /*driver*/) {
  reply_help(call, kHelp);
  return {};
}

constexpr Flag kOrder = Flag::no_async_loading | Flag::admin | Flag::stale | Flag::exclusive |
                        Flag::main_worker | Flag::ends_batch;
constexpr Flag kLook = Flag::loading | Flag::stale | Flag::main_worker;
constexpr Flag kMode = Flag::fast | Flag::loading | Flag::stale | Flag::ends_batch;
constexpr Flag kList = Flag::admin | Flag::stale | Flag::main_worker;

struct Text {
  std::string_view summary, complexity = "O(1)", syntax = {};
};

constexpr CommandSpec entry(std::string_view name, std::string_view since, Arity arity, Flag flags,
                            Text text, Result<> (*run)(Call&),
                            Category categories = Category::none) {
  return {.name = name,
          .summary = text.summary,
          .complexity = text.complexity,
          .since = since,
          .group = Group::cluster,
          .arity = arity,
          .flags = flags,
          .categories = categories,
          .syntax = text.syntax,
          .run = run};
}

constexpr std::string_view kBySlots = "O(N) in the slots.", kByNodes = "O(N) in the nodes.";

constexpr CommandSpec kSubcommands[] = {
    entry("cluster|addslots", "3.0.0", at_least(3), kOrder,
          {"Assigns slots to this node.", kBySlots, "slot [slot ...]"},
          in_cluster<cluster_add_slots>),
    entry("cluster|addslotsrange", "7.0.0", at_least(4), kOrder,
          {"Assigns ranges of slots to this node.", kBySlots,
           "<start-slot end-slot> [<start-slot end-slot> ...]"},
          in_cluster<cluster_add_slot_ranges>),
    entry("cluster|bumpepoch", "3.0.0", exactly(2), kOrder,
          {"Gives this node the highest epoch in the cluster, unless it already has it."},
          in_cluster<cluster_bump_epoch>),
    entry("cluster|cancelslotmigrations", "9.0.0", exactly(2), kOrder,
          {"Cancels the slot migrations from this node.", "O(N) in the slot migrations."},
          in_cluster<cluster_cancel_slot_migrations>),
    entry("cluster|count-failure-reports", "3.0.0", exactly(3), kList,
          {"Counts the nodes that report a given node as unreachable.", kByNodes, "node-id"},
          in_cluster<cluster_count_failure_reports>),
    entry("cluster|countkeysinslot", "3.0.0", exactly(3), Flag::stale | Flag::exclusive,
          {"Counts the keys of a slot.", "O(1)", "slot"}, in_cluster<cluster_count_keys_in_slot>),
    entry("cluster|delslots", "3.0.0", at_least(3), kOrder,
          {"Unassigns slots in this node's view of the cluster.", kBySlots, "slot [slot ...]"},
          in_cluster<cluster_delete_slots>),
    entry("cluster|delslotsrange", "7.0.0", at_least(4), kOrder,
          {"Unassigns ranges of slots in this node's view of the cluster.", kBySlots,
           "<start-slot end-slot> [<start-slot end-slot> ...]"},
          in_cluster<cluster_delete_slot_ranges>),
    entry("cluster|failover", "3.0.0", at_least(2), kOrder,
          {"Promotes this replica in place of its primary.", "O(1)", "[FORCE|TAKEOVER]"},
          in_cluster<cluster_fail_over>),
    entry("cluster|flushslot", "9.0.0", at_least(3),
          (kOrder & ~Flag::stale) | Flag::write | Flag::empties_slots,
          {"Deletes the keys that this node has in a slot.", "O(N) in the keys of the slot.",
           "slot [ASYNC | SYNC]"},
          cluster_flush_slot, Category::keyspace),
    entry("cluster|flushslots", "3.0.0", exactly(2), kOrder,
          {"Unassigns all slots of this node.", kBySlots}, in_cluster<cluster_flush_slots>),
    entry("cluster|forget", "3.0.0", exactly(3), kOrder,
          {"Removes a node from the cluster.", "O(1)", "node-id"}, in_cluster<cluster_forget>),
    entry("cluster|getkeysinslot", "3.0.0", exactly(4), Flag::stale | Flag::exclusive,
          {"Lists keys of a slot.", "O(N) in the keys listed.", "slot count"},
          in_cluster<cluster_get_keys_in_slot>),
    entry("cluster|getslotmigrations", "9.0.0", exactly(2), kList | Flag::no_async_loading,
          {"Lists the slot migrations from and to this node.", "O(N) in the slot migrations."},
          in_cluster<cluster_get_slot_migrations>),
    entry("cluster|help", "5.0.0", exactly(2), Flag::loading | Flag::stale,
          {"Describes the subcommands."}, in_cluster<help>),
    entry("cluster|info", "3.0.0", exactly(2), kLook | Flag::exclusive,
          {"Returns the state of the cluster, as this node sees it.", kByNodes},
          in_cluster<cluster_info>),
    entry("cluster|keyslot", "3.0.0", exactly(3), Flag::stale,
          {"Returns the slot of a key.", "O(N) in the bytes of the key.", "key"},
          in_cluster<cluster_key_slot>),
    entry("cluster|links", "7.0.0", exactly(2), Flag::stale | Flag::main_worker,
          {"Lists the connections to other nodes.", kByNodes}, in_cluster<cluster_links>),
    entry("cluster|meet", "3.0.0", at_least(4), kOrder,
          {"Connects to another node, which joins the two clusters.", "O(1)",
           "ip port [cluster-bus-port]"},
          in_cluster<cluster_meet>),
    entry("cluster|migrateslots", "9.0.0", at_least(7), kOrder,
          {"Migrates slots of this node to others, with all their keys.", kBySlots,
           "<SLOTSRANGE <start-slot end-slot> [<start-slot end-slot> ...] NODE node-id> "
           "[<SLOTSRANGE <start-slot end-slot> [<start-slot end-slot> ...] NODE node-id> ...]"},
          in_cluster<cluster_migrate_slots>),
    entry("cluster|migration", "8.4.0", at_least(4), kOrder,
          {"Imports whole slots from another node, or lists or cancels such migrations.", kBySlots,
           "<subcommand: IMPORT <start-slot end-slot> ... | CANCEL <ID task-id | ALL> | STATUS <ID "
           "task-id | ALL>>"},
          in_cluster<cluster_migration>),
    entry("cluster|myid", "3.0.0", exactly(2), kLook, {"Returns the id of this node."},
          in_cluster<cluster_my_id>),
    entry("cluster|myshardid", "7.2.0", exactly(2), kLook, {"Returns the id of this node's shard."},
          in_cluster<cluster_my_shard_id>),
    entry("cluster|nodes", "3.0.0", exactly(2), kLook, {"Lists the nodes, one per line.", kByNodes},
          in_cluster<cluster_nodes>),
    entry("cluster|replicas", "5.0.0", exactly(3), kList,
          {"Lists the replicas of a node.", kByNodes, "node-id"}, in_cluster<cluster_replicas>),
    entry("cluster|replicate", "3.0.0", at_least(3), kOrder,
          {"Makes this node a replica of another, or an empty primary.", "O(1)",
           "<node-id | <no-one: NO ONE>>"},
          in_cluster<cluster_replicate>),
    entry("cluster|reset", "3.0.0", at_least(2), kOrder | Flag::no_script,
          {"Leaves the cluster.", "O(N) in the nodes, and the keys of a replica.", "[HARD|SOFT]"},
          in_cluster<cluster_reset>),
    entry("cluster|saveconfig", "3.0.0", exactly(2), kOrder,
          {"Writes the cluster's configuration to disk."}, in_cluster<cluster_save_configuration>),
    entry("cluster|set-config-epoch", "3.0.0", exactly(3), kOrder,
          {"Sets the epoch of a node that knows no other node.", "O(1)", "config-epoch"},
          in_cluster<cluster_set_config_epoch>),
    entry("cluster|setslot", "3.0.0", at_least(4), kOrder | Flag::may_replicate,
          {"Begins or ends the key-by-key migration of a slot, or assigns the slot to a node.",
           "O(1)",
           "slot <IMPORTING node-id|MIGRATING node-id|NODE node-id|STABLE> [TIMEOUT timeout]"},
          in_cluster<cluster_set_slot>),
    entry("cluster|shards", "7.0.0", exactly(2), kLook,
          {"Lists the shards, with their slots and nodes.", kByNodes}, in_cluster<cluster_shards>),
    entry("cluster|slaves", "3.0.0", exactly(3), kList,
          {"Lists the replicas of a node.", kByNodes, "node-id"}, in_cluster<cluster_replicas>),
    entry("cluster|slot-stats", "8.0.0", at_least(4), Flag::stale | Flag::exclusive,
          {"Returns the number of keys in the slots of this node.", kBySlots,
           "<SLOTSRANGE start-slot end-slot | ORDERBY metric [LIMIT limit] [ASC | DESC]>"},
          in_cluster<cluster_slot_stats>),
    entry("cluster|slots", "3.0.0", exactly(2), kLook,
          {"Lists the ranges of slots, with the nodes that serve them.", kByNodes},
          in_cluster<cluster_slots>),
    entry("cluster|syncslots", "9.0.0", at_least(3), kOrder,
          {"An internal command that the source of a slot migration sends to the target.",
           "Depends on the subcommand.",
           "<IMPORT name source-id <start-slot end-slot> [<start-slot end-slot> ...] | CHECKSUM | "
           "READY | SERVE>"},
          in_cluster<cluster_sync_slots>),
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    entry("asking", "3.0.0", exactly(1), Flag::fast | Flag::ends_batch,
          {"Lets the next command use a slot that this node is importing."}, in_cluster<ask>,
          Category::connection),
    {.name = "cluster",
     .summary = "Contains the commands of the cluster.",
     .complexity = "Depends on the subcommand.",
     .since = "3.0.0",
     .group = Group::cluster,
     .arity = at_least(2),
     .subcommands = kSubcommands},
    {.name = "clusterscan",
     .summary = "Iterates over the keys of the whole cluster. The cursor is routed like a key.",
     .complexity = "O(1) for a call, O(N) in the keys of the cluster for all of them.",
     .since = "9.1.0",
     .group = Group::cluster,
     .arity = at_least(2),
     .flags = Flag::readonly | Flag::touches_arbitrary_keys,
     .categories = Category::keyspace,
     .keys = {key_at(1, KeyFlag::not_key)},
     .syntax = "cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot]",
     .tips = "nondeterministic_output,request_policy:special,response_policy:special",
     .more_keys = commands::leave_out_first_cursor,
     .reads_any_key = always,
     .run = in_cluster<cluster_scan>},
    entry("readonly", "3.0.0", exactly(1), kMode, {"Lets this connection read from a replica."},
          read_replica, Category::connection),
    entry("readwrite", "3.0.0", exactly(1), kMode,
          {"Cancels the effect of READONLY on this connection."}, read_primary,
          Category::connection),
    {.name = "trimslots",
     .summary = "Deletes the keys of slots that this node does not serve.",
     .complexity = "O(N) in the keys of the slots.",
     .since = "8.4.0",
     .group = Group::server,
     .arity = at_least(5),
     .flags = Flag::write | Flag::no_script | Flag::exclusive | Flag::main_worker |
              Flag::ends_batch | Flag::empties_slots,
     .categories = Category::keyspace | Category::dangerous,
     .syntax = "RANGES numranges:integer <slots: start-slot end-slot> ...",
     .run = trim_slots},
};
static_assert(valid(kTable));

}  // namespace

Family cluster_commands() { return kTable; }

}  // namespace banyan::node
