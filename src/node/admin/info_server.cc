// INFO: the sections server, clients, cpu, cluster, workers, debug.
#include "base/version.h"
#include "node/admin/info_sections.h"
#include "node/admin/readiness.h"
#include "node/admin/shutdown.h"
#include "node/clients/pause.h"
#include "node/clients/worker.h"
#include "node/cluster/cluster_driver.h"
#include "node/sentinel/sentinel_driver.h"

namespace banyan::node {

namespace {

std::string supervised_name(config::Supervised how) {
  switch (how) {
    case config::Supervised::none:
    case config::Supervised::automatic:
      return "no";
    case config::Supervised::upstart:
      return "upstart";
    case config::Supervised::systemd:
      return "systemd";
  }
  return "unknown";
}

std::string listener_lines(Node& node) {
  const config::Network& network = node.settings().network;
  std::string lines;
  unsigned number = 0;
  const auto add_port = [&](const char* kind, std::uint16_t port) {
    lines += fmt::format("listener{}:name={}", number++, kind);
    for (const std::string& address : network.bind) lines += ",bind=" + address;
    lines += fmt::format(",port={}\r\n", port);
  };
  if (network.port != 0) add_port("tcp", node.listening_port());
  if (!network.unix_socket.empty())
    lines += fmt::format("listener{}:name=unix,bind={}\r\n", number++, network.unix_socket);
  if (const std::uint16_t port = node.settings().tls.port; port != 0) add_port("tls", port);
  return lines;
}

}  // namespace

std::string server_info(Node& node) {
  Env& env = node.env();
  const config::Settings& settings = node.settings();
  const SystemFacts facts = env.system_facts();
  const UnixMs now = env.unix_ms();
  const auto uptime = std::chrono::duration_cast<std::chrono::seconds>(
                          node.main_worker().loop().precise_now() - node.started())
                          .count();
  std::string text = fmt::format(
      "redis_version:{}\r\nredis_git_sha1:00000000\r\nredis_git_dirty:0\r\n"
      "redis_build_id:0000000000000000\r\nbanyan_version:{}\r\nredis_mode:{}\r\nos:{}\r\n"
      "arch_bits:64\r\nmonotonic_clock:POSIX clock_gettime\r\nmultiplexing_api:epoll\r\n"
      "atomicvar_api:c11-builtin\r\ngcc_version:{}.{}.{}\r\nprocess_id:{}\r\n"
      "process_supervised:{}\r\nrun_id:{}\r\navailability_zone:{}\r\n",
      kRedisVersion, kBanyanVersion, mode_of(node), facts.system, __GNUC__, __GNUC_MINOR__,
      __GNUC_PATCHLEVEL__, env.process_id(), supervised_name(settings.process.supervised),
      node.run_id(), settings.process.availability_zone);
  text += fmt::format(
      "tcp_port:{}\r\nserver_time_usec:{}\r\nuptime_in_seconds:{}\r\nuptime_in_days:{}\r\n"
      "hz:{}\r\nconfigured_hz:{}\r\nlru_clock:{}\r\nexecutable:{}\r\nconfig_file:{}\r\n"
      "io_threads_active:{}\r\nworker_threads:{}\r\n",
      node.listening_port(), now * 1000, uptime, uptime / 86400, settings.process.hz,
      settings.process.hz, (now / 1000) & 0xffffff, facts.executable, node.config().file(),
      node.workers().size() > 1 ? 1 : 0, node.workers().size());
  if (node.shutdown().is_waiting())
    text +=
        fmt::format("shutdown_in_milliseconds:{}\r\n",
                    std::chrono::ceil<std::chrono::milliseconds>(node.shutdown().left()).count());
  return text + listener_lines(node) + readiness_lines(node);
}

std::string clients_info(Node& node) {
  std::size_t clients = 0, held = 0, input_max = 0, output_max = 0, subscribed = 0, watching = 0;
  for (const auto& worker : node.workers()) {
    const ClientCensus::Totals totals = worker->census().count();
    clients += totals.sum.clients;
    held += totals.sum.blocked;
    subscribed += totals.sum.subscribed;
    watching += totals.sum.watching;
    input_max = std::max(input_max, totals.input_max);
    output_max = std::max(output_max, totals.output_max);
  }
  const auto keys = node.shared().interest.count_blocking_keys();
  const Pause::Summary pause = node.pause().summary(node.main_worker().loop().now());
  return fmt::format(
      "connected_clients:{}\r\ncluster_connections:{}\r\nmaxclients:{}\r\n"
      "client_recent_max_input_buffer:{}\r\nclient_recent_max_output_buffer:{}\r\n"
      "blocked_clients:{}\r\ntracking_clients:{}\r\npubsub_clients:{}\r\nwatching_clients:{}"
      "\r\nclients_in_timeout_table:0\r\ntotal_watched_keys:{}\r\n"
      "total_blocking_keys:{}\r\ntotal_blocking_keys_on_nokey:{}\r\n"
      "paused_reason:{}\r\npaused_actions:{}\r\npaused_timeout_milliseconds:{}\r\n",
      clients,
      node.cluster_driver() == nullptr ? 0 : node.cluster_driver()->links().figures().links.load(),
      node.settings().network.clients_max, input_max, output_max, held,
      node.shared().pubsub.count(dispatch::Topic::cached_keys), subscribed, watching,
      node.shared().interest.count_watched_keys(), keys.all, keys.when_gone, pause.reason,
      pause.actions, pause.left_ms);
}

std::string cpu_info(Node& node) {
  const ProcessStats process = node.env().process_stats();
  return fmt::format(
      "used_cpu_sys:{:.6f}\r\nused_cpu_user:{:.6f}\r\nused_cpu_sys_children:0.000000\r\n"
      "used_cpu_user_children:0.000000\r\nused_cpu_sys_main_thread:{:.6f}\r\n"
      "used_cpu_user_main_thread:{:.6f}\r\n",
      process.cpu_system_seconds, process.cpu_user_seconds, process.main_thread_cpu_system_seconds,
      process.main_thread_cpu_user_seconds);
}

std::string cluster_info(Node& node) {
  std::string text = fmt::format("cluster_enabled:{}\r\n", node.settings().cluster.enabled ? 1 : 0);
  const ClusterDriver* const driver = node.cluster_driver();
  if (driver == nullptr || !driver->has_started()) return text;
  const cluster::State& state = driver->state();
  const cluster::SlotSet& slots = state.self().slots;
  const LeftoverKeys& leftovers = driver->leftover_keys();
  cluster::SlotSet kept = leftovers.departures().slots();
  kept.add_all(state.data.departed);
  if (state.self().is_primary()) kept.add_all(leftovers.slots().without(leftovers.sent()));
  return text + fmt::format("cluster_slots_unsaved:{}\r\ncluster_slots_kept:{}\r\n",
                            slots.without(state.data.saved.value_or(slots)).count(), kept.count());
}

std::string workers_info(Node& node) {
  std::string text = fmt::format("workers:{}\r\n", node.workers().size());
  for (const auto& worker : node.workers()) {
    const TrafficCounters& traffic = worker->traffic();
    text += fmt::format(
        "worker{}:clients={},commands={},input_bytes={},output_bytes={},event_loop_turns={}\r\n",
        worker->number(), worker->connections().size(),
        std::uint64_t{worker->dispatcher().stats().commands}, std::uint64_t{traffic.input_bytes},
        std::uint64_t{traffic.output_bytes}, std::uint64_t{traffic.turns});
  }
  return text;
}

std::string debug_info(Node&) {
  return "eventloop_duration_aof_sum:0\r\neventloop_duration_cron_sum:0\r\n"
         "eventloop_duration_max:0\r\neventloop_cmd_per_cycle_max:0\r\n";
}

}  // namespace banyan::node
