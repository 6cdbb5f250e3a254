// BANYAN.CUSTODY, with which the source of a move asks whether it may give its data up.
#include "node/clients/access.h"
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/replication/replication.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<Custodian::Level> custody_level(const Call& call) {
  if (call.is(1, "copied")) return Custodian::Level::copied;
  if (call.is(1, "secured")) return Custodian::Level::secured;
  if (call.is(1, "saved")) return Custodian::Level::saved;
  return fail(Errc::syntax);
}

Result<> custody(Call& call) {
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

// RESTORE is in these categories too, so most users who may bring keys may also ask about them.
constexpr CommandSpec kTable[] = {
    {.name = "banyan.custody",
     .summary = "An internal command that waits until a shard holds the data of a move safely.",
     .complexity = "O(N) with N replicas, and the cost of a snapshot",
     .since = "8.0.0",
     .group = Group::server,
     .arity = at_least(2),
     .flags = Flag::no_script | Flag::no_multi,
     .categories = Category::keyspace | Category::dangerous,
     .syntax = "BEGIN | <COPIED | SECURED | SAVED> timeout [offset]",
     .run = custody},
};
static_assert(valid(kTable));

}  // namespace

Family custody_commands() { return kTable; }

}  // namespace banyan::node
