#include "node/sentinel/replies.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <concepts>

#include "node/info.h"
#include "protocols/sentinel/lag_floor.h"
#include "protocols/sentinel/opinion.h"

namespace banyan::node {

using sentinel::Peer;
using sentinel::Sentinel;

namespace {

// Writes a map whose size is not known in advance.
class Fields {
 public:
  explicit Fields(resp::ReplyWriter& reply) : reply_(reply), map_(reply.begin_map()) {}
  ~Fields() { reply_.end_map(map_, count_); }
  Fields(const Fields&) = delete;
  Fields& operator=(const Fields&) = delete;

  void add(Bytes name, Bytes value) {
    reply_.bulk(name);
    reply_.bulk(value);
    ++count_;
  }
  void add(Bytes name, std::integral auto value) { add(name, Bytes(std::to_string(value))); }
  void add(Bytes name, Duration value) { add(name, milliseconds(value)); }
  void add_if(Bytes name, const std::string& value) {
    if (!value.empty()) add(name, Bytes(value));
  }

 private:
  resp::ReplyWriter& reply_;
  resp::ReplyWriter::Deferred map_;
  std::size_t count_ = 0;
};

// For the primary that clients are told. This Sentinel may still know it as a replica, and its
// predecessor as down.
bool is_agreed_down(const sentinel::Group& group) {
  return group.agreed_down_since && &group.leader() == &group.primary;
}

std::string flags_of_peer(const Sentinel& sentinel, const sentinel::Group& group,
                          const Peer& peer) {
  std::string flags;
  const auto add = [&](bool is_so, Bytes name) {
    if (!is_so) return;
    if (!flags.empty()) flags += ',';
    flags += name;
  };
  const bool is_primary = &peer == &group.leader();
  const bool is_failing_over =
      is_primary && group.failover.state != sentinel::Failover::State::none;
  add(peer.is_down(), "s_down");
  add(is_primary && is_agreed_down(group), "o_down");
  add(true, is_primary ? "master" : peer.is_data() ? "slave" : "sentinel");
  add(!peer.commands.is_up(), "disconnected");
  add(!peer.is_data() && sentinel::says_down(group, peer, sentinel.awake_now(), sentinel.self()),
      "master_down");
  add(is_failing_over, "failover_in_progress");
  add(group.failover.promoted == peer.id, "promoted");
  add(peer.move == Peer::Move::sent, "reconf_sent");
  add(peer.move == Peer::Move::in_progress, "reconf_inprog");
  add(peer.move == Peer::Move::done, "reconf_done");
  add(is_failing_over && group.failover.order.is_forced, "force_failover");
  add(peer.is_script_ended, "script_kill_sent");
  add(is_primary && group.settings.reboot_down_after > 0s && peer.rebooted_at, "master_reboot");
  return flags;
}

void add_primary_fields(Fields& fields, const sentinel::Group& group) {
  const sentinel::GroupSettings& settings = group.settings;
  fields.add("config-epoch", quorum::number(group.config_epoch));
  fields.add("num-slaves", group.replicas.size());
  fields.add("num-other-sentinels", group.sentinels.size());
  fields.add("quorum", settings.quorum);
  fields.add("failover-timeout", settings.failover_timeout);
  fields.add("parallel-syncs", settings.parallel_syncs);
  if (const quorum::Position* const floor = sentinel::known_floor(group))
    fields.add("lag-floor", Bytes(floor->text()));
  if (group.has_forgotten_floor) fields.add("lag-floor-unknown", 1);
  fields.add_if("notification-script", settings.notification_script);
  fields.add_if("client-reconfig-script", settings.client_reconfig_script);
}

void add_replica_fields(Fields& fields, const Peer& peer) {
  const sentinel::Info info = peer.info.value_or(sentinel::Info{});
  fields.add("master-link-down-time", info.link_down);
  fields.add("master-link-status", Bytes(info.is_link_up ? "ok" : "err"));
  fields.add("master-host", Bytes(info.primary.host.empty() ? "?" : info.primary.host));
  fields.add("master-port", info.primary.port);
  fields.add("slave-priority", info.priority);
  fields.add("slave-repl-offset", info.offset);
  fields.add("replica-announced", info.is_announced ? 1 : 0);
}

}  // namespace

void reply_peer(resp::ReplyWriter& reply, const Sentinel& sentinel, const sentinel::Group& group,
                const Peer& peer) {
  const sentinel::AwakeInstant now = sentinel.awake_now();
  const bool is_primary = &peer == &group.leader();
  const sentinel::Address address = sentinel.self().told(peer.address);
  const std::string at = fmt::format("{}:{}", address.host, address.port);
  Fields fields(reply);
  fields.add("name", Bytes(is_primary ? group.settings.name : peer.is_data() ? at : peer.run_id));
  fields.add("ip", Bytes(address.host));
  fields.add("port", peer.address.port);
  fields.add("runid", Bytes(peer.run_id));
  fields.add("flags", Bytes(flags_of_peer(sentinel, group, peer)));
  fields.add("link-pending-commands", peer.commands.pending());
  fields.add("link-refcount", 1);
  if (is_primary && group.failover.state != sentinel::Failover::State::none)
    fields.add("failover-state", Bytes(sentinel::to_string(group.failover.state)));
  const auto owed = peer.commands.owed_since();
  fields.add("last-ping-sent", owed ? now - *owed : Duration{});
  fields.add("last-ok-ping-reply", now - peer.commands.alive_at());
  fields.add("last-ping-reply",
             now - std::max(peer.commands.answered_at(), peer.commands.alive_at()));
  fields.add_if("last-error", peer.health.error.cause());
  if (peer.down_since) fields.add("s-down-time", now - *peer.down_since);
  if (is_primary && is_agreed_down(group))
    fields.add("o-down-time", now - *group.agreed_down_since);
  fields.add("down-after-milliseconds", group.settings.down_after);
  if (peer.is_data()) {
    const bool is_replica = peer.info ? peer.info->is_replica : !is_primary;
    fields.add("info-refresh", peer.info ? now - peer.info_at : Duration{});
    fields.add("role-reported", Bytes(is_replica ? "slave" : "master"));
    fields.add("role-reported-time", now - peer.role_since);
    fields.add_if("missing-permissions", fmt::format("{}", fmt::join(peer.missing_rights, " ")));
  }
  if (is_primary) return add_primary_fields(fields, group);
  if (peer.is_data()) return add_replica_fields(fields, peer);
  fields.add("last-hello-message", now - std::max(peer.hello_at, peer.role_since));
  fields.add("voted-leader", Bytes(peer.vote.leader.empty() ? "?" : peer.vote.leader));
  fields.add("voted-leader-epoch", quorum::number(peer.vote.epoch));
}

std::size_t usable_sentinels(const sentinel::Group& group) {
  return 1 + static_cast<std::size_t>(std::ranges::count_if(
                 group.sentinels, [](const Peer& peer) { return !peer.is_down(); }));
}

Result<std::string> check_quorum(const sentinel::Group& group) {
  const std::size_t usable = usable_sentinels(group);
  std::string missing;
  if (usable < group.settings.quorum)
    missing += ". Not enough available Sentinels to reach the specified quorum for this master";
  if (usable < quorum::majority(group.sentinels.size() + 1))
    missing += ". Not enough available Sentinels to reach the majority and authorize a failover";
  if (!missing.empty())
    return fail(Errc::custom, fmt::format("NOQUORUM {} usable Sentinels{}", usable, missing));
  return fmt::format("OK {} usable Sentinels. Quorum and failover authorization can be reached",
                     usable);
}

const char* status_of(const sentinel::Group& group) {
  if (is_agreed_down(group)) return "odown";
  return group.leader().is_down() ? "sdown" : "ok";
}

std::string sentinel_info(Node& node) {
  SentinelDriver& driver = *node.sentinel();
  const Sentinel& sentinel = driver.sentinel();
  const auto tilted = sentinel.tilted_at();
  std::string text = fmt::format(
      "sentinel_masters:{}\r\nsentinel_tilt:{}\r\nsentinel_tilt_since_seconds:{}\r\n"
      "sentinel_running_scripts:{}\r\nsentinel_scripts_queue_length:{}\r\n"
      "sentinel_simulate_failure_flags:{}\r\n",
      sentinel.groups().size(), tilted ? 1 : 0,
      tilted ? seconds(sentinel.awake_now() - *tilted) : -1, sentinel.self().scripts.running(),
      sentinel.self().scripts.all().size(), static_cast<int>(driver.crash()));
  int number = 0;
  for (const sentinel::Group& group : sentinel.groups()) {
    const sentinel::Address address = sentinel.self().told(group.current_primary());
    text += fmt::format("master{}:name={},status={},address={}:{},slaves={},sentinels={}\r\n",
                        number++, group.settings.name, status_of(group), address.host, address.port,
                        group.replicas.size(), group.sentinels.size() + 1);
  }
  return text;
}

}  // namespace banyan::node
