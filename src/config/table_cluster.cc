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

constexpr ChoiceName kNoFailover[] = {{"yes", 1}, {"no", 0}, {"if-empty", 0}};

constexpr Setting kTable[] = {
    {.name = "cluster-enabled",
     .kind = boolean<In<&Cluster::enabled>>(),
     .flags = Flag::immutable,
     .summary = "Starts the server as a node of a cluster."},
    {.name = "cluster-databases",
     .kind = integer<In<&Cluster::databases>>(1, 10'000),
     .flags = Flag::immutable,
     .summary =
         "The number of databases on each node of a cluster. All nodes must use the same number."},
    {.name = "cluster-config-file",
     .kind = text<In<&Cluster::config_file>>(check_cluster_file),
     .flags = Flag::immutable,
     .summary =
         "The file in which a node keeps its view of the cluster; the node writes it itself."},
    {.name = "cluster-node-timeout",
     .kind = integer<In<&Cluster::node_timeout>>(0, kMillisecondsMax),
     .extreme = {200, 3000},
     .summary = "Milliseconds without a reply after which a node is considered to be failing. If "
                "this is not set, a primary whose machine has stopped responding is replaced "
                "within three seconds."},
    {.name = "cluster-ping-interval",
     .kind = integer<In<&Cluster::ping_interval>>(0, kMillisecondsMax),
     .flags = Flag::hidden,
     .summary =
         "Milliseconds between pings to the same node, at most a third of `cluster-node-timeout`. "
         "With 0, the interval is that third, but the nodes of a large cluster are pinged in turn "
         "and less often: with the default timeout, at least every ten seconds."},
    {.name = "cluster-manual-failover-timeout",
     .kind = integer<In<&Cluster::manual_failover_timeout>>(1, kIntMax),
     .extreme = {1000, 5000},
     .summary = "Milliseconds within which a replica must take over after CLUSTER FAILOVER. Writes "
                "are paused for at most 10% longer than this."},
    {.name = "cluster-port",
     .kind = integer<In<&Cluster::port>>(0, 65535),
     .flags = Flag::immutable,
     .summary = "The port for links between nodes; 0 means `port` plus 10000."},
    {.name = "cluster-announce-ip",
     .kind = optional_text<In<&Cluster::announce_ip>>(check_cluster_address),
     .summary = "The address that a node announces to clients and other nodes instead of its own."},
    {.name = "cluster-announce-client-ipv4",
     .kind = optional_text<In<&Cluster::announce_client_ipv4>>(check_ipv4),
     .summary = "The IPv4 address that a node announces to clients that connect over IPv4."},
    {.name = "cluster-announce-client-ipv6",
     .kind = optional_text<In<&Cluster::announce_client_ipv6>>(check_ipv6),
     .summary = "The IPv6 address that a node announces to clients that connect over IPv6."},
    {.name = "cluster-announce-hostname",
     .kind = optional_text<In<&Cluster::announce_hostname>>(check_hostname),
     .summary = "The host name that a node announces to clients."},
    {.name = "cluster-announce-human-nodename",
     .kind = optional_text<In<&Cluster::announce_human_nodename>>(check_node_name),
     .summary = "A name for this node in the log lines of all nodes."},
    {.name = "cluster-announce-port",
     .kind = integer<In<&Cluster::announce_port>>(0, 65535),
     .summary = "The port that a node announces to clients and other nodes; 0 announces the port "
                "on which it listens."},
    {.name = "cluster-announce-tls-port",
     .kind = integer<In<&Cluster::announce_tls_port>>(0, 65535),
     .summary = "The TLS port that a node announces to other nodes."},
    {.name = "cluster-announce-bus-port",
     .kind = integer<In<&Cluster::announce_bus_port>>(0, 65535),
     .summary = "The cluster bus port that a node announces to other nodes; 0 announces the port "
                "on which it listens."},
    {.name = "cluster-preferred-endpoint-type",
     .kind = choice<In<&Cluster::preferred_endpoint>>(kEndpoints),
     .summary = "How redirections and CLUSTER SLOTS identify a node: by its IP address, by its "
                "host name, or with no host at all."},
    {.name = "cluster-replica-validity-factor",
     .aliases = {{{"cluster-slave-validity-factor"}}},
     .kind = integer<In<&Cluster::replica_validity_factor>>(0, kIntMax),
     .extreme = {0, 2},
     .summary = "A replica does not stand for election if it has been disconnected from its "
                "primary for this many times `cluster-node-timeout`; 0 sets no limit."},
    {.name = "cluster-migration-barrier",
     .kind = integer<In<&Cluster::migration_barrier>>(0, kIntMax),
     .extreme = {0, 1},
     .summary = "A replica moves to a primary that has no replicas only if its current primary "
                "keeps at least this many replicas."},
    {.name = "cluster-replica-no-failover",
     .aliases = {{{"cluster-slave-no-failover"}}},
     .kind = choice<In<&Cluster::replica_no_failover>>(kNoFailover),
     .summary = "Prevents a replica from starting a failover automatically. CLUSTER FAILOVER still "
                "works. Valkey's `if-empty` means `no`, because a replica without its primary's "
                "data never starts one."},
    {.name = "cluster-allow-replica-migration",
     .kind = boolean<In<&Cluster::replica_migration>>(),
     .summary = "Lets replicas move automatically to primaries that have no replicas."},
    {.name = "cluster-require-full-coverage",
     .kind = boolean<In<&Cluster::require_full_coverage>>(),
     .summary = "Refuses commands for all keys while any slot has no working node. With `no`, the "
                "other slots are still served."},
    {.name = "cluster-allow-reads-when-down",
     .kind = boolean<In<&Cluster::reads_when_down>>(),
     .summary = "Serves reads while the cluster is down."},
    {.name = "cluster-allow-pubsubshard-when-down",
     .kind = boolean<In<&Cluster::sharded_pubsub_when_down>>(),
     .summary = "Serves sharded Pub/Sub commands while the cluster is down."},
    {.name = "cluster-link-sendbuf-limit",
     .kind = integer<In<&Cluster::link_send_buffer_max_bytes>>(0, kInt64Max, Notation::memory),
     .extreme = {16 * 1024, 64 * 1024},
     .summary = "Closes a link to another node with more unsent bytes than this; 0 sets no limit."},
    {.name = "cluster-blacklist-ttl",
     .kind = integer<In<&Cluster::blacklist_ttl>>(0, kIntMax),
     .extreme = {0, 5},
     .summary = "Seconds during which a node that was removed with CLUSTER FORGET cannot rejoin."},
    {.name = "cluster-slot-migration-log-max-len",
     .kind = integer<In<&Cluster::migration_log_max_length>>(0, kIntMax),
     .summary = "How many finished slot migrations CLUSTER GETSLOTMIGRATIONS lists."},
    {.name = "slot-migration-max-failover-repl-bytes",
     .kind = integer<In<&Cluster::migration_unsent_max_bytes>>(-1, kInt64Max, Notation::memory),
     .summary = "A slot migration pauses writes, for at most 2 seconds, to transfer ownership of "
                "the slots. It begins that pause when at most this many bytes of writes are still "
                "in transit. Values below 64 KiB are treated as 64 KiB; -1 sets no limit."},
    {.name = "cluster-announce-client-port",
     .kind = integer<In<&Cluster::announce_client_port>>(0, 65535),
     .summary = "The port that a node announces to clients, if it differs from the one that other "
                "nodes use."},
    {.name = "cluster-announce-client-tls-port",
     .kind = integer<In<&Cluster::announce_client_tls_port>>(0, 65535),
     .summary = "The TLS port that a node announces to clients, if it differs from the one that "
                "other nodes use."},
    {.name = "cluster-allow-mixed-slots",
     .kind = boolean<In<&Cluster::mixed_slots>>(),
     .summary = "Accepts commands whose keys are in several slots, provided that this node owns "
                "all of those slots."},
    {.name = "cluster-slot-stats-enabled",
     .kind = choices<In<&Cluster::slot_stats>>(kSlotMeasures, nullptr),
     .flags = Flag::several_words,
     .summary = "Measures the resource usage of each slot for CLUSTER SLOT-STATS. Memory figures "
                "can be up to 30 seconds old for each million keys. Any of `cpu`, `net` and `mem` "
                "has the same effect as `yes`."},
};
static_assert(valid(kTable));

}  // namespace

std::span<const Setting> cluster_settings() { return kTable; }

}  // namespace banyan::config
