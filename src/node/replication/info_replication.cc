// INFO replication.
#include <fmt/core.h>

#include "node/clients/worker.h"
#include "node/info.h"
#include "node/replication/quorum_group.h"
#include "node/replication/replication.h"
#include "node/storage/persistence.h"

namespace banyan::node {

namespace {

using replication::ReplicaFeed;
using replication::ReplicaLink;

// The state of the link during a full resync.
std::string sync_lines(const ReplicaLink& link, Instant now) {
  const std::int64_t total = std::max<std::int64_t>(link.snapshot_length(), 0);
  const std::int64_t read = link.snapshot_received();
  const double percent =
      total > 0 ? 100.0 * static_cast<double>(read) / static_cast<double>(total) : 0;
  return fmt::format(
      "master_sync_total_bytes:{}\r\n"
      "master_sync_read_bytes:{}\r\n"
      "master_sync_left_bytes:{}\r\n"
      "master_sync_perc:{:.2f}\r\n"
      "master_sync_last_io_seconds_ago:{}\r\n",
      total, read, total > 0 ? total - read : 0, percent, seconds(now - link.last_io()));
}

std::string link_lines(Node& node, Instant now) {
  const Replication& replication = node.replication();
  const ReplicaLink& link = replication.upstream().link();
  const config::Replication& settings = node.settings().replication;
  const replication::Address primary =
      link.primary().value_or(replication::Address{settings.primary_host, settings.primary_port});
  const bool up = link.state() == ReplicaLink::State::streaming;
  const bool syncing = link.state() == ReplicaLink::State::awaiting_snapshot ||
                       link.state() == ReplicaLink::State::receiving_snapshot ||
                       link.state() == ReplicaLink::State::loading_snapshot;
  const std::int64_t offset = link.position() ? link.position()->offset : 0;
  const log::Figures figures = node.log().figures();
  std::string out = fmt::format(
      "master_host:{}\r\n"
      "master_port:{}\r\n"
      "master_link_status:{}\r\n"
      "master_last_io_seconds_ago:{}\r\n"
      "master_sync_in_progress:{}\r\n"
      "slave_read_repl_offset:{}\r\n"
      "slave_repl_offset:{}\r\n"
      // Redis's second replication buffer, which does not exist here.
      "replicas_repl_buffer_size:0\r\n"
      "replicas_repl_buffer_peak:0\r\n",
      primary.host, primary.port, up ? "up" : "down", up ? seconds(now - link.last_io()) : -1,
      syncing ? 1 : 0, offset + (up ? figures.unfinished_bytes : 0), offset);
  out += fmt::format("replica_parallel_writes:{}\r\n",
                     replication.upstream().figures().parallel_writes);
  if (syncing) out += sync_lines(link, now);
  if (const auto& refusal = link.safekeeping().refusal())
    out += fmt::format("master_copy_refused:{}\r\n",
                       refusal->is_of_other_group ? "other_group" : "lacks_writes");
  if (!link.fault().empty()) out += fmt::format("replica_failed_write:{}\r\n", link.fault());
  if (!link.load_error().empty()) out += fmt::format("master_sync_error:{}\r\n", link.load_error());
  if (const std::string& account = link.trouble().account(); !account.empty())
    out += fmt::format("master_link_error:{}\r\n", account);
  if (link.safekeeping().has_only_loaded()) out += "replica_only_loaded:1\r\n";
  if (!up)
    out += fmt::format("master_link_down_since_seconds:{}\r\n",
                       link.down_since() ? seconds(now - *link.down_since()) : -1);
  const LinkHistory history = replication.upstream().figures().history;
  if (up) out += fmt::format("master_link_up_since_seconds:{}\r\n", seconds(history.up_for(now)));
  out += fmt::format(
      "master_current_sync_attempts:{}\r\nmaster_total_sync_attempts:{}\r\n"
      "total_disconnect_time_sec:{}\r\n",
      history.present_attempts(), history.all_attempts(), seconds(history.down_in_all(now)));
  return out + fmt::format(
                   "slave_priority:{}\r\n"
                   "slave_read_only:{}\r\n"
                   "replica_announced:{}\r\n",
                   link.fault().empty() ? settings.priority : 0, settings.read_only ? 1 : 0,
                   settings.announced ? 1 : 0);
}

std::string feed_lines(Node& node, Instant now) {
  std::string out;
  int number = 0;
  for (const auto& [id, feed] : node.replication().replicas().all()) {
    const ReplicaFeed& core = feed->core();
    const std::string_view state = replication::info_name(core.state());
    if (state.empty()) continue;
    const std::int64_t lag_ms = node.replication().replicas().lag_ms(core);
    // A replica acknowledges once a second, so that much of the lag says nothing about its delay.
    const Duration awaited = std::min<Duration>(core.lag(now), 1s);
    out += fmt::format(
        "slave{}:ip={},port={},state={},offset={},lag={},type=replica,lag_ms={},"
        "delay_ms={}\r\n",
        number++, core.ip(), core.profile().listening_port, state, core.acked(),
        core.state() == ReplicaFeed::State::online ? seconds(core.lag(now)) : 0, lag_ms,
        std::max<std::int64_t>(lag_ms - awaited / 1ms, 0));
  }
  number = 0;
  for (const auto& [name, replica] : node.replication().replicas().refused())
    out += fmt::format("refused_replica{}:{}\r\n", number++, replica.address);
  return out;
}

// Only with leases; otherwise INFO has just the fields of Redis.
std::string lease_lines(Node& node, Instant now) {
  const replication::Leadership& leadership = node.replication().lease().leadership();
  if (!leadership.is_on()) return "";
  return fmt::format("primary_lease_state:{}\r\nprimary_lease_left_ms:{}\r\n",
                     to_string(leadership.state()),
                     std::max<std::int64_t>((leadership.until() - now) / 1ms, 0));
}

// What Sentinels must know about a primary. The lines after the second are absent unless they
// apply.
std::string standing_lines(Replication& replication, Instant now) {
  std::string out = fmt::format("primary_started_empty:{:d}\r\nprimary_tenure:{}\r\n",
                                replication.upstream().link().safekeeping().began_empty(),
                                to_string(replication.guardian().tenure()));
  if (const std::string& awaited = replication.guardian().awaited(); !awaited.empty())
    out += fmt::format("primary_waits_for_loading:{}\r\n", awaited);
  if (replication.lease().is_behind()) out += "primary_is_behind:1\r\n";
  for (const auto& [address, history] : replication.guardian().successors())
    out += fmt::format("better_replica:ip={},port={}\r\n", address.host, address.port);
  if (replication.failover().is_wanted()) out += "primary_is_leaving:1\r\n";
  if (const auto& report = replication.backup_report())
    out += report->first.info_lines(std::max<std::int64_t>((now - report->second) / 1s, 0));
  return out;
}

}  // namespace

// With a declared restore, the role is decided after the load.
bool loads_as_replica(Node& node) {
  return node.policy().loading && !node.settings().replication.primary_host.empty() &&
         !node.persistence().directory().is_restoring();
}

std::string replication_info(Node& node) {
  Replication& replication = node.replication();
  const Instant now = node.main_worker().loop().now();
  log::Figures figures = node.log().figures();
  figures.window.first =
      std::min(figures.window.first, replication.replicas().log_on_disk().first());
  const log::History& history = node.log_history().now();
  const bool is_replica = replication.is_replica() || loads_as_replica(node);
  std::string out = fmt::format("role:{}\r\n", is_replica ? "slave" : "master");
  if (is_replica) out += link_lines(node, now);
  // A restarted primary does not wait for a loading member that can never lead.
  if (!is_replica && node.policy().loading && node.settings().replication.priority == 0)
    out += "slave_priority:0\r\n";
  out += fmt::format("connected_slaves:{}\r\n", replication.replicas().all().size());
  const config::Replication& settings = node.settings().replication;
  if (settings.min_replicas_to_write > 0 && settings.min_replicas_max_lag.count() > 0)
    out += fmt::format("min_slaves_good_slaves:{}\r\n", replication.replicas().count_good());
  out += feed_lines(node, now) + lease_lines(node, now) + replication.quorum().info();
  out += replication.bounded_lag().info();
  if (!is_replica) out += standing_lines(replication, now);
  if (node.replication().guardian().is_restored() || node.persistence().directory().is_restoring())
    out += "primary_restored:1\r\n";
  out += "repl_history:" + node.log_history().describe().text() + "\r\n";
  const bool active = figures.window.active;
  const std::vector<std::string>& dropped = replication.dropped_writes().files();
  return out +
         fmt::format(
             "replicas_waiting_psync:0\r\n"  // another field of Redis that is always 0 here
             "master_failover_state:{}\r\n"
             "master_replid:{}\r\n"
             "master_replid2:{}\r\n"
             "master_repl_offset:{}\r\n"
             "second_repl_offset:{}\r\n"
             "repl_backlog_active:{}\r\n"
             "repl_backlog_size:{}\r\n"
             "repl_backlog_first_byte_offset:{}\r\n"
             "repl_backlog_histlen:{}\r\n"
             "repl_backlog_disk_bytes:{}\r\n"
             "dropped_writes:{}\r\n"
             "dropped_writes_file:{}\r\n",
             info_name(replication.failover().core().state()), history.id.text(),
             history.previous_id.text(), figures.window.next.bytes(),
             history.previous_valid_up_to.number(), active ? 1 : 0, figures.backlog_size_bytes,
             active ? log::byte_after(figures.window.first).number() : 0,
             active ? figures.window.size_bytes() : 0, replication.replicas().log_on_disk().bytes(),
             replication.dropped_writes().count(), dropped.empty() ? "" : dropped.back());
}

}  // namespace banyan::node
