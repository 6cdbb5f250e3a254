// QUORUM: the requests that the voters of a group send to each other (repl-ack-mode quorum).
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/replication/quorum_group.h"
#include "node/replication/replication.h"
#include "node/storage/persistence.h"

namespace banyan::node {

using namespace commands;

namespace {

// Passes the request to the main worker, which owns the core.
Result<> ask(Call& call, quorum_mode::Event question, bool is_short) {
  Node& node = node_of(call);
  if (node.policy().loading) {
    if (!node.persistence().directory().is_restoring()) return fail(Errc::loading);
    return fail(Errc::custom, std::string(kVoterRestores));
  }
  if (!node.replication().quorum().is_on())
    return fail("this server is not in quorum mode (see repl-ack-mode)");
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, is_short, question = std::move(question)]() mutable {
    const Worker::Inside inside(node.main_worker());
    node.replication().quorum().ask(client, std::move(question), is_short);
  });
  return {};
}

Result<quorum_mode::Promise> parse_promise(const Call& call, std::size_t at) {
  const auto epoch = quorum_mode::parse_voter_epoch(call.arg(at));
  if (!epoch || *epoch == quorum::Epoch{}) return fail("invalid epoch");
  if (!quorum_mode::is_voter_name(call.arg(at + 1))) return fail("invalid address");
  return quorum_mode::Promise{*epoch, std::string(call.arg(at + 1))};
}

Result<quorum_mode::LeaderHeard> parse_leader(const Call& call, std::size_t at) {
  quorum_mode::LeaderHeard heard;
  TRY(heard.leader, parse_promise(call, at));
  const auto end = replication::parse_offset(call.arg(at + 2));
  if (!end) return fail(Errc::not_an_integer);
  heard.end = *end;
  return heard;
}

Result<> leads(Call& call) {
  TRY(quorum_mode::LeaderHeard heard, parse_leader(call, 2));
  return ask(call, std::move(heard), true);
}

Result<> promise(Call& call) {
  quorum_mode::PromiseAsked asked;
  TRY(asked.wanted, parse_promise(call, 2));
  return ask(call, std::move(asked), true);
}

Result<> state(Call& call) { return ask(call, quorum_mode::StateAsked{}, true); }

Result<> ask_in_group(Call& call) {
  std::optional<quorum_mode::Roster> roster = quorum_mode::parse_roster(call.arg(6));
  if (!roster) return fail("invalid roster");
  if (call.is(2, "state"))
    return ask(call, quorum_mode::StateAsked{.asker = std::string(call.arg(4)), .roster = roster},
               false);
  if (!call.is(2, "promise") && !call.is(2, "leads")) return fail(Errc::syntax);
  TRY(quorum_mode::LeaderHeard heard, parse_leader(call, 3));
  heard.roster = roster;
  if (call.is(2, "leads")) return ask(call, std::move(heard), false);
  return ask(call, quorum_mode::PromiseAsked{.wanted = heard.leader, .roster = roster}, false);
}

constexpr Flag kFlags =
    Flag::admin | Flag::no_script | Flag::no_multi | Flag::stale | Flag::loading;

constexpr CommandSpec kSubcommands[] = {
    {.name = "quorum|group",
     .summary = "An internal request between voters that also carries the sender's list of voters.",
     .complexity = "O(N) with N voters",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(7),
     .flags = kFlags,
     .syntax = "<STATE|PROMISE|LEADS> epoch name offset roster",
     .run = ask_in_group},
    {.name = "quorum|leads",
     .summary = "An internal command with which a voter announces that it is the leader.",
     .complexity = "O(N) with N voters",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(5),
     .flags = kFlags,
     .syntax = "epoch address offset",
     .run = leads},
    {.name = "quorum|promise",
     .summary = "An internal command with which a candidate asks this voter to stop following "
                "earlier leaders.",
     .complexity = "O(N) with N voters",
     .since = "7.2.0",
     .group = Group::server,
     .arity = exactly(4),
     .flags = kFlags,
     .syntax = "epoch address",
     .run = promise},
    {.name = "quorum|state",
     .summary = "Returns this voter's latest vote and the position of its data.",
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
     .summary = "Contains the internal commands that voters exchange in quorum mode.",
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
