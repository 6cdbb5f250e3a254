// BANYAN.CUSTODY, with which the source of a move asks whether it may give its data up.
#include <array>

#include "dispatch/handlers.h"
#include "dispatch/rights.h"
#include "node/clients/access.h"
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/replication/replication.h"
#include "resp/by_server.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<Custodian::Level> custody_level(const Call& call) {
  if (call.is(1, "copied")) return Custodian::Level::copied;
  if (call.is(1, "secured")) return Custodian::Level::secured;
  if (call.is(1, "saved")) return Custodian::Level::saved;
  return fail(Errc::syntax);
}

// A source that could not hand its keys over takes the copies back, because they would revive keys
// that clients delete. That must work while the replicas lag, so it does not count as a write.
Result<> withdraw(Call& call) {
  Node& node = node_of(call);
  const dispatch::WatchList& watches = dispatch::state_of(call.session).watches;
  if (node.policy().is_replica) return fail(Errc::read_only);
  if (call.db.context().site != nullptr) return fail("an active site does not give keys back");
  if (watches.keys.empty() || watches.dirty.load(std::memory_order_relaxed))
    return fail("the keys were not watched, or have changed since");
  call.effects().nothing();
  for (const store::Key& key : call.keys) {
    if (!call.db.erase(key)) continue;
    call.db.changed(key, EventKind::generic, "del");
    call.effects().instead({resp::by_server("DEL"), key.text});
  }
  call.reply.ok();
  return {};
}

// The command can delete keys and start snapshots, but is not in the categories of such commands.
Result<> check_mover(Call& call) {
  if (!call.session.is_limited()) return {};
  for (const Bytes name : {"restore", "restore-asking"}) {
    const std::array<Bytes, 4> words = {name, "key", "0", "value"};
    const users::Denial denial =
        users::user_of(call.session)
            .check(node_of(call).registry().look_up(name), words, call.session.database);
    if (!denial || denial.what != users::Denied::command) return {};
  }
  return fail(Errc::custom, "NOPERM BANYAN.CUSTODY is only for users that may run RESTORE");
}

Result<> custody(Call& call) {
  TRY_DO(check_mover(call));
  if (call.size() > 3 && call.is(2, "keys")) {
    if (call.is(1, "withdraw")) return withdraw(call);
    if (!call.is(1, "watch")) return fail(Errc::syntax);
    dispatch::dispatcher_of(call).unwatch(dispatch::state_of(call.session));
    dispatch::dispatcher_of(call).watch(call);
    call.reply.ok();
    return {};
  }
  if (call.size() == 2 && call.is(1, "begin")) {
    dispatch::state_of(call.session).is_paced = true;
    call.reply.ok();
    return {};
  }
  if (call.size() != 3 && call.size() != 4) return fail(Errc::syntax);
  TRY(const Custodian::Level level, custody_level(call));
  TRY(const Duration timeout, parse_wait_ms(call.arg(2)));
  TRY(const std::int64_t offset,
      call.size() == 4 ? call.int_arg(3) : Result<std::int64_t>(call.session.last_write_offset));
  Node& node = node_of(call);
  if (offset < 0 || offset > node.log().next().bytes())
    return fail("the offset is not within the replication stream of this server");
  TRY(const DeferredReply client, defer_reply(call));
  Custodian::Wait wait{.level = level,
                       .offset = offset,
                       .since = client.worker->loop().now(),
                       .deadline = client.worker->loop().now() + timeout,
                       .done = [client, offset](const std::string& error) {
                         if (!error.empty()) return answer_error(client, error);
                         answer(client, [offset](resp::ReplyWriter& out) { out.integer(offset); });
                       }};
  node.env().main_loop().post([&node, wait = std::move(wait)]() mutable {
    const Worker::Inside inside(node.main_worker());
    node.replication().custodian().add(std::move(wait));
  });
  return {};
}

constexpr KeySpecs kCustodyKeys = {KeySpec{.flags = KeyFlag::rm | KeyFlag::erase,
                                           .begin = KeySpec::Begin::keyword,
                                           .index = 2,
                                           .keyword = "KEYS",
                                           .last = -1}};

// RESTORE is in these categories too, so most users who may bring keys may also ask about them.
constexpr CommandSpec kTable[] = {
    {.name = "banyan.custody",
     .summary = "An internal command that waits until a shard holds the data of a move safely.",
     .complexity = "O(N) with N replicas, and the cost of a snapshot",
     .since = "8.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = Flag::no_script | Flag::no_multi | Flag::may_replicate | Flag::forgets_watches |
              Flag::movable_keys | Flag::moves_keys | Flag::asking,
     .categories = Category::keyspace | Category::dangerous,
     .keys = kCustodyKeys,
     .syntax = "BEGIN | <COPIED | SECURED | SAVED> timeout [offset] | "
               "<WATCH | WITHDRAW> KEYS key [key ...]",
     .run = custody},
};
static_assert(valid(kTable));

}  // namespace

Family custody_commands() { return kTable; }

}  // namespace banyan::node
