#include "protocols/sentinel/monitoring.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "protocols/quorum/timing.h"
#include "protocols/sentinel/hello.h"
#include "protocols/sentinel/identity.h"
#include "protocols/sentinel/link_checks.h"
#include "protocols/sentinel/loading.h"

namespace banyan::sentinel {
namespace {

constexpr std::size_t kReplicasMax = 10'000;  // what INFO may make us remember
// A refused connection is retried soon, to find out whether the process has ended or only restarts.
constexpr Duration kRefusedPause = quorum::kUrgentTick, kRefusedPauses = 30s;
constexpr Duration kLostMax = 3s;  // since its last sign of life
static_assert(kLostMax > 2 * Periods().ping, "one lost PING is not a lost server");

bool is_urgent(const Group& group, const Peer& peer, const Step& step) {
  const bool in_trouble = group.primary.is_down() || group.agreed_down_since ||
                          group.failover.state != Failover::State::none;
  if (peer.identity != Peer::Identity::member) return true;
  if (peer.info && peer.info->is_handing_over) return true;
  // The replicas of a primary that has just started are still to come.
  if (peer.kind == Peer::Kind::primary)
    return step.now - peer.met_at < step.self.periods.info || is_unfit(peer) ||
           group.failover.order.is_coordinated ||
           (peer.info && (peer.info->is_replica || peer.info->is_leaving || peer.info->is_asking));
  return in_trouble || (peer.info && (peer.info->link_down > 0s || !peer.info->is_link_up));
}

struct Login {
  std::string user, password;
};

Login login_at(const Group& group, const Peer& peer, const Self& self) {
  if (peer.is_data() && group.settings.auth_pass.empty())
    return {self.server_user, self.server_password};
  if (peer.is_data()) return {group.settings.auth_user, group.settings.auth_pass};
  if (self.password.empty()) return {{}, self.own_password};
  return {self.user, self.password};
}

bool has_user(const Group& group, const Peer& peer, const Self& self) {
  return !login_at(group, peer, self).user.empty() ||
         (peer.is_data() && !group.settings.auth_user.empty());
}

// FAILOVER is needed only in a handover, when it is too late to learn that it is not allowed. With
// this argument it has no effect, and the answer shows whether we may use it.
void check_rights(const Group& group, Peer& peer, Step& step) {
  const bool was_checked = std::exchange(peer.are_rights_checked, true);
  if (!has_user(group, peer, step.self) || (was_checked && peer.missing_rights.empty())) return;
  peer.commands.send(CommandLink::Request::rights,
                     {command_name(group, peer, "FAILOVER"), "CHECK-PERMISSION"}, step.out);
}

void drop_stale_links(const Group& group, Peer& peer, Step& step) {
  const AwakeInstant now = step.now;
  const Periods& periods = step.self.periods;
  for (Link* link : {static_cast<Link*>(&peer.commands), &peer.messages})
    if (!link->is_up() && !link->is_down() && now - link->since() > Link::kConnectMax)
      link == &peer.messages ? peer.messages.drop(now, step.out)
                             : peer.commands.drop(now, step.out);

  if (peer.commands.vanishing().needs_new_link(peer.commands.since())) {
    peer.commands.drop(now, step.out);
    peer.messages.drop(now, step.out);
    look_again(peer, step);
  }
  const Duration patience = group.settings.down_after / 2;
  const auto owed = peer.commands.owed_since();
  if (peer.commands.is_up() && now - peer.commands.since() > periods.link_reconnect_min && owed &&
      now - *owed > patience && now - peer.commands.answered_at() > patience)
    peer.commands.drop(now, step.out);
  if (peer.messages.is_up() && now - peer.messages.since() > periods.link_reconnect_min &&
      now - peer.message_at > 3 * periods.publish)
    peer.messages.drop(now, step.out);
}

// Use the known address of a host name: the name server may be slow.
void connect(Link& link, const Peer& peer, Duration pause, Step& step) {
  const std::string host = step.self.names.place_of(peer.address.host, link.attempts());
  if (!host.empty()) link.connect_if_due({host, peer.address.port}, pause, step.now, step.out);
}

void connect(Peer& peer, Step& step) {
  const Duration ping = step.self.periods.ping;
  connect(peer.commands, peer, may_be_back_soon(peer, step.now) ? kRefusedPause : ping, step);
  // A server that has just returned announces changes of its role there.
  const bool has_returned = peer.commands.is_up() && step.now - peer.commands.since() < ping;
  if (peer.is_data()) connect(peer.messages, peer, has_returned ? kRefusedPause : ping, step);
}

void publish_hello(const Group& group, Peer& peer, Step& step) {
  const Self& self = step.self;
  Hello hello{.sentinel = self.announced,
              .run_id = self.run_id,
              .current_epoch = std::min(self.current_epoch, self.reserve.covered()),
              .group = group.settings.name,
              .primary = self.told(group.current_primary()),
              .config_epoch = group.config_epoch};
  // At an address that stands for all of a machine's, every Sentinel would reach itself.
  if (const std::string& host = hello.sentinel.host;
      host.empty() || host == "0.0.0.0" || host == "::")
    hello.sentinel.host = peer.commands.local_host();
  if (hello.sentinel.port == 0) hello.sentinel.port = self.listening_port;
  peer.hello_sent_at = step.now;
  const auto publish = [&](std::string text) {
    peer.commands.send(CommandLink::Request::other,
                       {command_name(group, peer, "PUBLISH"), kHelloChannel, std::move(text)},
                       step.out);
  };
  const std::string text = write_hello(hello);
  publish(text);
  // Redis Sentinels ignore a hello with more parts.
  if (peer.is_data() && self.signs_hellos()) publish(sign_hello(text, self.sign, self.password));
}

void send_what_is_due(Group& group, Peer& peer, Step& step) {
  if (!peer.commands.is_up() || peer.commands.is_overloaded()) return;
  const Periods& periods = step.self.periods;
  if (peer.is_data()) {
    const Duration period =
        is_urgent(group, peer, step) ? std::min<Duration>(1s, periods.info) : periods.info;
    // After a reconnect, it may be another process with other data.
    const bool is_old = !peer.is_info_current || step.now - peer.info_at >= period;
    const bool is_asked =
        peer.info_asked_at && step.now - *peer.info_asked_at < std::min<Duration>(1s, period);
    // A primary that has just restarted waits for our word, which depends on its next INFO.
    const bool loads = peer.kind == Peer::Kind::primary && peer.info && peer.info->is_loading &&
                       step.now - peer.met_at < period && step.now - peer.info_at >= kSettled;
    const bool needs_word =
        (loads || (peer.is_doubted && !peer.has_lost_writes)) && peer.info_asked_at <= peer.info_at;
    if ((is_old && !is_asked) || needs_word) {
      check_rights(group, peer, step);
      ask_info(group, peer, step);
    }
  }
  peer.commands.ping_if_due(command_name(group, peer, "PING"),
                            std::min(periods.ping, group.settings.down_after), step.now, step.out);
  if (peer.is_data() && (!peer.is_info_current || peer.identity == Peer::Identity::stranger))
    return;
  // A primary that has paused writes would hold the hello, and with it our later requests.
  const bool has_order = &peer == &group.primary && group.failover.order.is_coordinated &&
                         group.failover.state == Failover::State::wait_promotion;
  if (has_order || (peer.info && peer.info->is_handing_over)) return;
  probe_rights_if_due(group, peer, has_user(group, peer, step.self), step);
  // Before it is on disk: others must not send clients to a primary that was replaced, and an older
  // configuration, which a restart may bring back, has no effect.
  if (!peer.hello_sent_at || step.now - *peer.hello_sent_at >= periods.publish)
    publish_hello(group, peer, step);
}

void note_role(const Group& group, Peer& peer, const Info& info, Step& step) {
  const bool expected = peer.kind == Peer::Kind::replica;
  const bool before = peer.info ? peer.info->is_replica : expected;
  if (before != info.is_replica) {
    peer.role_since = step.now;
    step.announce(Level::verbose, info.is_replica == expected ? "+role-change" : "-role-change",
                  group, peer,
                  fmt::format("new reported role is {}", info.is_replica ? "slave" : "master"));
  }
  if (!peer.info || peer.info->primary != info.primary) peer.source_since = step.now;
  if (!peer.info || peer.info->is_link_up != info.is_link_up) peer.linked_since = step.now;
  if (info.refuses_copy && !(peer.info && peer.info->refuses_copy)) peer.refuses_since = step.now;
}

// For a server that we have just met, we do not know whether this was logged before.
void note_dropped_writes(const Group& group, const Peer& peer, const Info& info, Step& step) {
  if (!peer.info) return;
  const std::int64_t before = peer.run_id == info.run_id ? peer.info->dropped_writes : 0;
  if (info.dropped_writes > before)
    step.announce(Level::warning, "+dropped-writes", group, peer,
                  fmt::format("{} {}", info.dropped_writes - before, info.dropped_file));
}

// If the machine had vanished, the replicas have not noticed that their links are dead.
void suspect_links(Group& group, Step& step) {
  for (Peer& replica : group.replicas) {
    replica.may_hang = true;
    if (replica.commands.is_up() && !replica.commands.is_overloaded())
      ask_info(group, replica, step);
  }
}

void note_run_id(Group& group, Peer& peer, const Info& info, Step& step) {
  if (info.run_id.empty() || info.run_id == peer.run_id) return;
  if (!peer.run_id.empty()) {
    peer.rebooted_at = step.now;
    step.announce(Level::notice, "+reboot", group, peer);
    if (&peer == &group.primary) suspect_links(group, step);
  }
  peer.run_id = info.run_id;
}

// The replica believes in its link, but that leads to a process which no longer exists. A new link
// brings it to the restarted primary, which then learns whether it has lost writes.
void end_dead_link(const Group& group, Peer& replica, Step& step) {
  const Peer& primary = group.primary;
  if (&replica == &primary || !may_order(replica) || !std::exchange(replica.may_hang, false))
    return;
  const Info& info = *replica.info;
  if (info.is_link_up && info.primary == primary.address && primary.info &&
      info.replid != primary.info->replid)
    replica.commands.send(CommandLink::Request::other,
                          {command_name(group, replica, "CLIENT"), "KILL", "TYPE", "master"},
                          step.out);
}

void judge_reach(Group& group, const Step& step) {
  group.for_each_peer([&](Peer& peer) { peer.commands.vanishing().advance(step.now); });
  if (!group.is_majority([](const Peer& peer) { return !peer.commands.vanishing().is_missed(); }))
    group.for_each_peer([](Peer& peer) { peer.commands.vanishing().excuse(); });
}

}  // namespace

// A process that ends closes its connections first: one that it still takes then breaks, too.
bool may_be_back_soon(const Peer& peer, AwakeInstant now) {
  const CommandLink& link = peer.commands;
  if (link.is_refused()) return link.refused_for() < kRefusedPauses;
  return !link.is_up() && now - link.alive_at() < kLostMax;
}

void look_again(Peer& peer, Step& step) { connect(peer.commands, peer, Duration{}, step); }

void watch(Group& group, Step& step) {
  judge_reach(group, step);
  group.for_each_peer([&](Peer& peer) {
    report_link(group, peer, step);
    drop_stale_links(group, peer, step);
    const bool is_reached = peer.commands.is_up() && peer.identity == Peer::Identity::member;
    step.self.names.ask_if_due(peer.address.host, is_reached, step.now, step.out);
    connect(peer, step);
    send_what_is_due(group, peer, step);
  });
}

void on_connected(Group& group, Peer& peer, const Connected& event, Step& step) {
  const bool is_commands = event.link.kind == LinkKind::commands;
  const auto send = [&](std::vector<std::string> words) {
    words.front() = command_name(group, peer, words.front());
    if (is_commands)
      return peer.commands.send(CommandLink::Request::other, std::move(words), step.out);
    step.out.push_back(Send{event.link, std::move(words)});
  };
  if (is_commands) {
    peer.commands.on_connected(event.local_host, step.now);
    peer.health.on_connected();
  } else {
    peer.messages.on_connected(event.local_host, step.now);
  }
  const Link& link = is_commands ? static_cast<const Link&>(peer.commands) : peer.messages;
  step.self.names.on_reached(peer.address.host, link.remote_host());
  const Login login = login_at(group, peer, step.self);
  if (!login.password.empty() && !login.user.empty()) send({"AUTH", login.user, login.password});
  if (!login.password.empty() && login.user.empty()) send({"AUTH", login.password});
  send({"CLIENT", "SETNAME", step.self.client_name(event.link.kind)});
  if (is_commands) {
    peer.is_info_current = false;
    peer.info_asked_at.reset();
    peer.lease_sent_at.reset();
    peer.awaits_floor = false;
    peer.stamp = 0;  // of a clock that may have been another
    peer.route.unchecked = {event.local_host, event.local_port};
    peer.are_rights_checked = false;
    if (!peer.is_data())
      peer.commands.send(CommandLink::Request::id, {"SENTINEL", "MYID"}, step.out);
    send_what_is_due(group, peer, step);
  } else {
    peer.message_at = step.now;
    send({"SUBSCRIBE", kHelloChannel});
  }
}

void on_closed(const Group& group, Peer& peer, const Closed& event, Step& step) {
  const bool is_commands = event.link.kind == LinkKind::commands;
  if (!(is_commands ? peer.commands.is_up() : peer.messages.is_up()))
    step.announce(Level::debug,
                  is_commands ? "-cmd-link-reconnection" : "-pubsub-link-reconnection", group, peer,
                  event.is_refused ? "#Connection refused" : "#Failed to establish connection");
  peer.health.on_closed(event, peer.commands.is_up());
  if (event.is_orderly) peer.route.is_closed = true;
  if (!is_commands) return peer.messages.on_closed(step.now);
  if (peer.commands.is_up()) peer.commands.vanishing().lose_link(step.now);
  if (event.is_refused) {
    peer.commands.on_refused(step.now);
  } else {
    peer.commands.on_closed(step.now);
  }
  connect(peer, step);
}

void on_ping_reply(Group& group, Peer& peer, const resp::Value& reply, Step& step) {
  const Bytes text = reply.text;
  peer.commands.on_ping_reply(is_sign_of_life(text), step.now);
  const bool was_behind = std::exchange(peer.is_behind, text.starts_with("STALE"));
  if (peer.is_behind && !was_behind && peer.is_data()) ask_info(group, peer, step);
  // The password has changed: the new one is used only by a new connection.
  if (text.starts_with("NOAUTH")) {
    peer.commands.drop(step.now, step.out);
    return peer.messages.drop(step.now, step.out);
  }
  if (!text.starts_with("LOADING")) peer.rebooted_at.reset();
  // If a script runs so long that the server counts as down, it is killed, unless it has written
  // data.
  if (!text.starts_with("BUSY") || !peer.is_down() || !peer.is_data()) return;
  if (peer.identity == Peer::Identity::stranger || std::exchange(peer.is_script_ended, true))
    return;
  peer.commands.send(CommandLink::Request::other, {command_name(group, peer, "SCRIPT"), "KILL"},
                     step.out);
}

void note_right(const Group& group, Peer& peer, const std::string& right, const resp::Value& reply,
                Step& step) {
  if (!reply.text.starts_with("NOPERM")) return void(peer.missing_rights.erase(right));
  if (peer.missing_rights.insert(right).second)
    step.announce(Level::warning, "+missing-permission", group, peer, right);
}

void on_info(Group& group, Peer& peer, Bytes text, Step& step) {
  DCHECK(peer.is_data());
  Info info = parse_info(text);
  info.primary = step.ours(group, info.primary);
  for (Address& address : info.refused_replicas) address = step.ours(group, address);
  note_dropped_writes(group, peer, info, step);
  note_loading(peer, info, step.now);
  note_process(peer, info, step);
  note_run_id(group, peer, info, step);
  note_role(group, peer, info, step);
  if (&peer == &group.primary && info.is_leaving != (peer.info && peer.info->is_leaving))
    group.leaving_since = info.is_leaving ? std::optional(step.now) : std::nullopt;
  if (peer.info && peer.info->acl_changes != info.acl_changes) {  // our user may have lost a right
    peer.health.probed_at.reset();
    peer.are_rights_checked = false;
  }
  peer.info = std::move(info);
  peer.info_text = text;
  peer.info_at = step.now;
  peer.is_info_current = true;
  judge_identities(group, step);
  end_dead_link(group, peer, step);
  if (peer.kind != Peer::Kind::primary || peer.info->is_replica ||
      peer.identity == Peer::Identity::stranger)
    return;
  for (Address& address : peer.info->replicas) {
    const Address listed_as = std::exchange(address, step.ours(group, address));
    add_replica(group, address, step);
    if (Peer* const replica = group.find_replica(address)) replica->listed_as = listed_as;
  }
  // A replica that came just before a failure may have the only copy. Beside a primary without a
  // history it could also be a stranger, so it is not taken while a known replica may have keys.
  const auto is_empty = [](const Peer& replica) {
    return replica.commands.is_up() && replica.is_info_current && replica.info &&
           !replica.info->has_keys && !replica.info->is_loading;
  };
  const bool has_past = peer.info->tenure == quorum::Tenure::restarted && peer.info->has_keys;
  if (!has_past && !std::ranges::all_of(group.replicas, is_empty)) return;
  for (const Address& address : peer.info->better_replicas)
    add_replica(group, step.ours(group, address), step);
}

void ask_info(const Group& group, Peer& peer, Step& step) {
  peer.info_asked_at = step.now;
  peer.commands.send(CommandLink::Request::info, {command_name(group, peer, "INFO")}, step.out);
}

// One transaction: a server that executed only a part would forget its new role, or keep clients
// that do not know it.
void send_replicaof(const Group& group, Peer& peer, const Address* primary, Step& step) {
  CHECK(may_order(peer));
  CHECK(primary == nullptr || *primary != peer.address);  // No server is told to follow itself.
  const auto send = [&](const char* name, std::vector<std::string> rest) {
    rest.insert(rest.begin(), command_name(group, peer, name));
    peer.commands.send(CommandLink::Request::other, std::move(rest), step.out);
  };
  send("MULTI", {});
  if (primary) {
    const Address to = step.self.told(*primary);
    send("SLAVEOF", {to.host, std::to_string(to.port)});
  }
  if (!primary) send("SLAVEOF", {"NO", "ONE"});
  send("CONFIG", {"REWRITE"});
  disconnect_clients(group, peer, step);
  send("EXEC", {});
}

void withdraw_order(Group& group, Step& step) {
  Peer* const chosen = group.find(group.failover.promoted);
  if (!chosen || group.failover.order.is_coordinated || !chosen->commands.is_up()) return;
  const auto owed = chosen->commands.owed_since();
  if (owed && chosen->is_down() && step.now - *owed > group.settings.down_after / 2)
    chosen->commands.drop(step.now, step.out);
}

void disconnect_clients(const Group& group, Peer& peer, Step& step) {
  for (const char* type : {"normal", "pubsub"})
    peer.commands.send(CommandLink::Request::other,
                       {command_name(group, peer, "CLIENT"), "KILL", "TYPE", type}, step.out);
}

void add_replica(Group& group, const Address& address, Step& step) {
  if (address == group.primary.address || group.find_replica(address)) return;
  if (group.replicas.size() >= kReplicasMax || !step.self.may_be_host(address.host)) return;
  Peer& replica =
      group.replicas.emplace_back(step.self.next_peer(), Peer::Kind::replica, address, step.now);
  step.announce(Level::notice, "+slave", group, replica);
  step.self.promises.make();
}

}  // namespace banyan::sentinel
