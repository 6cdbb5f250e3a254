// SENTINEL, and the command table of a Sentinel.
#include <array>
#include <list>

#include "commands/command_table.h"
#include "commands/help.h"
#include "dispatch/families.h"
#include "node/families.h"
#include "node/sentinel/handlers.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<> sentinel_help(Call& call) {
  static constexpr std::string_view kLines[] = {
      "CKQUORUM <master-name>",
      "    Checks whether enough Sentinels are reachable for a failover.",
      "CONFIG <GET <parameter> [<parameter> ...] | SET <parameter> <value> [<parameter> <value> "
      "...]>",
      "    Shows or changes settings of the Sentinel itself.",
      "DEBUG [<parameter> <value> [<parameter> <value> ...]]",
      "    Shows or changes the Sentinel's internal intervals, in milliseconds.",
      "FAILOVER <master-name> [COORDINATED|FORCE]",
      "    Replaces a primary even if it is not down. A primary that answers hands its role",
      "    over, and no write is lost. COORDINATED fails if the primary cannot do that. FORCE",
      "    promotes a replica at once, which may lose writes.",
      "FLUSHCONFIG",
      "    Writes the configuration file, including the state of this Sentinel.",
      "GET-MASTER-ADDR-BY-NAME <master-name>",
      "    Returns the address and port of a primary.",
      "INFO-CACHE <nodename> [<nodename> ...]",
      "    Shows the last INFO replies of a primary and its replicas.",
      "IS-MASTER-DOWN-BY-ADDR <ip> <port> <current-epoch> <runid>",
      "    Lets another Sentinel ask whether a primary is down, and request a vote.",
      "MASTER <master-name>",
      "    Shows the state of a primary.",
      "MASTERS",
      "    Shows the state of all primaries.",
      "MONITOR <name> <ip> <port> <quorum>",
      "    Starts monitoring a primary.",
      "MYID",
      "    Returns the id of this Sentinel.",
      "PENDING-SCRIPTS",
      "    Lists the scripts that are running or waiting to run.",
      "REMOVE <master-name>",
      "    Stops monitoring a primary.",
      "REPLICAS <master-name>",
      "    Shows the state of the replicas of a primary.",
      "RESET <pattern>",
      "    Forgets the replicas, Sentinels and failover state of the matching primaries.",
      "SENTINELS <master-name>",
      "    Shows the other Sentinels that monitor a primary.",
      "SET <master-name> <option> <value> [<option> <value> ...]",
      "    Changes the settings of a monitored primary.",
      "SIMULATE-FAILURE [CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]",
      "    Makes this Sentinel crash at a given step of a failover, for tests.",
  };
  reply_help(call, kLines);
  return {};
}

constexpr CommandSpec part_of_sentinel(std::string_view name, std::string_view since, Arity arity,
                                       std::string_view syntax, std::string_view summary,
                                       Result<> (*run)(Call&)) {
  return {.name = name,
          .summary = summary,
          .complexity = "O(N), N being the primaries, replicas and Sentinels shown",
          .since = since,
          .group = commands::Group::sentinel,
          .arity = arity,
          .flags = Flag::admin | Flag::sentinel | Flag::only_sentinel | Flag::ends_batch,
          .syntax = syntax,
          .run = run};
}

constexpr CommandSpec kSubcommands[] = {
    part_of_sentinel("sentinel|ckquorum", "2.8.4", exactly(3), "master-name",
                     "Checks whether enough Sentinels are reachable for a failover.",
                     sentinel_check_quorum),
    part_of_sentinel("sentinel|config", "6.2.0", at_least(4),
                     "<GET parameter [parameter ...] | SET parameter value [parameter value ...]>",
                     "Shows or changes settings of the Sentinel itself.", sentinel_config),
    part_of_sentinel(
        "sentinel|debug", "7.0.0", at_least(2), "[parameter value [parameter value ...]]",
        "Shows or changes the Sentinel's internal intervals, in milliseconds.", sentinel_debug),
    part_of_sentinel("sentinel|failover", "2.8.4", at_least(3), "master-name [COORDINATED | FORCE]",
                     "Replaces a primary even if it is not down.", sentinel_fail_over),
    part_of_sentinel("sentinel|flushconfig", "2.8.4", exactly(2), "",
                     "Writes the configuration file, including the state of this Sentinel.",
                     sentinel_flush_config),
    part_of_sentinel("sentinel|get-master-addr-by-name", "2.8.4", exactly(3), "master-name",
                     "Returns the address and port of a primary.", sentinel_get_address),
    part_of_sentinel("sentinel|get-primary-addr-by-name", "2.8.4", exactly(3), "primary-name",
                     "Returns the address and port of a primary.", sentinel_get_address),
    part_of_sentinel("sentinel|help", "6.2.0", exactly(2), "", "Describes the subcommands.",
                     sentinel_help),
    part_of_sentinel("sentinel|info-cache", "3.2.0", at_least(3), "nodename [nodename ...]",
                     "Shows the last INFO replies of a primary and its replicas.",
                     sentinel_info_cache),
    part_of_sentinel("sentinel|is-master-down-by-addr", "2.8.4", exactly(6),
                     "ip port current-epoch runid",
                     "Lets another Sentinel ask whether a primary is down, and request a vote.",
                     sentinel_is_master_down),
    part_of_sentinel("sentinel|is-primary-down-by-addr", "2.8.4", exactly(6),
                     "ip port current-epoch runid",
                     "Lets another Sentinel ask whether a primary is down, and request a vote.",
                     sentinel_is_master_down),
    part_of_sentinel("sentinel|master", "2.8.4", exactly(3), "master-name",
                     "Shows the state of a primary.", sentinel_master),
    part_of_sentinel("sentinel|masters", "2.8.4", exactly(2), "",
                     "Shows the state of all primaries.", sentinel_masters),
    part_of_sentinel("sentinel|monitor", "2.8.4", exactly(6), "name ip port quorum",
                     "Starts monitoring a primary.", sentinel_monitor),
    part_of_sentinel("sentinel|myid", "6.2.0", exactly(2), "", "Returns the id of this Sentinel.",
                     sentinel_my_id),
    part_of_sentinel("sentinel|pending-scripts", "2.8.4", exactly(2), "",
                     "Lists the scripts that are running or waiting to run.",
                     sentinel_pending_scripts),
    part_of_sentinel("sentinel|primaries", "2.8.4", exactly(2), "",
                     "Shows the state of all primaries.", sentinel_masters),
    part_of_sentinel("sentinel|primary", "2.8.4", exactly(3), "primary-name",
                     "Shows the state of a primary.", sentinel_master),
    part_of_sentinel("sentinel|remove", "2.8.4", exactly(3), "master-name",
                     "Stops monitoring a primary.", sentinel_remove),
    part_of_sentinel("sentinel|replicas", "5.0.0", exactly(3), "master-name",
                     "Shows the state of the replicas of a primary.", sentinel_replicas),
    part_of_sentinel(
        "sentinel|reset", "2.8.4", exactly(3), "pattern",
        "Forgets the replicas, Sentinels and failover state of the matching primaries.",
        sentinel_reset),
    part_of_sentinel("sentinel|sentinels", "2.8.4", exactly(3), "master-name",
                     "Shows the other Sentinels that monitor a primary.", sentinel_sentinels),
    part_of_sentinel("sentinel|set", "2.8.4", at_least(5),
                     "master-name option value [option value ...]",
                     "Changes the settings of a monitored primary.", sentinel_set),
    part_of_sentinel("sentinel|simulate-failure", "3.2.0", at_least(3),
                     "[CRASH-AFTER-ELECTION] [CRASH-AFTER-PROMOTION] [HELP]",
                     "Makes this Sentinel crash at a given step of a failover, for tests.",
                     sentinel_simulate_failure),
    part_of_sentinel("sentinel|slaves", "2.8.0", exactly(3), "master-name",
                     "Shows the state of the replicas of a primary.", sentinel_replicas),
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "sentinel",
     .summary = "Contains the commands of Sentinel.",
     .complexity = "Depends on the subcommand.",
     .since = "2.8.4",
     .group = commands::Group::sentinel,
     .arity = at_least(2),
     .flags = Flag::admin | Flag::sentinel | Flag::only_sentinel,
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

// Returns the Sentinel's own handler for a command that data servers handle differently.
Result<> (*own_handler(std::string_view name))(Call&) {
  if (name == "publish") return sentinel_publish;
  if (name == "role") return sentinel_role;
  return nullptr;
}

void take_shared(std::span<const CommandSpec> from, std::vector<CommandSpec>& into) {
  for (const CommandSpec& spec : from)
    if (has(spec.flags, Flag::sentinel)) into.push_back(spec);
}

// The commands that data servers and Sentinels share; of commands with subcommands only the shared
// ones.
std::vector<CommandSpec> shared_commands() {
  std::vector<CommandSpec> result;
  for (const Family& family :
       {acl_commands(), client_commands(), command_commands(), connection_commands(),
        info_commands(), persistence_commands(), replication_commands(), shutdown_commands(),
        dispatch::pubsub_commands()})
    take_shared(family, result);
  static std::list<std::vector<CommandSpec>> parts;
  for (CommandSpec& spec : result) {
    if (const auto handler = own_handler(spec.name)) spec.run = handler;
    if (spec.subcommands.empty()) continue;
    take_shared(spec.subcommands, parts.emplace_back());
    spec.subcommands = parts.back();
  }
  return result;
}

}  // namespace

Family sentinel_commands() { return kTable; }

std::span<const Family> sentinel_families() {
  static const std::vector<CommandSpec> shared = shared_commands();
  static const std::array families = {Family(kTable), Family(shared)};
  return families;
}

}  // namespace banyan::node
