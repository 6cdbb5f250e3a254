#include "config/checks.h"
#include "config/table.h"

namespace banyan::config {
namespace {

template <auto Field>
using In = Path<&Settings::cluster, Field>;

constexpr ChoiceName kEndpoints[] = {
    {"ip", int(EndpointType::ip)},
    {"hostname", int(EndpointType::hostname)},
    {"unknown-endpoint", int(EndpointType::unknown_endpoint)},
};

constexpr ChoiceName kSlotMeasures[] = {{"no", 0}, {"yes", 8}, {"cpu", 1}, {"net", 2}, {"mem", 4}};

constexpr Setting kTable[] = {
    {.name = "cluster-enabled",
     .kind = boolean<In<&Cluster::enabled>>(),
     .flags = Flag::immutable,
     .summary = "Starts the server as a node of a cluster."},
    {.name = "cluster-databases",
     .kind = integer<In<&Cluster::databases>>(1, 10'000),
     .flags = Flag::immutable,
     .summary = "How many databases each node of a cluster has; all nodes need the same number."},
    {.name = "cluster-config-file",
     .kind = text<In<&Cluster::config_file>>(check_cluster_file),
     .flags = Flag::immutable,
     .summary =
         "The file in which a node keeps its view of the cluster; the node writes it itself."},
    {.name = "cluster-node-timeout",
     .kind = integer<In<&Cluster::node_timeout>>(0, kMillisecondsMax),
     .extreme = {200, 3000},
     .summary =
         "Milliseconds without an answer after which a node counts as failing. Unless this is "
         "set, a primary whose machine has vanished is replaced within three seconds."},
    {.name = "cluster-ping-interval",
     .kind = integer<In<&Cluster::ping_interval>>(0, kMillisecondsMax),
     .flags = Flag::hidden,
     .summary = "Milliseconds between pings to the same node; 0, or more than a third of "
                "`cluster-node-timeout`, means that third."},
    {.name = "cluster-manual-failover-timeout",
     .kind = integer<In<&Cluster::manual_failover_timeout>>(1, kIntMax),
     .extreme = {1000, 5000},
     .summary = "Milliseconds that a replica has to take over after CLUSTER FAILOVER; writes wait "
                "for at most a tenth longer."},
    {.name = "cluster-port",
     .kind = integer<In<&Cluster::port>>(0, 65535),
     .flags = Flag::immutable,
     .summary = "The port for links between nodes; 0 means `port` plus 10000."},
    {.name = "cluster-announce-ip",
     .kind = optional_text<In<&Cluster::announce_ip>>(check_cluster_address),
     .summary = "The address that a node tells clients and other nodes instead of its own."},
    {.name = "cluster-announce-client-ipv4",
     .kind = optional_text<In<&Cluster::announce_client_ipv4>>(check_ipv4),
     .summary = "The IPv4 address that a node tells clients that connect by IPv4."},
    {.name = "cluster-announce-client-ipv6",
     .kind = optional_text<In<&Cluster::announce_client_ipv6>>(check_ipv6),
     .summary = "The IPv6 address that a node tells clients that connect by IPv6."},
    {.name = "cluster-announce-hostname",
     .kind = optional_text<In<&Cluster::announce_hostname>>(check_hostname),
     .summary = "The host name that a node tells clients."},
    {.name = "cluster-announce-human-nodename",
     .kind = optional_text<In<&Cluster::announce_human_nodename>>(check_node_name),
     .summary = "A name for this node in the log lines of all nodes."},
    {.name = "cluster-announce-port",
     .kind = integer<In<&Cluster::announce_port>>(0, 65535),
     .summary =
         "The port that a node tells clients and other nodes instead of its own; 0 for its own."},
    {.name = "cluster-announce-tls-port",
     .kind = integer<In<&Cluster::announce_tls_port>>(0, 65535),
     .summary = "The TLS port that a node tells other nodes."},
    {.name = "cluster-announce-bus-port",
     .kind = integer<In<&Cluster::announce_bus_port>>(0, 65535),
     .summary = "The port for links between nodes that a node tells the others; 0 for its own."},
    {.name = "cluster-preferred-endpoint-type",
     .kind = choice<In<&Cluster::preferred_endpoint>>(kEndpoints),
     .summary = "What redirections and CLUSTER SLOTS call a node by: its address, its host name, "
                "or nothing."},
    {.name = "cluster-replica-validity-factor",
     .aliases = {{{"cluster-slave-validity-factor"}}},
     .kind = integer<In<&Cluster::replica_validity_factor>>(0, kIntMax),
     .extreme = {0, 2},
     .summary = "A replica does not stand for election after it was cut off from its primary for "
                "this many times `cluster-node-timeout`; 0 sets no limit."},
    {.name = "cluster-migration-barrier",
     .kind = integer<In<&Cluster::migration_barrier>>(0, kIntMax),
     .extreme = {0, 1},
     .summary = "A replica moves to a primary without replicas only when its own primary keeps at "
                "least this many."},
    {.name = "cluster-replica-no-failover",
     .aliases = {{{"cluster-slave-no-failover"}}},
     .kind = boolean<In<&Cluster::replica_no_failover>>(),
     .summary = "Keeps a replica from taking over by itself; CLUSTER FAILOVER still works."},
    {.name = "cluster-allow-replica-migration",
     .kind = boolean<In<&Cluster::replica_migration>>(),
     .summary = "Lets replicas move to primaries that have none."},
    {.name = "cluster-require-full-coverage",
     .kind = boolean<In<&Cluster::require_full_coverage>>(),
     .summary = "Refuses all keys while a slot has no working node; `no` serves the other slots."},
    {.name = "cluster-allow-reads-when-down",
     .kind = boolean<In<&Cluster::reads_when_down>>(),
     .summary = "Answers reads while the cluster is down."},
    {.name = "cluster-allow-pubsubshard-when-down",
     .kind = boolean<In<&Cluster::sharded_pubsub_when_down>>(),
     .summary = "Answers sharded Pub/Sub commands while the cluster is down."},
    {.name = "cluster-link-sendbuf-limit",
     .kind = integer<In<&Cluster::link_send_buffer_max_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {16 * 1024, 64 * 1024},
     .summary = "Closes a link to another node with more unsent bytes than this; 0 sets no limit."},
    {.name = "cluster-blacklist-ttl",
     .kind = integer<In<&Cluster::blacklist_ttl>>(0, kIntMax),
     .extreme = {0, 5},
     .summary = "Seconds for which a node removed by CLUSTER FORGET cannot come back."},
    {.name = "cluster-slot-migration-log-max-len",
     .kind = integer<In<&Cluster::migration_log_max_length>>(0, kIntMax),
     .summary = "How many finished slot migrations CLUSTER GETSLOTMIGRATIONS lists."},
    {.name = "slot-migration-max-failover-repl-bytes",
     .kind = integer<In<&Cluster::migration_unsent_max_bytes>>(-1, kInt64Max, Notation::memory),
     .summary =
         "Bytes of writes that may still be on their way when a slot migration pauses writes, for "
         "at most 2 seconds, to hand over; below 64 KiB counts as 64 KiB, -1 sets no limit."},
    {.name = "cluster-announce-client-port",
     .kind = integer<In<&Cluster::announce_client_port>>(0, 65535),
     .summary = "The port to which clients are sent, if it is not the one that other nodes use."},
    {.name = "cluster-announce-client-tls-port",
     .kind = integer<In<&Cluster::announce_client_tls_port>>(0, 65535),
     .summary = "The same for clients that use TLS."},
    {.name = "cluster-allow-mixed-slots",
     .kind = boolean<In<&Cluster::mixed_slots>>(),
     .summary = "Accepts commands whose keys are in several slots, if this node has them all."},
    {.name = "cluster-slot-stats-enabled",
     .kind = choices<In<&Cluster::slot_stats>>(kSlotMeasures, nullptr),
     .flags = Flag::several_words,
     .summary = "Measures what each slot costs for CLUSTER SLOT-STATS; memory figures are up to "
                "half a minute old for each million keys. Any of `cpu`, `net` and `mem` has the "
                "effect of `yes`."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> cluster_settings() { return kTable; }

}  // namespace banyan::config
