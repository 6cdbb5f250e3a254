// What a Sentinel knows of its groups, for /metrics.
#include <algorithm>

#include "node/admin/metrics_page.h"
#include "node/sentinel/replies.h"

namespace banyan::node {

namespace {

std::size_t count_up(const std::list<sentinel::Peer>& peers) {
  return static_cast<std::size_t>(
      std::ranges::count_if(peers, [](const sentinel::Peer& peer) { return !peer.is_down(); }));
}

}  // namespace

void add_groups(Exposition& page, Node& node) {
  const sentinel::Sentinel& sentinel = node.sentinel()->sentinel();
  const auto address_of = [&](const sentinel::Group& group) {
    const sentinel::Address address = sentinel.self().told(group.current_primary());
    return fmt::format("{}:{}", address.host, address.port);
  };
  page.begin("redis_sentinel_master_status", MetricType::gauge,
             "1 if the primary is up, otherwise 0.");
  for (const sentinel::Group& group : sentinel.groups()) {
    const Bytes status = status_of(group);
    page.add({{"master_name", group.settings.name},
              {"master_address", address_of(group)},
              {"master_status", status}},
             status == "ok" ? 1 : 0);
  }
  page.begin("redis_sentinel_master_ckquorum_status", MetricType::gauge,
             "1 if enough Sentinels are reachable for a failover, otherwise 0.");
  for (const sentinel::Group& group : sentinel.groups()) {
    const Result<std::string> checked = check_quorum(group);
    page.add({{"master_name", group.settings.name},
              {"message", checked ? *checked : checked.error().reply_line()}},
             checked ? 1 : 0);
  }
  const auto add = [&](std::string_view name, std::string_view help, const auto& figure) {
    page.begin(name, MetricType::gauge, help);
    for (const sentinel::Group& group : sentinel.groups())
      page.add({{"master_name", group.settings.name}, {"master_address", address_of(group)}},
               static_cast<double>(figure(group)));
  };
  using Group = sentinel::Group;
  add("redis_sentinel_master_slaves", "The number of known replicas of the primary.",
      [](const Group& group) { return group.replicas.size(); });
  add("redis_sentinel_master_ok_slaves", "The number of replicas that are up.",
      [](const Group& group) { return count_up(group.replicas); });
  add("redis_sentinel_master_sentinels", "The number of Sentinels that monitor the primary.",
      [](const Group& group) { return group.sentinels.size() + 1; });
  add("redis_sentinel_master_ok_sentinels", "The number of Sentinels that are up.",
      [](const Group& group) { return count_up(group.sentinels) + 1; });
  add("redis_sentinel_master_config_epoch",
      "The configuration epoch, which increases with each failover.",
      [](const Group& group) { return quorum::number(group.config_epoch); });
  add("redis_sentinel_master_last_ok_ping_reply_seconds",
      "Seconds since the primary last answered PING.", [&](const Group& group) {
        const Duration silent = sentinel.awake_now() - group.leader().commands.alive_at();
        return static_cast<double>(milliseconds(silent)) / 1000;
      });
  add("redis_sentinel_master_setting_ckquorum",
      "The number of Sentinels that must agree that the primary is down.",
      [](const Group& group) { return group.settings.quorum; });
  add("redis_sentinel_master_setting_failover_timeout",
      "The setting failover-timeout, in milliseconds.",
      [](const Group& group) { return milliseconds(group.settings.failover_timeout); });
  add("redis_sentinel_master_setting_parallel_syncs",
      "The number of replicas that may synchronise at the same time after a failover.",
      [](const Group& group) { return group.settings.parallel_syncs; });
  add("redis_sentinel_master_setting_down_after_milliseconds",
      "How many milliseconds a server may fail to reply before it counts as down.",
      [](const Group& group) { return milliseconds(group.settings.down_after); });
}

}  // namespace banyan::node
