// The SENTINEL subcommands that show groups.
#include <algorithm>

#include "node/clients/deferred.h"
#include "node/sentinel/handlers.h"
#include "node/sentinel/replies.h"

namespace banyan::node {

using namespace commands;
using sentinel::Peer;
using sentinel::Sentinel;

namespace {

Result<> reply_peers(Call& call, std::list<Peer> sentinel::Group::* peers) {
  TRY(const sentinel::Group* group, group_of(call));
  std::vector<const Peer*> shown;
  for (const Peer& each : group->*peers) {
    // During a failover, the new primary has already swapped places with the old one.
    const Peer& peer = &each == &group->leader() ? group->primary : each;
    // A replica may be configured as not announced.
    if (!peer.info || peer.info->is_announced) shown.push_back(&peer);
  }
  call.reply.array(shown.size());
  for (const Peer* peer : shown) reply_peer(call.reply, driver_of(call).sentinel(), *group, *peer);
  return {};
}

}  // namespace

Result<const sentinel::Group*> group_of(Call& call) {
  for (const sentinel::Group& group : driver_of(call).sentinel().groups())
    if (group.settings.name == call.arg(2)) return &group;
  return fail("No such master with that name");
}

Result<> sentinel_master(Call& call) {
  TRY(const sentinel::Group* group, group_of(call));
  reply_peer(call.reply, driver_of(call).sentinel(), *group, group->leader());
  return {};
}

Result<> sentinel_masters(Call& call) {
  const Sentinel& sentinel = driver_of(call).sentinel();
  call.reply.array(sentinel.groups().size());
  for (const sentinel::Group& group : sentinel.groups())
    reply_peer(call.reply, sentinel, group, group.leader());
  return {};
}

Result<> sentinel_replicas(Call& call) { return reply_peers(call, &sentinel::Group::replicas); }
Result<> sentinel_sentinels(Call& call) { return reply_peers(call, &sentinel::Group::sentinels); }

// While a primary is being replaced, the reply waits for a moment: a client sent to the old one
// could write data there that will be lost.
Result<> sentinel_get_address(Call& call) {
  SentinelDriver& driver = driver_of(call);
  const auto reply_address = [&driver, name = std::string(call.arg(2))](resp::ReplyWriter& reply) {
    const auto& groups = driver.sentinel().groups();
    const auto group = std::ranges::find_if(
        groups, [&](const sentinel::Group& each) { return each.settings.name == name; });
    if (group == groups.end()) return reply.null_array();
    const sentinel::Address address = driver.sentinel().self().told(group->current_primary());
    reply.array(2);
    reply.bulk(address.host);
    reply.bulk(std::to_string(address.port));
  };
  if (driver.is_settled(call.arg(2))) {
    reply_address(call.reply);
    return {};
  }
  TRY(const DeferredReply client, defer_reply(call));
  driver.when_settled(std::string(call.arg(2)),
                      [client, reply_address] { answer(client, reply_address); });
  return {};
}

Result<> sentinel_check_quorum(Call& call) {
  TRY(const sentinel::Group* group, group_of(call));
  TRY(const std::string text, check_quorum(*group));
  call.reply.simple(text);
  return {};
}

Result<> sentinel_info_cache(Call& call) {
  const Sentinel& sentinel = driver_of(call).sentinel();
  const std::span<const Bytes> names = call.words.subspan(2);
  const auto reply_info = [&](const Peer& peer) {
    call.reply.array(2);
    if (!peer.info) {
      call.reply.integer(0);
      return call.reply.null();
    }
    call.reply.integer(milliseconds(sentinel.awake_now() - peer.info_at));
    call.reply.bulk(peer.info_text);
  };
  const auto is_wanted = [&](const sentinel::Group& group) {
    return std::ranges::find(names, group.settings.name) != names.end();
  };
  call.reply.array(2 *
                   static_cast<std::size_t>(std::ranges::count_if(sentinel.groups(), is_wanted)));
  for (const sentinel::Group& group : sentinel.groups()) {
    if (!is_wanted(group)) continue;
    call.reply.bulk(group.settings.name);
    call.reply.array(1 + group.replicas.size());
    reply_info(group.primary);
    for (const Peer& peer : group.replicas) reply_info(peer);
  }
  return {};
}

Result<> sentinel_my_id(Call& call) {
  call.reply.bulk(driver_of(call).sentinel().self().run_id);
  return {};
}

Result<> sentinel_pending_scripts(Call& call) {
  const Sentinel& sentinel = driver_of(call).sentinel();
  const auto& scripts = sentinel.self().scripts.all();
  call.reply.array(scripts.size());
  for (const sentinel::Script& script : scripts) {
    call.reply.map(5);
    call.reply.bulk("argv");
    call.reply.array(script.words.size());
    for (const std::string& word : script.words) call.reply.bulk(word);
    const Duration age = sentinel.awake_now() - script.since;
    const auto field = [&](Bytes name, Bytes value) {
      call.reply.bulk(name);
      call.reply.bulk(value);
    };
    field("flags", script.is_running ? "running" : "scheduled");
    field("pid", std::to_string(script.process));
    field(script.is_running ? "run-time" : "run-delay",
          std::to_string(milliseconds(script.is_running ? age : std::max(-age, Duration{}))));
    field("retry-num", std::to_string(script.runs));
  }
  return {};
}

}  // namespace banyan::node
