// INFO: the sections stats, commandstats, errorstats, latencystats, keyspace.
#include "node/admin/info_sections.h"
#include "node/clients/denials.h"
#include "node/clients/metrics.h"
#include "node/clients/worker.h"
#include "node/replication/replication.h"
#include "node/storage/active_expiry.h"
#include "node/storage/defragmentation.h"
#include "node/storage/eviction.h"

namespace banyan::node {

NodeTotals totals_of(Node& node) {
  NodeTotals totals;
  for (const auto& worker : node.workers()) {
    const dispatch::WorkerStats& stats = worker->dispatcher().stats();
    const TrafficCounters& traffic = worker->traffic();
    const commands::KeyCounters& keys = worker->dispatcher().context().counters;
    const dispatch::ToolTraffic::Share tools = worker->dispatcher().tool_traffic().share();
    totals.commands += stats.commands;
    totals.tool_commands += tools.commands;
    totals.error_replies += stats.error_replies;
    for (const dispatch::CommandStats& command : stats.by_command)
      totals.command_ticks += command.ticks;
    totals.input_bytes += traffic.input_bytes;
    totals.output_bytes += traffic.output_bytes;
    totals.reads += traffic.reads;
    totals.writes += traffic.writes;
    totals.turns += traffic.turns;
    totals.input_limit_disconnections += traffic.input_limit_disconnections;
    totals.output_limit_disconnections += traffic.output_limit_disconnections;
    totals.keys.hits += keys.hits - tools.hits;
    totals.keys.misses += keys.misses - tools.misses;
    totals.keys.expired += keys.expired;
    totals.keys.expired_fields += keys.expired_fields;
    totals.keys.expired_unasked += keys.expired_unasked;
    totals.keys.expired_fields_unasked += keys.expired_fields_unasked;
    totals.keys.evicted += keys.evicted;
  }
  return totals;
}

CommandTotals command_totals(Node& node, std::uint32_t id) {
  CommandTotals totals;
  for (const auto& worker : node.workers()) {
    const dispatch::CommandStats& stats = worker->dispatcher().stats().by_command[id];
    totals.calls += stats.calls;
    totals.rejected += stats.rejected;
    totals.failed += stats.failed;
    totals.ticks += stats.ticks;
    if (stats.latency != nullptr) totals.latency.add(*stats.latency);
  }
  for (std::size_t bucket = 0; bucket < dispatch::LatencyHistogram::kBuckets; ++bucket)
    totals.latency_count += totals.latency.count_in(bucket);
  return totals;
}

Ticks percentile_of(const CommandTotals& totals, double percent) {
  const auto wanted = std::max(1.0, percent / 100 * static_cast<double>(totals.latency_count));
  std::uint64_t seen = 0;
  for (std::size_t bucket = 0; bucket < dispatch::LatencyHistogram::kBuckets; ++bucket) {
    seen += totals.latency.count_in(bucket);
    if (static_cast<double>(seen) + 0.5 >= wanted && totals.latency.count_in(bucket) > 0)
      return dispatch::LatencyHistogram::last_of(bucket);
  }
  return 0;
}

// (The boundaries are those of HdrHistogram: times 1.024.)
Distribution distribution_of(const CommandTotals& totals, const Metrics& metrics) {
  using dispatch::LatencyHistogram;
  Distribution distribution;
  std::size_t bucket = 0;
  std::uint64_t seen = 0;
  for (double limit = 1.024; bucket < LatencyHistogram::kBuckets; limit *= 2) {
    const std::uint64_t before = seen;
    for (; bucket < LatencyHistogram::kBuckets; ++bucket) {
      if (metrics.to_us(LatencyHistogram::last_of(bucket)) > limit) break;
      seen += totals.latency.count_in(bucket);
    }
    if (seen != before) distribution.emplace_back(static_cast<std::int64_t>(limit), seen);
  }
  return distribution;
}

std::int64_t mean_ttl_ms(const store::VisibleKeys& keys, UnixMs now) {
  constexpr std::int64_t kSamples = 200;
  std::int64_t count = 0, sum = 0;
  std::uint32_t next = 0;
  for (const store::Table* table = keys.next_expiring(next); table != nullptr && count < kSamples;
       table = keys.next_expiring(next))
    table->sample_expiring(kSamples, [&](const store::Entry& entry) {
      ++count;
      sum += std::max<std::int64_t>(0, entry.expiry() - now) / kSamples;
    });
  return count == 0 ? 0 : sum * kSamples / count;
}

namespace {

std::string traffic_lines(Node& node, const NodeTotals& totals) {
  const Metrics& metrics = node.metrics();
  std::uint64_t replicas_output = 0;
  for (const auto& [id, feed] : node.replication().replicas().all())
    replicas_output += feed->bytes_out();
  const std::uint64_t upstream_input = node.replication().upstream().figures().bytes_in;
  return fmt::format(
      "total_connections_received:{}\r\ntotal_commands_processed:{}\r\n"
      "instantaneous_ops_per_sec:{}\r\ntotal_net_input_bytes:{}\r\ntotal_net_output_bytes:{}\r\n"
      "total_net_repl_input_bytes:{}\r\ntotal_net_repl_output_bytes:{}\r\n"
      "instantaneous_input_kbps:{:.2f}\r\ninstantaneous_output_kbps:{:.2f}\r\n"
      "instantaneous_input_repl_kbps:0.00\r\ninstantaneous_output_repl_kbps:0.00\r\n"
      "rejected_connections:{}\r\n",
      std::uint64_t{node.metrics().connections_received}, totals.commands,
      metrics.per_second(Rate::commands), totals.input_bytes + upstream_input,
      totals.output_bytes + replicas_output, upstream_input, replicas_output,
      static_cast<double>(metrics.per_second(Rate::input)) / 1024,
      static_cast<double>(metrics.per_second(Rate::output)) / 1024,
      std::uint64_t{node.metrics().connections_rejected});
}

std::string keys_lines(Node& node, const NodeTotals& totals) {
  const SyncCounters& syncs = node.replication().downstream().counters();
  const Eviction::Exceeded exceeded =
      node.eviction().exceeded(node.env().main_loop().precise_now());
  return fmt::format(
      "sync_full:{}\r\nsync_partial_ok:{}\r\nsync_partial_err:{}\r\nexpired_keys:{}\r\n"
      "expired_subkeys:{}\r\nexpired_stale_perc:{:.2f}\r\nexpired_time_cap_reached_count:{}\r\n"
      "expire_cycle_cpu_milliseconds:0\r\nevicted_keys:{}\r\nevicted_clients:{}\r\nevicted_scripts:"
      "{}\r\n"
      "total_eviction_exceeded_time:{}\r\ncurrent_eviction_exceeded_time:{}\r\n"
      "keyspace_hits:{}\r\nkeyspace_misses:{}\r\npubsub_channels:{}\r\npubsub_patterns:{}\r\n"
      "pubsubshard_channels:{}\r\nlatest_fork_usec:0\r\ntotal_forks:0\r\n"
      "migrate_cached_sockets:0\r\nslave_expires_tracked_keys:0\r\n{}"
      "tracking_total_keys:{}\r\ntracking_total_items:{}\r\ntracking_total_prefixes:{}\r\n",
      syncs.full, syncs.partial_ok, syncs.partial_error, totals.keys.expired,
      totals.keys.expired_fields, node.active_expiry().stale_percent(),
      node.active_expiry().cycles_cut_short(), totals.keys.evicted,
      std::uint64_t{node.metrics().clients_evicted}, node.shared().script_cache.size().dropped,
      exceeded.total / 1ms, exceeded.present / 1ms, totals.keys.hits, totals.keys.misses,
      node.shared().pubsub.active_count(dispatch::Topic::channel),
      node.shared().pubsub.active_count(dispatch::Topic::pattern),
      node.shared().pubsub.active_count(dispatch::Topic::shard_channel),
      node.defragmentation().info_lines(), node.shared().tracking.keys(),
      node.shared().tracking.readers(),
      node.shared().pubsub.active_count(dispatch::Topic::key_prefix));
}

std::string loop_lines(Node& node, const NodeTotals& totals) {
  const Metrics& metrics = node.metrics();
  const std::uint64_t turns_per_second = metrics.per_second(Rate::turns);
  return fmt::format(
      "unexpected_error_replies:{}\r\ntotal_error_replies:{}\r\ndump_payload_sanitizations:0\r\n"
      "total_reads_processed:{}\r\ntotal_writes_processed:{}\r\n"
      "io_threaded_reads_processed:0\r\nio_threaded_writes_processed:0\r\n"
      "client_query_buffer_limit_disconnections:{}\r\n"
      "client_output_buffer_limit_disconnections:{}\r\nreply_buffer_shrinks:0\r\n"
      "reply_buffer_expands:0\r\neventloop_cycles:{}\r\neventloop_duration_sum:{}\r\n"
      "eventloop_duration_cmd_sum:{:.0f}\r\ninstantaneous_eventloop_cycles_per_sec:{}\r\n"
      "instantaneous_eventloop_duration_usec:{}\r\n",
      node.replication().upstream().figures().failed_commands, totals.error_replies, totals.reads,
      totals.writes, totals.input_limit_disconnections, totals.output_limit_disconnections,
      totals.turns, metrics.main_loop_busy_us(),
      node.env().has_real_time() ? metrics.to_us(totals.command_ticks) : 0, turns_per_second,
      totals.turns == 0 ? 0 : metrics.main_loop_busy_us() / totals.turns);
}

// Replaces characters that would break a line of INFO by underscores.
std::string safe_name(std::string name) {
  for (char& c : name)
    if (c == '#' || c == ':' || c == '\n' || c == '\r') c = '_';
  return name;
}

// All servers of a group need the same users. If this one would refuse its own login, it cannot
// follow a new primary, although its present link may be older than the mistake.
std::string user_lines(Node& node) {
  const users::Users& all = node.shared().users;
  const config::Replication& settings = node.settings().replication;
  const auto user =
      settings.primary_user.empty() ? all.default_user() : all.find(settings.primary_user);
  const bool is_accepted = user != nullptr && user->rights().is_on() &&
                           (user->rights().takes_any_password() ||
                            user->rights().is_password(settings.primary_password));
  return fmt::format("acl_changes:{}\r\nacl_accepts_masterauth:{:d}\r\n", all.changes(),
                     is_accepted);
}

}  // namespace

std::string denial_lines(Node& node) {
  return denials_of(node).with_log([](const users::DenialLog& log) {
    using users::DenialReason;
    return fmt::format(
        "acl_access_denied_auth:{}\r\nacl_access_denied_cmd:{}\r\nacl_access_denied_key:{}\r\n"
        "acl_access_denied_channel:{}\r\nacl_access_denied_db:{}\r\n",
        log.count(DenialReason::authentication), log.count(DenialReason::command),
        log.count(DenialReason::key), log.count(DenialReason::channel),
        log.count(DenialReason::database));
  });
}

std::string stats_info(Node& node) {
  const NodeTotals totals = totals_of(node);
  return traffic_lines(node, totals) + keys_lines(node, totals) + loop_lines(node, totals) +
         fmt::format("expired_keys_active:{}\r\nexpired_subkeys_active:{}\r\nexpired_fields:{}\r\n",
                     totals.keys.expired_unasked, totals.keys.expired_fields_unasked,
                     totals.keys.expired_fields) +
         fmt::format("tool_commands_processed:{}\r\n", totals.tool_commands) + denial_lines(node) +
         user_lines(node);
}

std::string command_stats_info(Node& node) {
  std::string text;
  for (std::uint32_t id = 0; id < node.registry().id_count(); ++id) {
    const CommandTotals totals = command_totals(node, id);
    if (totals.calls == 0 && totals.rejected == 0 && totals.failed == 0) continue;
    const double us = node.metrics().to_us(totals.ticks);
    text += fmt::format(
        "cmdstat_{}:calls={},usec={:.0f},usec_per_call={:.2f},rejected_calls={},"
        "failed_calls={}\r\n",
        node.registry().by_id(id).name, totals.calls, us,
        totals.calls == 0 ? 0 : us / static_cast<double>(totals.calls), totals.rejected,
        totals.failed);
  }
  return text;
}

std::string error_stats_info(Node& node) {
  std::map<std::string, std::uint64_t> totals;
  for (const auto& worker : node.workers())
    for (const auto& [code, count] : worker->dispatcher().stats().errors) totals[code] += count;
  std::string text;
  for (const auto& [code, count] : totals)
    text += fmt::format("errorstat_{}:count={}\r\n", safe_name(code), count);
  return text;
}

std::string latency_stats_info(Node& node) {
  const config::Logging& settings = node.settings().logging;
  std::string text;
  if (!settings.latency_tracking) return text;
  for (std::uint32_t id = 0; id < node.registry().id_count(); ++id) {
    const CommandTotals totals = command_totals(node, id);
    if (totals.latency_count == 0) continue;
    text += fmt::format("latency_percentiles_usec_{}:", node.registry().by_id(id).name);
    std::string_view comma;
    for (const double percent : settings.latency_percentiles) {
      text += fmt::format("{}p{:g}={:.3f}", comma, percent,
                          node.metrics().to_us(percentile_of(totals, percent)));
      comma = ",";
    }
    text += "\r\n";
  }
  return text;
}

std::string keyspace_info(Node& node) {
  std::string text;
  for (unsigned number = 0; number < node.keyspace().database_count(); ++number) {
    const store::VisibleKeys database(node.keyspace(), number);
    if (database.size() == 0) continue;
    text += fmt::format("db{}:keys={},expires={},avg_ttl={},subexpiry={}\r\n", number,
                        database.size(), database.expiring_count(),
                        mean_ttl_ms(database, node.env().unix_ms()), database.hashes_with_expiry());
  }
  return text;
}

}  // namespace banyan::node
