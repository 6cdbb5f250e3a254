// The CLUSTER subcommands that change something. The core decides; its errors are the replies.
#include <fmt/format.h>

#include "config/checks.h"
#include "node/clients/deferred.h"
#include "node/cluster/cluster_handlers.h"
#include "node/cluster/peer_commands.h"
#include "node/replication/replication.h"
#include "node/search/search_driver.h"

namespace banyan::node {

using namespace commands;
using cluster::Actions;
using cluster::Cluster;
using cluster::SlotSet;
using cluster::Time;

namespace {

constexpr std::int64_t kTimeoutMaxMs = 24 * 3600 * 1000;

Result<> reply_ok(Call& call, const Result<>& done) {
  TRY_DO(done);
  call.reply.ok();
  return {};
}

// A replica that leaves its shard replies when a restart would find it an empty primary.
Result<> reply_after_leaving(Call& call, ClusterDriver& driver, bool was_replica,
                             const Result<>& done) {
  return done && was_replica ? cluster_save_configuration(call, driver) : reply_ok(call, done);
}

Result<> add_range(SlotSet& slots, SlotSet::Range range) {
  for (std::size_t slot = range.first; slot <= range.last; ++slot) {
    if (slots.has(static_cast<cluster::Slot>(slot)))
      return fail(fmt::format("Slot {} specified multiple times", slot));
    slots.add(static_cast<cluster::Slot>(slot));
  }
  return {};
}

Result<SlotSet> slot_args(const Call& call) {
  SlotSet slots;
  for (std::size_t word = 2; word < call.size(); ++word) {
    TRY(const cluster::Slot slot, slot_arg(call, word));
    TRY_DO(add_range(slots, {slot, slot}));
  }
  return slots;
}

Result<SlotSet> range_args(const Call& call) {
  if (call.size() % 2 != 0)
    return fail(fmt::format("wrong number of arguments for '{}' command", call.spec.name));
  SlotSet slots;
  for (std::size_t word = 2; word < call.size(); word += 2) {
    TRY(const cluster::Slot first, slot_arg(call, word));
    TRY(const cluster::Slot last, slot_arg(call, word + 1));
    if (first > last)
      return fail(
          fmt::format("start slot number {} is greater than end slot number {}", first, last));
    TRY_DO(add_range(slots, {first, last}));
  }
  return slots;
}

Result<> add_slots_now(ClusterDriver& driver, const SlotSet& slots) {
  TRY_DO(driver.shard_voters().check_slots());
  return driver.run(
      [&](Cluster& core, Time now, Actions& out) { return core.add_slots(slots, now, out); });
}

Result<> add(Call& call, ClusterDriver& driver, const Result<SlotSet>& slots) {
  TRY_DO(slots);
  if (!driver.shard_voters().must_ask_for_slots())
    return reply_ok(call, add_slots_now(driver, *slots));
  TRY(const DeferredReply client, defer_reply(call));
  driver.shard_voters().ask_for_slots([&driver, client, wanted = *slots] {
    const Result<> added = add_slots_now(driver, wanted);
    if (!added) return answer_error(client, added.error().reply_line());
    answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
  });
  return {};
}

Result<> remove(Call& call, ClusterDriver& driver, const Result<SlotSet>& slots) {
  TRY_DO(slots);
  return reply_ok(call, driver.run([&](Cluster& core, Time now, Actions& out) {
    return core.remove_slots(*slots, now, out);
  }));
}

Result<int> port_arg(const Call& call, std::size_t word, const char* which) {
  const auto port = parse_int(call.arg(word));
  if (!port)
    return fail(fmt::format("Invalid {} port specified: {}", which, call.arg(word).substr(0, 128)));
  // An impossible port is refused together with the address.
  return *port >= 1 && *port <= 65535 ? static_cast<int>(*port) : 0;
}

std::optional<cluster::SetSlotAction> set_slot_action(const Call& call, std::size_t size) {
  using Action = cluster::SetSlotAction;
  const bool names_node = size == 5;
  if (names_node && call.is(3, "migrating")) return Action::migrating;
  if (names_node && call.is(3, "importing")) return Action::importing;
  if (names_node && call.is(3, "node")) return Action::node;
  if (size == 4 && call.is(3, "stable")) return Action::stable;
  return std::nullopt;
}

// Holds the client until the configuration is saved.
Result<NodesConf::OnSaved> reply_when_saved(Call& call) {
  TRY(const DeferredReply client, defer_reply(call));
  return NodesConf::OnSaved([client](const Result<>& result) {
    answer(client, [error = result ? "" : result.error().describe()](auto& reply) {
      error.empty() ? reply.ok()
                    : reply.error("ERR error saving the cluster node config: " + error);
    });
  });
}

// The tool moves keys once it has the reply, and clients follow them with FCALL.
Result<> reply_behind_functions(Call& call, ClusterDriver& driver, const cluster::Node& target,
                                Duration patience) {
  TRY(auto reply, reply_when_saved(call));
  copy_functions(node_of(call), target, [&driver, patience, reply = std::move(reply)]() mutable {
    driver.nodes_conf().when_known(patience, std::move(reply));
  });
  return {};
}

}  // namespace

Result<> cluster_add_slots(Call& call, ClusterDriver& driver) {
  return add(call, driver, slot_args(call));
}
Result<> cluster_add_slot_ranges(Call& call, ClusterDriver& driver) {
  return add(call, driver, range_args(call));
}
Result<> cluster_delete_slots(Call& call, ClusterDriver& driver) {
  return remove(call, driver, slot_args(call));
}
Result<> cluster_delete_slot_ranges(Call& call, ClusterDriver& driver) {
  return remove(call, driver, range_args(call));
}

Result<> cluster_flush_slots(Call& call, ClusterDriver& driver) {
  if (driver.slot_keys().shows_any())
    return fail("DB must be empty to perform CLUSTER FLUSHSLOTS.");
  return remove(call, driver, driver.state().self().slots);
}

Result<> cluster_meet(Call& call, ClusterDriver& driver) {
  if (call.size() > 5) return fail(Errc::syntax);
  TRY_DO(driver.shard_voters().check_meeting());
  TRY(const int port, port_arg(call, 3, "base"));
  int bus_port = port == 0 ? 0 : port + 10000;
  if (call.size() == 5) {
    TRY(bus_port, port_arg(call, 4, "bus"));
  }
  const Bytes host = call.arg(2);
  const bool is_ip = config::check_ipv4(host) || config::check_ipv6(host);
  if (host.empty() || !is_ip || port == 0 || bus_port == 0 || bus_port > 65535)
    return fail(fmt::format("Invalid node address specified: {}:{}", host.substr(0, 128),
                            call.arg(3).substr(0, 32)));
  cluster::Address address{.host = std::string(host), .bus_port = bus_port};
  (driver.node().settings().tls.cluster ? address.tls_port : address.port) = port;
  return reply_ok(call, driver.run([&](Cluster& core, Time now, Actions& out) {
    return core.meet(address, now, out);
  }));
}

// An administrator sends FORGET to all nodes in turn, and a later node may already have learned it
// from the first: that is no error.
Result<> cluster_forget(Call& call, ClusterDriver& driver) {
  const auto named = cluster::NodeId::parse(call.arg(2));
  if (named && !driver.state().find(*named) && driver.state().banned.contains(*named)) {
    call.reply.ok();
    return {};
  }
  TRY(const cluster::Node* node, node_arg(call, 2, driver));
  const cluster::NodeId id = node->id;
  return reply_ok(call, driver.run([&](Cluster& core, Time now, Actions& out) {
    return core.forget(id, now, out);
  }));
}

Result<> cluster_replicate(Call& call, ClusterDriver& driver) {
  const bool was_replica = !driver.state().self().is_primary();
  if (call.size() == 4 && call.is(2, "no") && call.is(3, "one"))
    return reply_after_leaving(call, driver, was_replica, driver.leave_shard());
  if (call.size() != 3) return fail("wrong number of arguments for 'cluster|replicate' command");
  TRY(const cluster::Node* node, node_arg(call, 2, driver));
  const cluster::NodeId id = node->id;
  TRY_DO(driver.shard_voters().check_primary(*node));
  const bool has_keys = driver.slot_keys().shows_any();
  return reply_ok(call, driver.run([&](Cluster& core, Time now, Actions& out) {
    return core.replicate(id, has_keys, now, out);
  }));
}

Result<> cluster_fail_over(Call& call, ClusterDriver& driver) {
  auto kind = cluster::HandoverKind::agreed;
  if (call.size() == 3 && call.is(2, "force")) {
    kind = cluster::HandoverKind::forced;
  } else if (call.size() == 3 && call.is(2, "takeover")) {
    kind = cluster::HandoverKind::takeover;
  } else if (call.size() != 2) {
    return fail(Errc::syntax);
  }
  if (const Result<> ready = node_of(call).search().readiness();
      !ready && kind == cluster::HandoverKind::agreed && node_of(call).policy().is_replica)
    return fail(Errc::custom, ready.error().reply_line() + " Try again when it is ready.");
  return reply_ok(call, driver.shard_voters().fail_over(kind));
}

// The node that already has the highest epoch needs no new one.
Result<> cluster_bump_epoch(Call& call, ClusterDriver& driver) {
  const cluster::Epoch before = driver.state().self().config_epoch;
  bool is_highest = before != cluster::Epoch{};
  for (const auto& [id, node] : driver.state().nodes)
    is_highest &= id == driver.state().id || node.config_epoch < before;
  if (!is_highest)
    TRY_DO(driver.run(
        [](Cluster& core, Time now, Actions& out) { return core.bump_epoch(now, out); }));
  call.reply.simple(fmt::format("{} {}", is_highest ? "STILL" : "BUMPED",
                                number(driver.state().self().config_epoch)));
  return {};
}

Result<> cluster_set_config_epoch(Call& call, ClusterDriver& driver) {
  TRY(const std::int64_t wanted, call.int_arg(2));
  if (wanted < 0) return fail(fmt::format("Invalid config epoch specified: {}", wanted));
  const auto epoch = static_cast<cluster::Epoch>(wanted);
  return reply_ok(call, driver.run([&](Cluster& core, Time now, Actions& out) {
    return core.set_config_epoch(epoch, now, out);
  }));
}

Result<> cluster_save_configuration(Call& call, ClusterDriver& driver) {
  TRY(auto reply, reply_when_saved(call));
  driver.nodes_conf().save(std::move(reply));
  return {};
}

static Result<> reset_if_empty(ClusterDriver& driver, bool is_hard) {
  if (driver.state().self().is_primary() && driver.slot_keys().has_any())
    return fail("CLUSTER RESET can't be called with master nodes containing keys");
  driver.reset(is_hard);
  return {};
}

Result<> cluster_reset(Call& call, ClusterDriver& driver) {
  const bool is_hard = call.size() == 3 && call.is(2, "hard");
  if (call.size() > 3 || (call.size() == 3 && !is_hard && !call.is(2, "soft")))
    return fail(Errc::syntax);
  const bool was_replica = !driver.state().self().is_primary();
  if (!driver.hidden_keys().are_all_that_is_left())
    return reply_after_leaving(call, driver, was_replica, reset_if_empty(driver, is_hard));
  // The node looks empty, but may have the only saved copy of the keys that it has moved away.
  TRY(const DeferredReply client, defer_reply(call));
  driver.hidden_keys().when_that_ends([&driver, client, is_hard] {
    if (!is_there(client)) return;
    answer(client, [done = reset_if_empty(driver, is_hard)](resp::ReplyWriter& reply) {
      done ? reply.ok() : reply.error(done.error());
    });
  });
  return {};
}

Result<> cluster_set_slot(Call& call, ClusterDriver& driver) {
  TRY(const cluster::Slot slot, slot_arg(call, 2));
  using Action = cluster::SetSlotAction;
  // Clients of Valkey may append TIMEOUT and the time that replicas have to confirm.
  const bool has_timeout = call.size() > 5 && call.is(call.size() - 2, "timeout");
  Duration patience = NodesConf::kReplicaAnswerTime;
  if (has_timeout) {
    TRY(const std::int64_t timeout, call.int_arg(call.size() - 1));
    if (timeout < 0) return fail("timeout is negative");
    patience = std::chrono::milliseconds(std::min(timeout, kTimeoutMaxMs));
  }
  const std::size_t size = call.size() - (has_timeout ? 2 : 0);
  const std::optional<Action> action = set_slot_action(call, size);
  if (!action)
    return fail("Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
  const bool opens = action == Action::migrating || action == Action::importing;
  if (opens && driver.node().active_site().is_on())
    return fail("Slots of an active site cannot be moved key by key. Use CLUSTER MIGRATESLOTS");
  cluster::NodeId other;
  if (size == 5) {
    const auto id = cluster::NodeId::parse(call.arg(4));
    if (!id || !driver.state().find(*id))
      return fail(fmt::format("{} {}",
                              action == Action::node ? "Unknown node" : "I don't know about node",
                              call.arg(4).substr(0, 128)));
    other = *id;
  }
  if (driver.slot_migrations().leaving().has(slot) ||
      driver.slot_migrations().target().slots().has(slot))
    return fail(
        fmt::format("Slot {} is being migrated. To cancel the migration, send CLUSTER "
                    "CANCELSLOTMIGRATIONS to its primary",
                    slot));
  // A primary that gave away its last slot may already be a replica of the slot's new owner. Then
  // nothing is left to do.
  const cluster::Node* owner = driver.state().owner(slot);
  const bool is_so = action == Action::node && owner != nullptr && owner->id == other;
  if (is_so && !driver.state().self().is_primary()) return reply_ok(call, {});
  TRY(const bool was_left,
      action == Action::importing ? driver.leftover_keys().make_room(slot) : Result<bool>(false));
  const bool has_keys = driver.has_keys(slot);
  // A tool sends several of these commands for each slot. If keys are about to leave, a restarted
  // node must know where they went, so that change is not postponed.
  has_keys&& action == Action::migrating ? driver.nodes_conf().flush()
                                         : driver.nodes_conf().gather();
  TRY_DO(driver.run([&](Cluster& core, Time now, Actions& out) {
    return core.set_slot(slot, *action, other, has_keys, now, out);
  }));
  if (action == Action::migrating && lacks_functions(node_of(call), *driver.state().find(other)))
    return reply_behind_functions(call, driver, *driver.state().find(other), patience);
  // Reply only when this is on disk. Other nodes learn that a slot is ours when it is on our disk,
  // and should know it before the client asks them. After a crash, arriving keys must not be
  // mistaken for leftovers. A replica that takes over during the move must know of it, too.
  const bool is_ours = action == Action::node && other == driver.state().id;
  if (!is_ours && !was_left && are_open_slots_known(driver.state())) return reply_ok(call, {});
  TRY(auto reply, reply_when_saved(call));
  driver.nodes_conf().when_known(patience, std::move(reply));
  return {};
}

}  // namespace banyan::node
