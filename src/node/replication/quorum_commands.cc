// QUORUM: what the voters of a group ask each other (repl-ack-mode quorum).
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/replication/quorum_group.h"
#include "node/replication/replication.h"

namespace banyan::node {

using namespace commands;

namespace {

constexpr std::size_t kAddressMax = 300;

// The core is the main worker's.
Result<> ask(Call& call, quorum_mode::Event question) {
  Node& node = node_of(call);
  if (!node.replication().quorum().is_on())
    return fail("repl-ack-mode of this server is not quorum");
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, question = std::move(question)]() mutable {
    const Worker::Inside inside(node.main_worker());
    node.replication().quorum().ask(client, std::move(question));
  });
  return {};
}

Result<quorum_mode::Promise> parse_promise(const Call& call) {
  const auto epoch = quorum::parse_epoch(call.arg(2));
  if (!epoch || *epoch == quorum::Epoch{}) return fail("invalid epoch");
  if (call.arg(3).empty() || call.arg(3).size() > kAddressMax) return fail("invalid address");
  return quorum_mode::Promise{*epoch, std::string(call.arg(3))};
}

Result<> leads(Call& call) {
  quorum_mode::LeaderHeard heard;
  TRY(heard.leader, parse_promise(call));
  const auto end = replication::parse_offset(call.arg(4));
  if (!end) return fail(Errc::not_an_integer);
  heard.end = *end;
  return ask(call, std::move(heard));
}

Result<> promise(Call& call) {
  quorum_mode::PromiseAsked asked;
  TRY(asked.wanted, parse_promise(call));
  return ask(call, std::move(asked));
}

Result<> state(Call& call) { return ask(call, quorum_mode::StateAsked{}); }

constexpr Flag kFlags = Flag::admin | Flag::no_script | Flag::no_multi | Flag::stale;

constexpr CommandSpec kSubcommands[] = {
    {.name = "quorum|leads",
     .summary = "A voter tells that it leads.",
     .complexity = "O(N) with N voters",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(5),
     .flags = kFlags,
     .syntax = "epoch address offset",
     .run = leads},
    {.name = "quorum|promise",
     .summary = "A voter that is to lead asks this one to follow no earlier leader.",
     .complexity = "O(N) with N voters",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(4),
     .flags = kFlags,
     .syntax = "epoch address",
     .run = promise},
    {.name = "quorum|state",
     .summary = "What this voter has promised, and how far its data go.",
     .complexity = "O(1)",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(2),
     .flags = kFlags,
     .run = state},
};
static_assert(valid(kSubcommands));

constexpr CommandSpec kTable[] = {
    {.name = "quorum",
     .summary = "What the voters of a group with repl-ack-mode quorum ask each other.",
     .complexity = "Depends on the subcommand.",
     .since = "7.2.0",
     .group = Group::server,
     .arity = at_least(2),
     .subcommands = kSubcommands},
};
static_assert(valid(kTable));

}  // namespace

Family quorum_commands() { return kTable; }

}  // namespace banyan::node
