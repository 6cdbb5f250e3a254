#include "sim/worlds/registry.h"

#include "sim/worlds/active/active_world.h"
#include "sim/worlds/active/expiry_world.h"
#include "sim/worlds/active/one_writer_world.h"
#include "sim/worlds/active/rejoin_world.h"
#include "sim/worlds/clients/client_world.h"
#include "sim/worlds/clients/dashboard_world.h"
#include "sim/worlds/clients/proxy_world.h"
#include "sim/worlds/cluster/cluster_world.h"
#include "sim/worlds/cluster/key_migration_world.h"
#include "sim/worlds/cluster/slot_migration_world.h"
#include "sim/worlds/counter_world.h"
#include "sim/worlds/histories/histories_world.h"
#include "sim/worlds/lag/lag_world.h"
#include "sim/worlds/lag/moves_world.h"
#include "sim/worlds/operator/operator_world.h"
#include "sim/worlds/replication/quorum_world.h"
#include "sim/worlds/replication/replication_world.h"
#include "sim/worlds/search/search_world.h"
#include "sim/worlds/sentinel/sentinel_world.h"
#include "sim/worlds/server/disk_world.h"
#include "sim/worlds/server/workers_world.h"

namespace banyan::sim {
namespace {

constexpr WorldSpec kWorlds[] = {
    {.name = "active",
     .summary = "two or three sites that all take writes agree afterwards",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_active_world(seed, trace));
       return {};
     }},
    {.name = "client",
     .summary = "core of the client library: each call ends once, and no write runs twice",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_client_world(seed, trace));
       return {};
     }},
    {.name = "cluster",
     .summary = "cores of Cluster: one owner for each slot, and a new one after each death",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_cluster_world(seed, trace));
       return {};
     }},
    {.name = "counter",
     .summary = "one server counts in a file; no number may be given twice",
     .run = [](std::uint64_t seed,
               bool trace) { return run_counter_world(seed, {.trace = trace}); }},
    {.name = "dashboard",
     .summary = "dashboards move a slot behind proxies: it has one owner, and that has every write",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_dashboard_world(seed, trace));
       return {};
     }},
    {.name = "disk",
     .summary = "a server on a disk that fails and forgets: what it promised is there again",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_disk_world(seed, trace));
       return {};
     }},
    {.name = "expiry",
     .summary = "active sites keep what one of them has renewed, and nothing else that has expired",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_expiry_world(seed, trace));
       return {};
     }},
    {.name = "histories",
     .summary = "three whole servers stop and start: the best copy wins, and the others are saved",
     .run = histories::run_random_sequence},
    {.name = "indexes",
     .summary =
         "whole servers with an index: each answer equals a scan of the keys, or is an error",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_indexes_world(seed, trace));
       return {};
     }},
    {.name = "key_migration",
     .summary = "core of MIGRATE: clients always find the last value of a key",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_key_migration_world(seed, trace));
       return {};
     }},
    {.name = "lag",
     .summary = "whole servers with primary-max-lag: no failover loses more than the bound",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_lag_world(seed, trace));
       return {};
     }},
    {.name = "last_resort",
     .summary = "active sites that are forgotten or rebuilt keep each write, or save it to a file",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_last_resort_world(seed, trace));
       return {};
     }},
    {.name = "moves",
     .summary = "whole servers move a slot under primary-max-lag: no failover loses its old keys",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_moves_world(seed, trace));
       return {};
     }},
    {.name = "one_writer",
     .summary = "active sites: a key that only one of them writes ends as on a plain server",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_one_writer_world(seed, trace));
       return {};
     }},
    {.name = "operator",
     .summary = "the operator changes whole servers and is killed at each step: no write is lost",
     .run = run_operator_world},
    {.name = "proxy",
     .summary = "banyan-proxy: each client gets its replies in order, and its writes run in order",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_proxy_world(seed, trace));
       return {};
     }},
    {.name = "quorum",
     .summary = "three whole voters: nothing that was confirmed is lost, and no read is outdated",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_quorum_world(seed, trace));
       return {};
     }},
    {.name = "rejoin",
     .summary = "active sites that lose data and return keep each write once",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_rejoin_world(seed, trace));
       return {};
     }},
    {.name = "replication",
     .summary = "three whole servers: what a replica holds is what its primary held",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_replication_world(seed, trace));
       return {};
     }},
    {.name = "sentinel",
     .summary = "cores of Sentinels: one leader per epoch, and a new primary after each death",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_sentinel_world(seed, trace));
       return {};
     }},
    {.name = "slot_migration",
     .summary = "core of CLUSTER MIGRATESLOTS: the new owner has every write",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_slot_migration_world(seed, trace));
       return {};
     }},
    {.name = "workers",
     .summary = "a server with several workers answers as one",
     .run = [](std::uint64_t seed, bool trace) -> Result<> {
       TRY_DO(run_workers_world(seed, trace));
       return {};
     }},
};

}  // namespace

std::span<const WorldSpec> all_worlds() { return kWorlds; }

const WorldSpec* find_world(std::string_view name) {
  for (const WorldSpec& world : kWorlds)
    if (world.name == name) return &world;
  return nullptr;
}

}  // namespace banyan::sim
