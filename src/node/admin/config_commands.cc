// CONFIG: reading and changing the settings of the running node.
//
// Threads   Commands that change or store settings run on the main loop's thread, because
//           listeners, timers and links live there. (Flag::main_worker)
#include "commands/help.h"
#include "node/clients/access.h"
#include "node/clients/deferred.h"
#include "node/clients/metrics.h"
#include "node/families.h"
#include "node/replication/replication.h"
#include "node/storage/active_expiry.h"
#include "node/storage/defragmentation.h"
#include "node/storage/eviction.h"
#include "node/storage/snapshots.h"
#include "node/stored_settings.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<> config_get(Call& call) {
  const std::vector<std::string> patterns(call.words.begin() + 2, call.words.end());
  const auto pairs = node_of(call).config().get(patterns);
  call.session.knows_databases |= std::ranges::count(patterns, "cluster-databases") > 0;
  call.reply.map(pairs.size());
  for (const auto& [name, value] : pairs) {
    call.reply.bulk(name);
    call.reply.bulk(value);
  }
  return {};
}

Result<> set(Call& call) {
  if (call.size() % 2 != 0) return fail(Errc::syntax);
  std::vector<config::NameAndValue> pairs;
  for (std::size_t i = 2; i < call.size(); i += 2) pairs.emplace_back(call.arg(i), call.arg(i + 1));
  const bool is_local = is_allowed(config::Allowed::local, call.session);
  Node& node = node_of(call);
  const auto changes =
      node.config().set(pairs, {.is_loading = node.policy().loading, .client_is_local = is_local});
  for (const std::string& warning : node.config().take_warnings())
    node.logger().warning("{}", warning);
  TRY_DO(changes);
  call.reply.ok();
  return {};
}

// Sentinels send REPLICAOF and CONFIG REWRITE in one transaction: the file must name the new
// primary.
Result<> rewrite(Call& call) {
  Node& node = node_of(call);
  TRY(const DeferredReply client, defer_reply(call));
  // Sentinels of all makes name their connections so.
  const bool is_by_person = !call.session.name.starts_with("sentinel-");
  node.env().main_loop().post([&node, client, is_by_person] {
    const Worker::Inside inside(node.main_worker());  // for the settings
    node.replication().quorum().show_voters();
    store_settings(node, {.is_by_person = is_by_person}, [&node, client](const Result<>& written) {
      if (!written) {
        node.logger().warning("Cannot rewrite the configuration file: {}", written.error().text());
      } else {
        node.logger().notice(
            "CONFIG REWRITE has written the current settings to the configuration file.");
      }
      answer(client, [written](resp::ReplyWriter& reply) {
        written ? reply.ok() : reply.error(written.error());
      });
    });
  });
  return {};
}

Result<> reset_statistics(Call& call) {
  Node& node = node_of(call);
  for (const auto& worker : node.workers()) {
    worker->dispatcher().stats().reset();
    worker->dispatcher().context().counters = {};
    worker->dispatcher().tool_traffic().reset();
    worker->traffic().reset();
  }
  node.metrics().reset();
  node.active_expiry().reset_statistics();
  node.eviction().reset_statistics();
  node.defragmentation().reset_statistics();
  node.snapshots().stats().saves = 0;
  node.replication().downstream().counters() = {};
  call.reply.ok();
  return {};
}

Result<> config_help(Call& call) {
  reply_help(call, config::help());
  return {};
}

constexpr Flag kAdmin = Flag::admin | Flag::no_script | Flag::loading | Flag::stale;
constexpr std::string_view kAllNodes = "request_policy:all_nodes,response_policy:all_succeeded";

constexpr CommandSpec kSubcommands[] = {
    {.name = "config|get",
     .summary = "Shows settings whose names match patterns.",
     .complexity = "O(N) with N patterns",
     .since = "2.0.0",
     .group = Group::server,
     .arity = at_least(3),
     .flags = kAdmin,
     .syntax = "parameter [parameter ...]",
     .run = config_get},
    {.name = "config|help",
     .summary = "Lists the subcommands.",
     .complexity = "O(1)",
     .since = "5.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = Flag::loading | Flag::stale,
     .run = config_help},
    {.name = "config|resetstat",
     .summary = "Resets the counters that INFO reports.",
     .complexity = "O(1)",
     .since = "2.0.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kAdmin | Flag::exclusive,
     .tips = kAllNodes,
     .run = reset_statistics},
    {.name = "config|rewrite",
     .summary = "Writes the current settings to the configuration file.",
     .complexity = "O(1)",
     .since = "2.8.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kAdmin | Flag::ends_batch,
     .tips = kAllNodes,
     .run = rewrite},
    {.name = "config|set",
     .summary = "Changes settings atomically: if one is refused, none is changed.",
     .complexity = "O(N) with N settings",
     .since = "2.0.0",
     .group = Group::server,
     .arity = at_least(4),
     .flags = kAdmin | Flag::ends_batch | Flag::main_worker,
     .syntax = "<data: parameter value> ...",
     .tips = kAllNodes,
     .run = set},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "config",
     .summary = "Reads and changes the settings.",
     .complexity = "Depends on the subcommand.",
     .since = "2.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family config_commands() { return kTable; }

}  // namespace banyan::node
