// Plays about what concerns the whole node: its role, pauses, clients that hear nothing.
#include <fmt/format.h>

#include "sim/worlds/replication/replication_checker.h"
#include "sim/worlds/server/workers_scene.h"

namespace banyan::sim {
namespace {

RespClient::Words follow(NodeId primary) {
  if (primary == NodeId::none) return {"REPLICAOF", "NO", "ONE"};
  return {"REPLICAOF", ip_of(primary), std::to_string(ServerNode::kPort)};
}

// Exchanges the roles of two nodes, while a command on the old primary waits to run alone.
void demote_during_a_flush(Scene& s, NodeId primary, NodeId follower) {
  RespClient &operator_here = s.client_of(primary), &operator_there = s.client_of(follower);
  RespClient& writer = s.client_of(primary);
  static_cast<void>(writer.call({"MSET", "a", "1", "b", "2"}));
  s.wait_in_step(primary, follower);
  static_cast<void>(operator_there.call(follow(NodeId::none)));
  const RespClient::Words choices[] = {{"FLUSHALL"}, {"FLUSHDB"}, {"SWAPDB", "0", "1"}};
  const RespClient::Ticket demoted = operator_here.ask(follow(follower));
  s.moment();
  const RespClient::Ticket flushed = writer.ask(choices[s.rng.below(std::size(choices))]);
  static_cast<void>(operator_here.reply(demoted));
  static_cast<void>(writer.reply(flushed));
  s.wait_in_step(follower, primary);
}

// A node that has become a replica changes nothing by itself any more, even if a command was in
// progress.
void a_replica_is_as_its_primary(Scene& s) {
  NodeId primary = s.node, follower = s.replica;
  for (int round = 0; round < 8; ++round) {
    demote_during_a_flush(s, primary, follower);
    if (s.stage.is_over()) return;
    s.expect(digest_of(find_server(s.stage.world(), primary)->keyspace()) ==
                 digest_of(find_server(s.stage.world(), follower)->keyspace()),
             "a replica is in step with its primary and holds other data");
    std::swap(primary, follower);
  }
}

// When CLIENT PAUSE WRITE has answered, nothing changes until the pause is over.
void a_pause_holds_all_writes(Scene& s) {
  RespClient& pauser = s.client();
  for (int i = 0; i < 2; ++i) {
    s.stage.act([&s, i] {
      RespClient& writer = s.client();
      for (int n = 0; n < 10; ++n) {
        if (s.rng.chance(0.5)) {
          static_cast<void>(writer.call({"FLUSHALL"}));
        } else {
          static_cast<void>(writer.ask({"MULTI"}));
          static_cast<void>(writer.ask({"SET", std::to_string(i), std::to_string(n)}));
          static_cast<void>(writer.ask({"DBSIZE"}));
          static_cast<void>(writer.call({"EXEC"}));
        }
      }
    });
  }
  const auto look = [&] { return pauser.call({"MGET", "0", "1"}); };
  for (int round = 0; round < 5; ++round) {
    s.moment();
    static_cast<void>(pauser.call({"CLIENT", "PAUSE", "100000", "WRITE"}));
    const resp::Value before = look();
    s.stage.pause(1ms);
    s.expect(look() == before, "data changed while CLIENT PAUSE WRITE was in force");
    static_cast<void>(pauser.call({"CLIENT", "UNPAUSE"}));
  }
}

// WAIT ends when the node can have no copies any more.
void wait_ends_with_the_role(Scene& s) {
  RespClient &writer = s.client(), &operator_here = s.client();
  for (int round = 0; round < 5; ++round) {
    static_cast<void>(writer.call({"SET", "x", "y"}));
    const RespClient::Ticket demoted = operator_here.ask(follow(s.replica));
    s.moment();
    const RespClient::Ticket waited = writer.ask({"WAIT", "9", "0"});
    static_cast<void>(operator_here.reply(demoted));
    static_cast<void>(writer.reply(waited));
    static_cast<void>(operator_here.call(follow(NodeId::none)));
    if (!writer.is_connected()) writer.connect(s.node, ServerNode::kPort);
  }
}

// CLIENT REPLY SKIP silences the next reply, also one that comes late.
void a_skipped_reply_does_not_come(Scene& s) {
  RespClient& client = s.client();
  const RespClient::Words late[] = {
      {"WAIT", "1", "1"}, {"CONFIG", "SET", "maxclients", "5000"}, follow(NodeId::none)};
  for (const RespClient::Words& words : late) {
    client.say({"CLIENT", "REPLY", "SKIP"});
    client.say(words);
    s.expect(client.call({"ECHO", "x"}).text == "x",
             "CLIENT REPLY SKIP did not silence " + words[0]);
  }
}

constexpr Play kRolePlays[] = {
    {"a replica is as its primary", a_replica_is_as_its_primary, true},
    {"a pause holds all writes", a_pause_holds_all_writes},
    {"WAIT ends with the role", wait_ends_with_the_role},
    {"a skipped reply does not come", a_skipped_reply_does_not_come},
};

}  // namespace

std::span<const Play> plays_about_roles() { return kRolePlays; }

bool Scene::has_caught_up(NodeId primary, NodeId follower) {
  server::Server* const above = find_server(stage.world(), primary);
  server::Server* const below = find_server(stage.world(), follower);
  if (!above || !below || !below->replication().is_link_up() || !below->log().active())
    return false;
  return above->log().next() == below->log().next() &&
         above->log_history().now().id == below->log_history().now().id;
}

void Scene::wait_in_step(NodeId primary, NodeId follower) {
  stage.wait_until("two nodes to be in step", [this, primary, follower] {
    return has_caught_up(primary, follower) && !stage.world().env(primary).is_in_step() &&
           !stage.world().env(follower).is_in_step();
  });
}

}  // namespace banyan::sim
