// REPLICAOF, SLAVEOF, FAILOVER, PSYNC, SYNC, REPLCONF, ROLE, LEASE, WAIT, WAITAOF.
#include "dispatch/handlers.h"
#include "dispatch/scripts.h"
#include "node/clients/access.h"
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/info.h"
#include "node/log/await_copies.h"
#include "node/replication/replication.h"
#include "node/search/search_driver.h"
#include "node/storage/persistence.h"

namespace banyan::node {

using namespace commands;

namespace {

std::vector<std::string> words_of(const Call& call, std::size_t from) {
  return {call.words.begin() + static_cast<std::ptrdiff_t>(from), call.words.end()};
}

Result<> replicaof(Call& call) {
  Node& node = node_of(call);
  if (node.cluster_driver() != nullptr) return fail("REPLICAOF not allowed in cluster mode.");
  std::optional<replication::Address> primary;
  if (!call.is(1, "no") || !call.is(2, "one")) {
    const auto port = parse_int(call.arg(2));
    if (!port || *port < 0 || *port > 65535) return fail("Invalid master port");
    primary = replication::Address{std::string(call.arg(1)), static_cast<int>(*port)};
  }
  TRY(const DeferredReply client, defer_reply(call));
  const std::string user = describe_client(*static_cast<ClientSession&>(call.session).connection,
                                           client.worker->loop().now());
  // Sentinels of all makes name their connections so.
  const auto order = call.session.name.starts_with("sentinel-") ? replication::Order::failover
                                                                : replication::Order::person;
  node.env().main_loop().post([&node, client, primary, user, order] {
    const Worker::Inside inside(node.main_worker());
    if (node.replication().failover().core().is_on())
      return answer_error(client, "ERR REPLICAOF not allowed while failing over.");
    // A Sentinel's primary may be a voter that only waits for this one. A leader announces itself.
    if (primary && order == replication::Order::failover && node.replication().quorum().is_on() &&
        node.persistence().directory().is_restoring())
      return answer_error(client, "ERR REPLICAOF not allowed while this voter restores a backup.");
    node.main_worker().alone([&] {
      if (is_there(client))
        node.replication().follow(primary, fmt::format("requested by the client '{}'", user),
                                  order);
    });
    answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
  });
  return {};
}

Result<replication::failover::Request> failover_request(const Call& call) {
  replication::failover::Request request;
  for (std::size_t i = 1; i < call.size(); ++i) {
    if (call.is(i, "timeout") && i + 1 < call.size() && !request.timeout) {
      const auto timeout_ms = parse_int(call.arg(++i));
      if (!timeout_ms) return fail(Errc::not_an_integer);
      if (*timeout_ms <= 0) return fail("FAILOVER timeout must be greater than 0");
      constexpr std::int64_t kTimeoutMsMax = std::int64_t{1} << 42;
      request.timeout = std::chrono::milliseconds(std::min(*timeout_ms, kTimeoutMsMax));
    } else if (call.is(i, "to") && i + 2 < call.size() && !request.target) {
      const auto port = parse_int(call.arg(i + 2));
      if (!port || *port != static_cast<int>(*port)) return fail(Errc::not_an_integer);
      request.target = {std::string(call.arg(i + 1)), static_cast<int>(*port)};
      i += 2;
    } else if (call.is(i, "force") && !request.is_forced) {
      request.is_forced = true;
    } else {
      return fail(Errc::syntax);
    }
  }
  return request;
}

bool follows_without_vote(const Replication& ours, const replication::Address& address) {
  return ours.quorum().is_on() && std::ranges::any_of(ours.replicas().all(), [&](const auto& each) {
           const replication::ReplicaFeed& replica = each.second->core();
           return replica.ip() == address.host &&
                  replica.profile().listening_port == address.port &&
                  ours.quorum().voter_of(replica) == nullptr;
         });
}

Result<> begin_failover(Call& call) {
  if (node_of(call).cluster_driver() != nullptr)
    return fail("FAILOVER not allowed in cluster mode. Use CLUSTER FAILOVER command instead.");
  const bool aborts = call.size() == 2 && call.is(1, "abort");
  replication::failover::Request request;
  if (!aborts) {
    TRY(request, failover_request(call));
  }
  Node& node = node_of(call);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, request, aborts] {
    const Worker::Inside inside(node.main_worker());
    PlannedFailover& failover = node.replication().failover();
    Result<> done;
    // The new primary inherits the lease, so a primary without one cannot hand over.
    if (node.policy().lease.is_over(node.main_worker().loop().precise_now()))
      return answer_error(client, "NOREPLICAS The lease of this primary is over.");
    if (request.target && follows_without_vote(node.replication(), *request.target))
      return answer_error(client, "ERR FAILOVER target replica is not a voter.");
    node.main_worker().alone([&] {
      if (is_there(client)) done = aborts ? failover.abort() : failover.begin(request);
    });
    if (!done) return answer_error(client, done.error().reply_line());
    answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
  });
  return {};
}

// PSYNC and SYNC: the connection becomes a replica's.
Result<> become_replica(Call& call) {
  if (call.session.kind != SessionKind::normal)
    return fail("only a client connection can become a replication link");
  Connection& connection = *static_cast<ClientSession&>(call.session).connection;
  if (call.is(0, "psync") && call.size() > 2 && !parse_int(call.arg(2))) {
    connection.worker().logger().warning(
        "Refused PSYNC from {}, because its offset is not an integer.",
        connection.peer().to_string());
    return fail(Errc::not_an_integer);
  }
  connection.worker().dispatcher().defer_reply();
  connection.hand_over(words_of(call, 0));
  return {};
}

// REPLCONF BACKUP age max-age log-age, or REPLCONF BACKUP NONE.
Result<> note_backup(Call& call) {
  Replication::BackupReport report;
  if (call.size() == 5) {
    std::array<std::int64_t, 3> ages{};
    for (std::size_t i = 0; i < ages.size(); ++i) {
      TRY(ages.at(i), call.int_arg(i + 2));
      if (ages.at(i) < 0 || ages.at(i) > INT32_MAX) return fail(Errc::out_of_range);
    }
    report = {{ages[0], ages[1], ages[2]}, worker_of(call).loop().now()};
  } else if (call.size() != 3 || !call.is(2, "none")) {
    return fail(Errc::syntax);
  }
  Node& node = node_of(call);
  node.env().main_loop().post([&node, report] {
    const Worker::Inside inside(node.main_worker());
    node.replication().backup_report() = report;
  });
  call.reply.ok();
  return {};
}

Result<> replconf(Call& call) {
  if (call.session.kind != SessionKind::normal) return {};
  if (call.size() > 1 && call.is(1, "backup")) return note_backup(call);
  if (call.size() > 1 && call.is(1, "hot")) return list_hot_keys(call);
  Node& node = node_of(call);
  Connection& connection = *static_cast<ClientSession&>(call.session).connection;
  replication::feed::Actions actions;
  connection.feed_core().on(
      replication::feed::ReplConf{words_of(call, 1), node.log().next().bytes()},
      connection.worker().loop().now(), actions);
  for (const replication::feed::Action& action : actions) {
    if (const auto* line = std::get_if<replication::feed::SendLine>(&action)) {
      call.reply.raw(line->text);
      call.reply.raw("\r\n");
    } else if (std::holds_alternative<replication::feed::PassAckRequest>(action)) {
      node.env().main_loop().post([&node] { node.replication().downstream().pass_ack_request(); });
    }
  }
  return {};
}

// A Sentinel compares the reply with its own end of the connection, to find a TCP proxy.
Result<> tell_peer(Call& call) {
  const Connection* const connection = static_cast<ClientSession&>(call.session).connection;
  if (connection == nullptr)
    return fail("LEASE can only be sent by a Sentinel on its own connection");
  call.reply.array(2);
  call.reply.bulk(connection->peer().host);
  call.reply.integer(connection->peer().port);
  return {};
}

Result<> tell_floor(Call& call) {
  const std::optional<quorum::Position> floor = node_of(call).replication().bounded_lag().floor();
  call.reply.bulk(floor ? floor->text() : "");
  return {};
}

Result<> hear_of_floor(Call& call) {
  const std::optional<quorum::Position> floor = quorum::Position::parse(call.arg(2));
  if (!floor) return fail("invalid lag floor");
  Node& node = node_of(call);
  node.env().main_loop().post([&node, former = *floor] {
    const Worker::Inside inside(node.main_worker());
    node.replication().guardian().hear_of_floor(former);
    node.replication().bounded_lag().look();
  });
  call.reply.ok();
  return {};
}

Result<> hear_of_forgotten_floor(Call& call) {
  if (call.arg(2).size() != replication::kReplidSize) return fail("invalid id of a Sentinel");
  Node& node = node_of(call);
  node.env().main_loop().post([&node, sentinel = std::string(call.arg(2))] {
    const Worker::Inside inside(node.main_worker());
    node.replication().guardian().hear_of_forgotten_floor(sentinel);
    node.replication().bounded_lag().look();
  });
  call.reply.ok();
  return {};
}

Result<> hear_of_loading(Call& call) {
  const std::int64_t port = parse_int(call.arg(3)).value_or(0);
  if (port <= 0 || port > 65535) return fail("invalid port");
  Node& node = node_of(call);
  node.env().main_loop().post(
      [&node, member = replication::Address{std::string(call.arg(2)), static_cast<int>(port)}] {
        const Worker::Inside inside(node.main_worker());
        node.replication().guardian().hear_of_loading(member);
      });
  call.reply.ok();
  return {};
}

// A Sentinel regards this node as the primary, and returns the stamp of our last answer.
Result<> lease(Call& call) {
  if (call.size() == 2 && equals_ignoring_case(call.arg(1), "peer")) return tell_peer(call);
  if (call.size() == 2 && call.is(1, "floor")) return tell_floor(call);
  if (call.size() == 3 && call.is(1, "floor")) return hear_of_floor(call);
  if (call.size() == 3 && call.is(1, "forgot")) return hear_of_forgotten_floor(call);
  if (call.size() != 4) return fail("wrong number of arguments for 'lease' command");
  if (call.is(1, "loading")) return hear_of_loading(call);
  const auto voters = parse_int(call.arg(2)), stamp = parse_int(call.arg(3));
  if (!voters || !stamp) return fail(Errc::not_an_integer);
  constexpr std::int64_t kVotersMax = 1'000'000;
  if (call.arg(1).size() != replication::kReplidSize || *voters < 1 || *voters > kVotersMax ||
      *stamp < 0)
    return fail("LEASE can only be sent by a Sentinel on its own connection");
  const PrimaryLease::Answer answer = node_of(call).replication().lease().hear(
      std::string(call.arg(1)), static_cast<std::size_t>(*voters), Instant(Duration(*stamp)),
      worker_of(call).loop().precise_now());
  call.reply.array(2);
  call.reply.integer(answer.stamp.time_since_epoch().count());
  call.reply.integer(std::chrono::duration_cast<std::chrono::milliseconds>(answer.length).count());
  return {};
}

Result<> role(Call& call) {
  const Replication& replication = node_of(call).replication();
  if (replication.is_replica() || loads_as_replica(node_of(call))) {
    const replication::ReplicaLink& link = replication.upstream().link();
    const config::Replication& settings = node_of(call).settings().replication;
    const replication::Address primary =
        link.primary().value_or(replication::Address{settings.primary_host, settings.primary_port});
    call.reply.array(5);
    call.reply.bulk("slave");
    call.reply.bulk(primary.host);
    call.reply.integer(primary.port);
    // In Redis, building the indexes is a part of loading. Clients avoid the replica meanwhile.
    const Bytes state = link.primary() ? replication::role_name(link.state()) : "connect";
    const bool is_building = state == "connected" && node_of(call).search().census().reloading != 0;
    call.reply.bulk(is_building ? "sync" : state);
    call.reply.integer(link.position() ? link.position()->offset : -1);
    return {};
  }
  std::vector<const Feed*> online;
  for (const auto& [id, feed] : replication.replicas().all())
    if (feed->core().state() == replication::ReplicaFeed::State::online)
      online.push_back(feed.get());
  call.reply.array(3);
  call.reply.bulk("master");
  call.reply.integer(node_of(call).log().next().bytes());
  call.reply.array(online.size());
  for (const Feed* feed : online) {
    call.reply.array(3);
    call.reply.bulk(feed->core().ip());
    call.reply.bulk(std::to_string(feed->core().profile().listening_port));
    call.reply.bulk(std::to_string(feed->core().acked()));
  }
  return {};
}

Result<> wait_for_copies(Call& call, std::size_t copies_at, bool on_disk, bool local_disk) {
  Node& node = node_of(call);
  const auto copies = parse_int(call.arg(copies_at));
  if (!copies) return fail(Errc::not_an_integer);
  if (on_disk && *copies < 0) return fail("value is out of range, must be positive");
  const auto timeout = parse_int(call.arg(copies_at + 1));
  if (!timeout) return fail("timeout is not an integer or out of range");
  if (*timeout < 0) return fail("timeout is negative");
  constexpr std::int64_t kTimeoutMsMax = std::int64_t{1} << 50;
  if (*timeout > kTimeoutMsMax) return fail("timeout is out of range");
  if (node.policy().is_replica)
    return fail(on_disk ? "WAITAOF cannot be used with replica instances. Please also note that "
                          "writes to replicas are just local and are not propagated."
                        : "WAIT cannot be used with replica instances. Please also note that since "
                          "Redis 4.0 if a replica is configured to be writable (which is not the "
                          "default) writes to replicas are just local and are not propagated.");
  if (dispatch::dispatcher_of(call).scripts().is_running()) {
    // It runs alone, or on the only worker.
    const log::Release reached =
        node.acknowledgements().reached({.offset = log::Offset(call.session.last_write_offset),
                                         .copies_on_disk = on_disk,
                                         .local_disk = local_disk});
    write_copies(call.reply, reached, on_disk);
    return {};
  }
  TRY(const DeferredReply client, defer_reply(call));
  const log::Need need{.offset = log::Offset(call.session.last_write_offset),
                       .copies = static_cast<std::size_t>(std::max<std::int64_t>(*copies, 0)),
                       .copies_on_disk = on_disk,
                       .local_disk = local_disk,
                       .deadline = *timeout == 0
                                       ? std::nullopt
                                       : std::optional(client.worker->loop().precise_now() +
                                                       std::chrono::milliseconds(*timeout))};
  await_copies(call, client, node.acknowledgements(), need,
               "UNBLOCKED force unblock from blocking operation, instance state changed "
               "(master -> replica?)");
  return {};
}

Result<> wait(Call& call) { return wait_for_copies(call, 1, false, false); }

Result<> waitaof(Call& call) {
  const auto local = parse_int(call.arg(1));
  if (!local || *local < 0 || *local > 1)
    return fail("value is out of range, must be between 0 and 1");
  if (*local == 1 && !node_of(call).settings().persistence.append_only)
    return fail(std::string(kNoLocalFile));
  return wait_for_copies(call, 2, true, *local == 1);
}

constexpr Flag kAdmin = Flag::admin | Flag::no_script;

constexpr CommandSpec kTable[] = {
    {.name = "failover",
     .summary = "Hands this primary's role to one of its replicas, without losing a write.",
     .complexity = "O(1)",
     .since = "6.2.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = kAdmin | Flag::stale | Flag::ends_batch,
     .syntax = "[TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]",
     .run = begin_failover},
    {.name = "lease",
     .summary =
         "An internal command with which a Sentinel renews a primary's lease to accept writes.",
     .complexity = "O(N) with N Sentinels",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = kAdmin | Flag::stale | Flag::no_multi,
     .syntax = "sentinel-id voters stamp | PEER | FLOOR [position] | FORGOT id | LOADING host port",
     .run = lease},
    {.name = "psync",
     .summary =
         "An internal command with which a replica requests a partial or full synchronisation.",
     .complexity = "O(1), and the cost of a snapshot",
     .since = "2.8.0",
     .group = Group::server,
     .arity = at_least(3),
     .flags = kAdmin | Flag::no_async_loading | Flag::no_multi | Flag::ends_batch,
     .syntax = "replicationid offset",
     .run = become_replica},
    {.name = "replconf",
     .summary =
         "An internal command that configures a replication link and carries acknowledgements.",
     .complexity = "O(1)",
     .since = "3.0.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = kAdmin | Flag::loading | Flag::stale | Flag::allow_busy,
     .run = replconf},
    {.name = "replicaof",
     .summary = "Makes this server a replica of another server, or a primary again.",
     .complexity = "O(1)",
     .since = "5.0.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kAdmin | Flag::no_async_loading | Flag::stale | Flag::ends_batch,
     .syntax = "<host port|NO ONE>",
     .run = replicaof},
    {.name = "role",
     .summary = "Returns the replication role of this server and the state of its links.",
     .complexity = "O(1)",
     .since = "2.8.12",
     .group = Group::server,
     .arity = exactly(1),
     .flags = Flag::no_script | Flag::loading | Flag::stale | Flag::fast | Flag::sentinel |
              Flag::exclusive,
     .categories = Category::admin | Category::dangerous,
     .run = role},
    {.name = "slaveof",
     .summary = "Makes this server a replica of another server, or a primary again.",
     .complexity = "O(1)",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(3),
     .flags = kAdmin | Flag::no_async_loading | Flag::stale | Flag::ends_batch,
     .syntax = "<host port|NO ONE>",
     .deprecated_since = "5.0.0",
     .replaced_by = "REPLICAOF",
     .run = replicaof},
    {.name = "sync",
     .summary = "An internal command with which an old replica requests all data and the writes "
                "that follow.",
     .complexity = "O(N) with N keys",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(1),
     .flags = kAdmin | Flag::no_async_loading | Flag::no_multi | Flag::ends_batch,
     .run = become_replica},
    {.name = "wait",
     .summary = "Waits until replicas have this client's writes.",
     .complexity = "O(1)",
     .since = "3.0.0",
     .group = Group::generic,
     .arity = exactly(3),
     .flags = Flag::blocking | Flag::ends_batch,
     .categories = Category::connection,
     .syntax = "numreplicas timeout",
     .tips = "request_policy:all_shards,response_policy:agg_min",
     .run = wait},
    {.name = "waitaof",
     .summary = "Waits until this client's writes are on disk, locally and on replicas.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::generic,
     .arity = exactly(4),
     .flags = Flag::blocking | Flag::ends_batch,
     .categories = Category::connection,
     .syntax = "numlocal numreplicas timeout",
     .tips = "request_policy:all_shards,response_policy:agg_min",
     .run = waitaof},
};
static_assert(valid(kTable));

}  // namespace

Family replication_commands() { return kTable; }

}  // namespace banyan::node
