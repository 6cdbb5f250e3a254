// CLIENT POSITION and CLIENT READ-AFTER, with which a client can read its own writes from a
// replica.
#include <fmt/core.h>

#include "dispatch/handlers.h"
#include "node/clients/client_handlers.h"
#include "node/clients/deferred.h"
#include "node/replication/replication.h"

namespace banyan::node {

using commands::Call;

namespace {

// A replica whose log has reached the offset may not have learned yet that its data contain that
// history, so it keeps checking for a while.
constexpr Duration kHistoryNewsMax = 1s, kHistoryLookPeriod = 10ms;

Error lacks_position(Node& node) {
  const dispatch::Policy& policy = node.policy();
  if (policy.is_replica)
    return {Errc::custom,
            fmt::format("BEHIND {} is the primary; this replica has not reached that position yet",
                        policy.primary)};
  return {Errc::custom,
          "UNCERTAIN That position is not in this server's replication history, so an earlier "
          "write may have been lost"};
}

// This function and the next one run on the main worker.
void answer_position(Node& node, const DeferredReply& client, const log::Position& position,
                     Instant deadline) {
  const Worker::Inside inside(node.main_worker());
  if (node.log_history().has(position))
    return answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
  Loop& loop = node.env().main_loop();
  if (loop.now() >= deadline || !node.policy().is_replica)
    return answer_error(client, lacks_position(node).reply_line());
  loop.call_at(
      std::min(loop.now() + kHistoryLookPeriod, deadline),
      [&node, client, position, deadline] { answer_position(node, client, position, deadline); });
}

void await_position(Node& node, const DeferredReply& client, const log::Position& position,
                    Instant deadline) {
  const auto settle = [&node, client, position, deadline] {
    const Instant now = node.env().main_loop().now();
    answer_position(node, client, position, std::min(deadline, now + kHistoryNewsMax));
  };
  node.replication().arrivals().wait(position.offset, deadline, client.id, settle);
}

// A connection that has written nothing may have repeated the write of another connection, without
// any effect. It therefore gets the end of the log.
std::string position_text(Node& node, const ClientSession& client) {
  const LogHistory& history = node.log_history();
  if (client.last_write_offset == 0 && client.earlier_write == nullptr && !node.policy().is_replica)
    return log::Position{history.now().id, node.log().next()}.text();
  return history.position_of(client).text();
}

}  // namespace

Result<> client_position(Call& call) {
  TRY(const ClientSession* const client, client_of(call));
  Node& node = node_of(call);
  if (!dispatch::dispatcher_of(call).transactions().is_running()) {
    call.reply.bulk(position_text(node, *client));
    return {};
  }
  // The writes of a transaction get their place in the log at its end.
  TRY(const DeferredReply later, defer_reply(call));
  answer(later,
         [&node, client](resp::ReplyWriter& reply) { reply.bulk(position_text(node, *client)); });
  return {};
}

Result<> client_read_after(Call& call) {
  if (call.size() > 4) return too_many_arguments(call);
  const std::optional<log::Position> position = log::Position::parse(call.arg(2));
  if (!position) return fail("invalid position: pass a value that CLIENT POSITION returned");
  Duration timeout = 1s;
  if (call.size() == 4) {
    TRY(timeout, parse_wait_ms(call.arg(3)));
  }
  Node& node = node_of(call);
  if (node.log_history().has(*position)) {
    call.reply.ok();
    return {};
  }
  if (!node.policy().is_replica || timeout == 0ms) return std::unexpected(lacks_position(node));
  TRY(const DeferredReply client, defer_reply(call));
  const Instant now = client.worker->loop().precise_now();
  const Instant deadline = client.part == 0 ? now + timeout : now;  // EXEC does not wait
  node.env().main_loop().post([&node, client, position = *position, deadline] {
    await_position(node, client, position, deadline);
  });
  return {};
}

}  // namespace banyan::node
