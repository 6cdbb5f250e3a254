#include "programs/proxy/commands/info_command.h"

#include <fmt/core.h>

#include <set>

#include "base/version.h"
#include "programs/proxy/core/ask_workers.h"
#include "programs/proxy/core/metrics_page.h"
#include "resp/modules.h"

namespace banyan::proxy {
namespace {

// During a reload, a worker's pool may have other servers than `pool`. Its counters are then left
// out.
PoolCounters traffic_of(WorkerContext& worker, const Pool& pool) {
  const std::size_t servers = server_names(pool).size();
  PoolCounters sum{.servers = std::vector<client::Traffic>(servers)};
  for (const auto& each : worker.contents().pools())
    if (each->pool().name == pool.name && server_names(each->pool()).size() == servers)
      each->add_counters(sum);
  return sum;
}

// The URL of each group or of the cluster, without its logins, so that a tool can find the servers.
std::string origin_lines(const client::Deployment& servers) {
  std::string lines = fmt::format("proxy_slots:{}\r\n", servers.slots);
  for (std::size_t i = 0; i < servers.origins.size(); ++i) {
    const client::Origin& origin = servers.origins[i];
    const bool has_sentinels = !origin.sentinel_group.empty();
    std::string url = fmt::format("{}{}://", servers.login.is_encrypted ? "rediss" : "redis",
                                  servers.is_cluster ? "+cluster"
                                  : has_sentinels    ? "+sentinel"
                                                     : "");
    for (const Address& server : origin.servers) url += server.to_string() + ",";
    url.pop_back();
    if (has_sentinels) url += "/" + origin.sentinel_group;
    if (!origin.servers[0].path.empty()) url = "unix://" + origin.servers[0].path;
    lines += fmt::format("origin{}:{}\r\n", i, url);
  }
  return lines;
}

}  // namespace

// Sections that are unknown or were not requested are left out. Client libraries look for
// `loading:0` and the version.
void run_info(const Call& call) {
  const Common& common = call.client.worker().common();
  std::set<std::string> wanted;
  for (const Bytes word : call.words().subspan(1)) wanted.insert(lower(word));
  if (wanted.empty() || wanted.contains("all") || wanted.contains("default") ||
      wanted.contains("everything"))
    wanted = {"server",  "clients", "persistence", "stats", "replication", "modules",
              "cluster", "servers", "latency",     "links", "origins",     "tls"};
  const std::string server = fmt::format(
      "redis_version:{}\r\nredis_mode:standalone\r\nbanyan_version:{}\r\nprocess_id:{}\r\n"
      "run_id:{}\r\nuptime_in_seconds:{}\r\nproxy_pool:{}\r\nproxy_workers:{}\r\n"
      "proxy_draining:{:d}\r\nproxy_options_digest:{}\r\nproxy_knows_all_servers:{:d}\r\n",
      kRedisVersion, kBanyanVersion, common.env.process_id(), common.run_id,
      (call.client.worker().loop().now() - common.started) / 1s,
      call.client.login().pool().pool().name, common.workers.size(),
      call.client.worker().is_draining(), common.operation.options_digest,
      call.client.login().pool().knows_all_servers());
  const std::string links =
      wanted.contains("links") ? call.client.login().pool().link_errors() : "";
  PendingReply& pending = call.client.replies().begin();
  struct Part {
    std::size_t clients = 0;
    PoolCounters traffic = {};
    CertificateTimes certificates = {};
  };
  const auto pool = std::make_shared<const Pool>(call.client.login().pool().pool());
  ask_workers<Part>(
      call.client.worker(),
      [pool](WorkerContext& worker) {
        return Part{worker.contents().count_clients(), traffic_of(worker, *pool),
                    worker.certificates_left()};
      },
      [&pending, pool, server, links, wanted,
       protocol = call.protocol()](const std::vector<Part>& parts) {
        std::size_t clients = 0;
        PoolCounters traffic = parts[0].traffic;
        for (const Part& part : parts) {
          clients += part.clients;
          if (&part != &parts[0]) traffic += part.traffic;
        }
        std::vector<InfoSection> sections = {
            {"Server", server},
            {"Clients", fmt::format("connected_clients:{}\r\n", clients)},
            {"Persistence", "loading:0\r\n"},
            {"Replication", "role:master\r\nconnected_slaves:0\r\n"},
            {"Modules", resp::describe_modules()},
            {"Cluster", "cluster_enabled:0\r\n"}};
        for (InfoSection& section : info_sections(*pool, traffic))
          sections.push_back(std::move(section));
        sections.push_back({"Origins", origin_lines(pool->servers)});
        if (!parts[0].certificates.empty())
          sections.push_back({"TLS", certificate_lines(parts[0].certificates)});
        if (!links.empty()) sections.push_back({"Links", links});
        std::string text;
        for (const auto& [name, content] : sections)
          if (wanted.contains(lower(name)))
            text += fmt::format("{}# {}\r\n{}", text.empty() ? "" : "\r\n", name, content);
        pending.on_reply(encode_text(text, protocol));
      });
}

}  // namespace banyan::proxy
