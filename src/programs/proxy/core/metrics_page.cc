#include "programs/proxy/core/metrics_page.h"

#include <fmt/core.h>

#include "base/version.h"
#include "http/exposition.h"

namespace banyan::proxy {
namespace {

using client::Traffic;
using http::Exposition;
using Type = http::MetricType;

template <class T>
struct Metric {
  Bytes metric;  // the name after "banyan_proxy_"
  Bytes field;   // the name in INFO
  Type type;
  Bytes help;
  std::int64_t (*value)(const T&);
};

constexpr Metric<PoolCounters> kPoolMetrics[] = {
    {"clients", "proxy_clients", Type::gauge, "Clients that are connected.",
     [](const PoolCounters& pool) { return pool.client_connections; }},
    {"clients_total", "total_connections_received", Type::counter, "Client connections accepted.",
     [](const PoolCounters& pool) { return pool.usage.clients; }},
    {"requests_total", "total_commands_processed", Type::counter, "Client requests received.",
     [](const PoolCounters& pool) { return pool.usage.requests; }},
    {"errors_total", "total_error_replies", Type::counter, "Error replies to clients.",
     [](const PoolCounters& pool) { return pool.usage.errors; }},
    {"client_memory_bytes", "client_memory", Type::gauge, "Memory that counts toward --max-memory.",
     [](const PoolCounters& pool) { return pool.usage.held_bytes; }},
    {"evicted_clients_total", "evicted_clients", Type::counter,
     "Clients that were disconnected because they held too much memory.",
     [](const PoolCounters& pool) { return pool.usage.evicted_clients; }},
    {"servers_lost_total", "servers_lost", Type::counter, "How often a server stopped answering.",
     [](const PoolCounters& pool) { return pool.usage.servers_lost; }},
    {"servers_ejected_total", "servers_ejected", Type::counter,
     "How often a server was ejected from the ring.",
     [](const PoolCounters& pool) { return pool.usage.servers_ejected; }},
    {"primaries_replaced_total", "primaries_replaced", Type::counter,
     "How often another server replaced a primary.",
     [](const PoolCounters& pool) { return pool.usage.primaries_replaced; }},
};

constexpr Metric<Traffic> kServerMetrics[] = {
    {"server_connections", "connections", Type::gauge, "Open connections to the server.",
     [](const Traffic& server) { return server.connections; }},
    {"server_connects_total", "connects", Type::counter, "Connections opened to the server.",
     [](const Traffic& server) { return server.connects; }},
    {"server_lost_connections_total", "lost", Type::counter,
     "Connections to the server that it closed, that broke, or that could not be opened.",
     [](const Traffic& server) { return server.eof + server.errors; }},
    {"server_requests_total", "requests", Type::counter, "Requests for the server.",
     [](const Traffic& server) { return server.requests; }},
    {"server_replies_total", "replies", Type::counter, "Replies from the server.",
     [](const Traffic& server) { return server.responses; }},
    {"server_timeouts_total", "timeouts", Type::counter, "Requests that timed out.",
     [](const Traffic& server) { return server.timeouts; }},
    {"server_unsent_total", "unsent", Type::counter, "Requests that could not be sent.",
     [](const Traffic& server) { return server.unsent; }},
    {"server_sent_bytes_total", "sent_bytes", Type::counter, "Bytes of the requests.",
     [](const Traffic& server) { return server.request_bytes; }},
    {"server_received_bytes_total", "received_bytes", Type::counter, "Bytes of the replies.",
     [](const Traffic& server) { return server.response_bytes; }},
    {"server_pending_requests", "pending", Type::gauge, "Requests that wait for a reply.",
     [](const Traffic& server) { return server.in_queue + server.out_queue; }},
};

double seconds(Duration length) { return std::chrono::duration<double>(length).count(); }

void add_histogram(Exposition& page, Bytes pool, Bytes part, const Histogram& times) {
  std::int64_t count = 0;
  for (std::size_t i = 0; i < Histogram::kBounds.size(); ++i) {
    count += times.count_at(i);
    page.add(
        "_bucket",
        {{"pool", pool}, {"part", part}, {"le", fmt::format("{}", seconds(Histogram::kBounds[i]))}},
        static_cast<double>(count));
  }
  const auto all = static_cast<double>(times.count());
  page.add("_bucket", {{"pool", pool}, {"part", part}, {"le", "+Inf"}}, all);
  page.add("_sum", {{"pool", pool}, {"part", part}}, seconds(times.sum()));
  page.add("_count", {{"pool", pool}, {"part", part}}, all);
}

void add_process(Exposition& page, const ProcessStats& process, std::chrono::seconds uptime) {
  page.begin("banyan_proxy_info", Type::gauge, "Always 1. The label has the version of the proxy.");
  page.add({{"version", kBanyanVersion}}, 1);
  page.one("banyan_proxy_uptime_seconds", Type::gauge, "The time since the proxy was started.",
           static_cast<double>(uptime.count()));
  page.one("process_cpu_seconds_total", Type::counter,
           "The user and system CPU time of the process.",
           process.cpu_user_seconds + process.cpu_system_seconds);
  page.one("process_resident_memory_bytes", Type::gauge, "The resident memory of the process.",
           static_cast<double>(process.resident_bytes));
}

std::string describe(Bytes name, const Histogram& times) {
  const std::int64_t count = times.count();
  return fmt::format("{0}_time_requests:{1}\r\n{0}_time_us_total:{2}\r\n{0}_time_us_mean:{3}\r\n",
                     name, count, times.sum() / 1us, count == 0 ? 0 : times.sum() / 1us / count);
}

}  // namespace

std::string metrics_page(const Settings& settings, const Counters& sum, const ProcessStats& process,
                         std::chrono::seconds uptime, const CertificateTimes& certificates) {
  Exposition page;
  add_process(page, process, uptime);
  if (!certificates.empty()) page.begin(kCertificateMetric, Type::gauge, kCertificateMetricHelp);
  for (const auto& [role, seconds] : certificates)
    page.add({{"certificate", role}}, static_cast<double>(seconds));
  for (const auto& figure : kPoolMetrics) {
    page.begin(fmt::format("banyan_proxy_{}", figure.metric), figure.type, figure.help);
    for (std::size_t i = 0; i < settings.pools.size(); ++i)
      page.add({{"pool", settings.pools[i].name}}, static_cast<double>(figure.value(sum.pools[i])));
  }
  for (const auto& figure : kServerMetrics) {
    page.begin(fmt::format("banyan_proxy_{}", figure.metric), figure.type, figure.help);
    for (std::size_t i = 0; i < settings.pools.size(); ++i) {
      const std::vector<std::string> names = server_names(settings.pools[i]);
      for (std::size_t j = 0; j < names.size(); ++j)
        page.add({{"pool", settings.pools[i].name}, {"server", names[j]}},
                 static_cast<double>(figure.value(sum.pools[i].servers[j])));
    }
  }
  page.begin(
      "banyan_proxy_request_seconds", Type::histogram,
      "The duration of requests, split into the time in the proxy and the time at the servers.");
  for (std::size_t i = 0; i < settings.pools.size(); ++i) {
    add_histogram(page, settings.pools[i].name, "proxy", sum.pools[i].usage.own);
    add_histogram(page, settings.pools[i].name, "server", sum.pools[i].usage.server);
  }
  return page.text();
}

std::vector<InfoSection> info_sections(const Pool& pool, const PoolCounters& sum) {
  std::string stats, servers;
  for (const auto& figure : kPoolMetrics)
    stats += fmt::format("{}:{}\r\n", figure.field, figure.value(sum));
  const std::vector<std::string> names = server_names(pool);
  for (std::size_t i = 0; i < names.size(); ++i) {
    servers += fmt::format("server{}:name={}", i, names[i]);
    for (const auto& figure : kServerMetrics)
      servers += fmt::format(",{}={}", figure.field, figure.value(sum.servers[i]));
    servers += "\r\n";
  }
  return {{"Stats", std::move(stats)},
          {"Servers", std::move(servers)},
          {"Latency", describe("proxy", sum.usage.own) + describe("server", sum.usage.server)}};
}

}  // namespace banyan::proxy
