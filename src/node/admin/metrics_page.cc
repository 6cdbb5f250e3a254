#include "node/admin/metrics_page.h"
#include "node/active/active_site.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "base/version.h"
#include "node/admin/certificates.h"
#include "node/admin/info_sections.h"
#include "node/admin/metrics_fields.h"
#include "node/admin/slowlog.h"
#include "node/clients/metrics.h"
#include "node/clients/worker.h"
#include "node/cluster/cluster_handlers.h"
#include "node/replication/replication.h"

namespace banyan::node {

namespace {

using Type = MetricType;

// The lines of INFO, by name.
class InfoLines {
 public:
  explicit InfoLines(std::string text) : text_(std::move(text)) {
    for (Bytes rest = text_; !rest.empty();) {
      const Bytes line = rest.substr(0, rest.find("\r\n"));
      rest.remove_prefix(std::min(line.size() + 2, rest.size()));
      if (const std::size_t colon = line.find(':'); colon != Bytes::npos)
        values_.emplace(line.substr(0, colon), line.substr(colon + 1));
    }
  }
  Bytes operator[](Bytes name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? Bytes() : found->second;
  }
  const std::map<Bytes, Bytes>& all() const { return values_; }

 private:
  const std::string text_;
  std::map<Bytes, Bytes> values_;
};

std::optional<double> number_in(Bytes value) {
  if (value == "ok") return 1;
  if (value == "err" || value == "fail") return 0;
  return parse_double(value);
}

void add_field(Exposition& page, const MetricField& field, Bytes value) {
  if (const auto number = number_in(value))
    page.one(fmt::format("redis_{}", field.metric()), field.type,
             fmt::format("The field {} of INFO.", field.field), *number);
}

void add_fields(Exposition& page, const InfoLines& info) {
  for (const MetricField& field : metric_fields()) add_field(page, field, info[field.field]);
  for (const auto& [name, value] : info.all()) {
    if (!name.starts_with("cluster_")) continue;
    const bool is_sum =
        name == "cluster_stats_messages_sent" || name == "cluster_stats_messages_received";
    const std::string renamed =
        is_sum ? fmt::format("cluster_messages_{}_total", name.substr(name.rfind('_') + 1)) : "";
    add_field(page, {.field = name, .renamed = renamed}, value);
  }
}

void add_identity(Exposition& page, Node& node, const InfoLines& info) {
  page.one("redis_up", Type::gauge, "Always 1 while the server responds.", 1);
  const auto uptime = parse_double(info["uptime_in_seconds"]).value_or(0);
  page.one("redis_start_time_seconds", Type::gauge,
           "The time at which the server started, in Unix seconds.",
           std::floor(static_cast<double>(node.env().unix_ms()) / 1000) - uptime);
  page.begin("redis_instance_info", Type::gauge, "Information about the server, in labels.");
  page.add({{"role", info["role"]},
            {"redis_version", info["redis_version"]},
            {"redis_build_id", info["redis_build_id"]},
            {"redis_mode", info["redis_mode"]},
            {"os", info["os"]},
            {"maxmemory_policy", info["maxmemory_policy"]},
            {"tcp_port", info["tcp_port"]},
            {"run_id", info["run_id"]},
            {"process_id", info["process_id"]},
            {"master_replid", info["master_replid"]}},
           1);
  page.begin("banyan_info", Type::gauge, "The version of Banyan.");
  page.add({{"version", kBanyanVersion}}, 1);
}

void add_certificates(Exposition& page, const CertificateTimes& left) {
  if (!left.empty()) page.begin(kCertificateMetric, Type::gauge, kCertificateMetricHelp);
  for (const auto& [role, seconds] : left)
    page.add({{"certificate", role}}, static_cast<double>(seconds));
}

void add_readiness(Exposition& page, const InfoLines& info) {
  if (info["serves_reads"].empty()) return;  // a Sentinel
  page.begin("banyan_serves", Type::gauge,
             "1 if the server serves this kind of request, otherwise 0.");
  page.add({{"requests", "reads"}}, info["serves_reads"] == "1" ? 1 : 0);
  page.add({{"requests", "writes"}}, info["serves_writes"] == "1" ? 1 : 0);
  if (info["serves_reads"] == "1" && info["serves_writes"] == "1") return;
  page.begin("banyan_refusal_info", Type::gauge,
             "The error code with which the server refuses this kind of request.");
  for (const Bytes requests : {"reads", "writes"})
    if (const Bytes why = info[fmt::format("{}_refusal", requests)]; !why.empty())
      page.add({{"requests", requests}, {"err", why.substr(0, why.find(' '))}}, 1);
}

void add_quorum(Exposition& page, const InfoLines& info) {
  if (info["quorum_self"].empty()) return;  // not a voter
  const auto add = [&](std::string_view name, std::string_view help, double value) {
    page.begin(name, Type::gauge, help);
    page.add({{"quorum_group", info["quorum_group"]}}, value);
  };
  const Bytes voters = info["quorum_members"];
  add("banyan_quorum_majority",
      "1 if this node is the leader and a majority of the voters confirms its writes.",
      info["quorum_majority"] == "1" ? 1 : 0);
  add("banyan_quorum_voters", "The number of voters in the group, whether or not they are running.",
      voters.empty() ? 0 : static_cast<double>(std::ranges::count(voters, ' ') + 1));
  add("banyan_quorum_complete",
      "0 if this voter may have lost confirmed writes in a restart, otherwise 1.",
      info["quorum_complete"] == "1" ? 1 : 0);
}

void add_upstream(Exposition& page, const InfoLines& info) {
  if (info["role"] != "slave") return;
  const Bytes host = info["master_host"], port = info["master_port"];
  page.begin("redis_slave_info", Type::gauge, "The address of this replica's primary, in labels.");
  page.add({{"master_host", host}, {"master_port", port}, {"read_only", info["slave_read_only"]}},
           1);
  const auto add = [&](std::string_view name, std::string_view help, double value) {
    page.begin(name, Type::gauge, help);
    page.add({{"master_host", host}, {"master_port", port}}, value);
  };
  const auto number = [&](Bytes name) { return parse_double(info[name]).value_or(0); };
  add("redis_master_link_up",
      "1 if the replica is connected to its primary and synchronised, otherwise 0.",
      info["master_link_status"] == "up" ? 1 : 0);
  add("redis_master_last_io_seconds_ago",
      "Seconds since the replica last received data from its primary.",
      number("master_last_io_seconds_ago"));
  add("redis_master_sync_in_progress",
      "1 while a full synchronisation is in progress, otherwise 0.",
      number("master_sync_in_progress"));
  add("redis_slave_repl_offset", "The replica's position in the replication stream.",
      number("slave_repl_offset"));
}

void add_config(Exposition& page, const config::Settings& settings) {
  const auto add = [&](const std::string& setting, std::string_view name) {
    const std::string value = config::to_text(*config::find_setting(setting), settings);
    page.one(name, Type::gauge, fmt::format("The setting {}.", setting),
             parse_double(value).value_or(0));
  };
  add("io-threads", "redis_config_io_threads");
  add("maxclients", "redis_config_maxclients");
  add("maxmemory", "redis_config_maxmemory");
  add("repl-backlog-size", "redis_config_repl_backlog_size");
  const std::pair<Bytes, config::OutputLimit> classes[] = {
      {"normal", settings.limits.normal_output},
      {"slave", settings.limits.replica_output},
      {"pubsub", settings.limits.pubsub_output}};
  page.begin("redis_config_client_output_buffer_limit_bytes", Type::gauge,
             "The output buffer limit of a client class in bytes; 0 means no limit.");
  for (const auto& [name, limit] : classes) {
    page.add({{"class", name}, {"limit", "hard"}}, static_cast<double>(limit.hard_bytes));
    page.add({{"class", name}, {"limit", "soft"}}, static_cast<double>(limit.soft_bytes));
  }
  page.begin("redis_config_client_output_buffer_limit_overcome_seconds", Type::gauge,
             "How many seconds a client may stay above its soft limit.");
  for (const auto& [name, limit] : classes)
    page.add({{"class", name}, {"limit", "soft"}},
             static_cast<double>(limit.soft_duration.count()));
}

struct NamedTotals {
  std::string_view name;
  CommandTotals totals;
};

// Those that were ever used.
std::vector<NamedTotals> used_commands(Node& node) {
  std::vector<NamedTotals> used;
  for (std::uint32_t id = 0; id < node.registry().id_count(); ++id) {
    CommandTotals totals = command_totals(node, id);
    if (totals.calls + totals.rejected + totals.failed > 0)
      used.push_back({node.registry().by_id(id).name, std::move(totals)});
  }
  return used;
}

void add_commands(Exposition& page, Node& node, const std::vector<NamedTotals>& commands) {
  const Metrics& metrics = node.metrics();
  const auto add = [&](std::string_view name, std::string_view help, const auto& figure) {
    page.begin(name, Type::counter, help);
    for (const auto& [command, totals] : commands) page.add({{"cmd", command}}, figure(totals));
  };
  const auto count = [](std::uint64_t number) { return static_cast<double>(number); };
  add("redis_commands_total", "The number of calls of a command.",
      [&](auto& t) { return count(t.calls); });
  add("redis_commands_duration_seconds_total", "The total time spent in calls of a command.",
      [&](auto& t) { return metrics.to_us(t.ticks) / 1e6; });
  add("redis_commands_rejected_calls_total", "Calls that were refused before they ran.",
      [&](auto& t) { return count(t.rejected); });
  add("redis_commands_failed_calls_total", "Calls that ended with an error.",
      [&](auto& t) { return count(t.failed); });
  page.begin("redis_latency_percentiles_usec", Type::summary,
             "Percentiles of the duration of a command, in microseconds.");
  for (const auto& [command, totals] : commands) {
    if (totals.latency_count == 0) continue;
    for (const double percent : node.settings().logging.latency_percentiles)
      page.add({{"cmd", command}, {"quantile", fmt::format("{:g}", percent)}},
               metrics.to_us(percentile_of(totals, percent)));
    page.add("_sum", {{"cmd", command}}, metrics.to_us(totals.ticks));
    page.add("_count", {{"cmd", command}}, count(totals.calls));
  }
  page.begin("redis_commands_latencies_usec", Type::histogram,
             "A histogram of the duration of a command, in microseconds.");
  for (const auto& [command, totals] : commands) {
    if (totals.latency_count == 0) continue;
    for (const auto& [us, calls] : distribution_of(totals, metrics))
      page.add("_bucket", {{"cmd", command}, {"le", std::to_string(us)}}, count(calls));
    page.add("_bucket", {{"cmd", command}, {"le", "+Inf"}}, count(totals.latency_count));
    page.add("_sum", {{"cmd", command}}, metrics.to_us(totals.ticks));
    page.add("_count", {{"cmd", command}}, count(totals.latency_count));
  }
}

void add_errors(Exposition& page, Node& node) {
  std::map<std::string, std::uint64_t> totals;
  for (const auto& worker : node.workers())
    for (const auto& [code, count] : worker->dispatcher().stats().errors) totals[code] += count;
  page.begin("redis_errors_total", Type::counter, "The number of error replies, by error code.");
  for (const auto& [code, count] : totals) page.add({{"err", code}}, static_cast<double>(count));
}

void add_databases(Exposition& page, Node& node) {
  const auto add = [&](std::string_view name, std::string_view help, const auto& figure) {
    page.begin(name, Type::gauge, help);
    for (unsigned number = 0; number < node.keyspace().database_count(); ++number)
      page.add({{"db", fmt::format("db{}", number)}},
               static_cast<double>(figure(store::VisibleKeys(node.keyspace(), number))));
  };
  add("redis_db_keys", "The number of keys in a database.",
      [](const auto& db) { return db.size(); });
  add("redis_db_keys_expiring", "The number of keys with an expiry.",
      [](const auto& db) { return db.expiring_count(); });
  add("redis_db_avg_ttl_seconds", "The mean remaining time to live of the keys with an expiry.",
      [&](const auto& db) {
        return static_cast<double>(mean_ttl_ms(db, node.env().unix_ms())) / 1000;
      });
}

void add_replicas(Exposition& page, Node& node) {
  const Instant now = node.main_worker().loop().now();
  const auto add = [&](std::string_view name, std::string_view help, const auto& figure) {
    page.begin(name, Type::gauge, help);
    // Relays and backups announce no port, so two on one machine would have the same labels.
    std::set<std::string> seen;
    for (const auto& [id, feed] : node.replication().replicas().all()) {
      const replication::ReplicaFeed& replica = feed->core();
      const Bytes state = replication::info_name(replica.state());
      const std::string port = std::to_string(replica.profile().listening_port);
      if (state.empty() || !seen.insert(fmt::format("{} {} {}", replica.ip(), port, state)).second)
        continue;
      page.add({{"slave_ip", replica.ip()}, {"slave_port", port}, {"slave_state", state}},
               figure(replica));
    }
  };
  add("redis_connected_slave_offset_bytes",
      "The replication offset that a replica has acknowledged.",
      [](auto& replica) { return static_cast<double>(replica.acked()); });
  add("redis_connected_slave_lag_seconds", "Seconds since the last acknowledgement from a replica.",
      [&](auto& replica) {
        const bool is_online = replica.state() == replication::ReplicaFeed::State::online;
        return is_online ? static_cast<double>(seconds(replica.lag(now))) : 0;
      });
  add("banyan_replica_lag_milliseconds",
      "The age of the oldest write that a replica has not acknowledged.", [&](auto& replica) {
        return static_cast<double>(node.replication().replicas().lag_ms(replica));
      });
}

void add_sites(Exposition& page, Node& node) {
  ActiveSite& site = node.active_site();
  if (!site.is_on()) return;
  const auto add = [&](std::string_view name, std::string_view help, const auto& figure) {
    page.begin(name, Type::gauge, help);
    for (SitePeer& peer : site.peers())
      page.add({{"site", peer.name()}}, static_cast<double>(figure(peer)));
  };
  add("banyan_site_online",
      "1 if the link that receives the writes of the other site is online, otherwise 0.",
      [](SitePeer& peer) { return peer.state() == SiteLink::State::online; });
  add("banyan_site_lag_milliseconds", "The age of the oldest write that the other site lacks.",
      [](SitePeer& peer) { return peer.lag_ms(); });
  page.one("banyan_site_fresh_bytes", Type::gauge,
           "Memory used for writes that another site may still lack.",
           static_cast<double>(site.data().memory_bytes() + site.data().page_bytes()));
  page.one("banyan_site_disk_bytes", Type::gauge,
           "Disk space used for writes that another site may still lack.",
           static_cast<double>(site.data().disk().shelf()->disk_bytes()));
  page.begin("banyan_site_conflicts_total", Type::counter,
             "Writes that lost a conflict with a write of another site.");
  for (std::size_t i = 0; i < active::Conflict::kKinds; ++i) {
    const auto kind = static_cast<active::Conflict::Kind>(i);
    page.add({{"kind", name_of(kind)}}, static_cast<double>(site.data().count(kind)));
  }
}

void add_slow_commands(Exposition& page, Node& node) {
  const SlowLog& slow = node.slow_log();
  const auto newest = slow.newest(1);
  page.one("redis_slowlog_length", Type::gauge, "The number of entries in the slow log.",
           static_cast<double>(slow.size()));
  page.one("redis_slowlog_last_id", Type::gauge, "The id of the newest entry in the slow log.",
           newest.empty() ? 0 : static_cast<double>(newest.front()->id));
  page.one("redis_last_slow_execution_duration_seconds", Type::gauge,
           "The duration of the newest command in the slow log.",
           newest.empty() ? 0 : node.metrics().to_us(newest.front()->took) / 1e6);
  const LatencyMonitor::Events events = node.slow_log().latency().events();
  page.begin("redis_latency_spike_last", Type::gauge,
             "The time of an event's last latency spike, in Unix seconds.");
  for (const auto& [name, event] : events)
    page.add({{"event_name", name}}, static_cast<double>(event.samples.back().second));
  page.begin("redis_latency_spike_duration_seconds", Type::gauge,
             "The duration of an event's last latency spike.");
  for (const auto& [name, event] : events)
    page.add({{"event_name", name}}, static_cast<double>(event.samples.back().ms) / 1000);
}

void add_workers(Exposition& page, Node& node) {
  const auto add = [&](std::string_view name, Type type, std::string_view help,
                       const auto& figure) {
    page.begin(name, type, help);
    for (const auto& worker : node.workers())
      page.add({{"worker", std::to_string(worker->number())}}, figure(*worker));
  };
  add("banyan_worker_clients", Type::gauge, "The number of connections of a worker thread.",
      [](auto& worker) { return static_cast<double>(worker.connections().size()); });
  add("banyan_worker_commands_total", Type::counter, "Commands that a worker thread has run.",
      [](auto& worker) {
        return static_cast<double>(std::uint64_t{worker.dispatcher().stats().commands});
      });
  add("banyan_worker_command_seconds_total", Type::counter,
      "The time that a worker thread has spent in commands.", [&](auto& worker) {
        Ticks ticks = 0;
        for (const dispatch::CommandStats& command : worker.dispatcher().stats().by_command)
          ticks += command.ticks;
        return node.metrics().to_us(ticks) / 1e6;
      });
}

void add_moving_slots(Exposition& page, Node& node) {
  const dispatch::SlotMap& map = node.shared().routes.map();
  std::size_t in = map.arriving.count(), out = map.leaving.count();
  for (const auto& [slot, open] : map.open_slots) ++(open.is_importing ? in : out);
  page.begin("banyan_cluster_slots_moving", Type::gauge,
             "The number of slots that are migrating to or from this node.");
  page.add({{"direction", "in"}}, static_cast<double>(in));
  page.add({{"direction", "out"}}, static_cast<double>(out));
}

void add_lag_bound(Exposition& page, Node& node) {
  using Seconds = std::chrono::duration<double>;
  const replication::LagBound& bound = node.replication().bounded_lag().core();
  page.one("banyan_max_lag_delayed_seconds_total", Type::counter,
           "The time for which writers had to wait because of primary-max-lag.",
           Seconds(bound.time_delayed()).count());
  page.one("banyan_max_lag_refused_seconds_total", Type::counter,
           "The time for which writes were refused because of primary-max-lag.",
           Seconds(bound.time_refused()).count());
}

void add_data(Exposition& page, Node& node) {
  add_databases(page, node);
  add_replicas(page, node);
  add_lag_bound(page, node);
  add_sites(page, node);
  page.one("banyan_dropped_writes_total", Type::counter,
           "Writes that this node saved to a file because its new primary did not have them.",
           static_cast<double>(node.replication().dropped_writes().count()));
  page.one("banyan_dropped_writes_files", Type::gauge,
           "Files in the data directory with writes that a new primary did not have.",
           static_cast<double>(node.replication().dropped_writes().files().size()));
  if (node.cluster_driver() != nullptr) add_moving_slots(page, node);
}

}  // namespace

std::string metrics_page(Node& node) {
  const Worker::Inside inside(node.main_worker());
  Exposition page;
  std::string text;
  std::vector<NamedTotals> commands;
  node.main_worker().alone([&] {
    text = all_info(node);
    if (ClusterDriver* const driver = node.cluster_driver()) text += cluster_lines(*driver);
    commands = used_commands(node);
    node.sentinel() != nullptr ? add_groups(page, node) : add_data(page, node);
    add_errors(page, node);
    add_slow_commands(page, node);
    add_workers(page, node);
  });
  const InfoLines info(std::move(text));
  add_identity(page, node, info);
  add_fields(page, info);
  add_readiness(page, info);
  add_certificates(page, node.certificates().left_at(node.env().unix_ms()));
  add_quorum(page, info);
  add_upstream(page, info);
  add_config(page, node.settings());
  add_commands(page, node, commands);
  return page.text();
}

}  // namespace banyan::node
