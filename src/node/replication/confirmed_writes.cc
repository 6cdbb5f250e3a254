#include "node/replication/confirmed_writes.h"

#include "node/clients/client_handlers.h"
#include "node/clients/deferred.h"
#include "node/replication/replication.h"

namespace banyan::node {

namespace {
constexpr std::int64_t kGroupMax = 1000;  // nodes
}

// Replicas that have disconnected still count as members of the group, because they may be the
// majority on the other side of a partition.
std::size_t ConfirmedWrites::copies() const {
  if (!wish_.on_majority) return 0;
  const std::size_t seen = 1 + std::max<std::size_t>(node_.replication().replicas().good_max(), 1);
  return (wish_.nodes != 0 ? wish_.nodes : seen) / 2;  // with the primary, a majority
}

Result<> ConfirmedWrites::admit() const {
  const config::Persistence& file = node_.settings().persistence;
  if (wish_.on_disk && (!file.append_only || file.fsync == config::FsyncPolicy::never))
    return fail(
        "CLIENT DURABILITY FSYNC needs 'appendonly yes' and an appendfsync other than 'no'.");
  if (node_.replication().replicas().good() >= copies()) return {};
  return fail(Errc::custom,
              "NOREPLICAS Fewer replicas are connected than CLIENT DURABILITY needs. The command "
              "was not run.");
}

// A command that changed nothing may have found the effect of any earlier write, such as its own
// first attempt on another connection. So the whole log must be confirmed.
void ConfirmedWrites::hold(std::string reply) {
  const log::Offset end = node_.log().next();
  if (!node_.policy().is_replica) session_.last_write_offset = end.bytes();
  Worker& worker = static_cast<Worker&>(session_.connection->worker());
  const DeferredReply client{.worker = &worker,
                             .id = session_.id,
                             .number = ++session_.deferrals,
                             .silent = session_.reply_mode != commands::ReplyMode::on};
  const log::Need need{.offset = end,
                       .copies = copies(),
                       .local_disk = wish_.on_disk,
                       .deadline = worker.loop().precise_now() + wish_.timeout};
  node_.env().main_loop().post([&node = node_, client, need, reply = std::move(reply)]() mutable {
    node.acknowledgements().wait(
        need, client.id, [client, reply = std::move(reply)](const log::Release& release) mutable {
          if (release.why != log::Release::Why::satisfied)
            return answer_error(client,
                                "UNCERTAIN The command has run, but was not confirmed in time. Its "
                                "writes may be lost.");
          answer(client,
                 [reply = std::move(reply)](resp::ReplyWriter& writer) { writer.raw(reply); });
        });
  });
}

Result<> client_durability(commands::Call& call) {
  TRY(ClientSession* const session, client_of(call));
  Node& node = node_of(call);
  const bool is_quorum = call.is(2, "quorum"), is_fsync = call.is(2, "fsync");
  if (!is_quorum && !is_fsync && !call.is(2, "async")) return fail(Errc::syntax);
  ConfirmedWrites::Wish wish{.on_majority = is_quorum, .on_disk = is_fsync};
  for (std::size_t i = 3; i < call.size(); i += 2) {
    if (i + 1 == call.size()) return fail(Errc::syntax);
    if (call.is(i, "timeout") && (is_quorum || is_fsync)) {
      TRY(wish.timeout, parse_wait_ms(call.arg(i + 1)));
      if (wish.timeout == 0ms) return fail("timeout must be greater than 0");
    } else if (call.is(i, "nodes") && is_quorum) {
      const auto nodes = parse_int(call.arg(i + 1));
      if (!nodes || *nodes < 2 || *nodes > kGroupMax)
        return fail("NODES must be between 2 and 1000, including the primary");
      wish.nodes = static_cast<std::size_t>(*nodes);
    } else {
      return fail(Errc::syntax);
    }
  }
  dispatch::state_of(*session).guard =
      is_quorum || is_fsync ? std::make_shared<ConfirmedWrites>(node, *session, wish) : nullptr;
  call.reply.ok();
  return {};
}

}  // namespace banyan::node
