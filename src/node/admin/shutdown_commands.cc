// SHUTDOWN.
#include "dispatch/script_ending.h"
#include "dispatch/scripts.h"
#include "node/admin/shutdown.h"
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/node.h"

namespace banyan::node {

using namespace commands;

namespace {

Result<> shutdown(Call& call) {
  Node& node = node_of(call);
  ShutdownRequest request;
  bool abort = false;
  for (std::size_t i = 1; i < call.size(); ++i) {
    if (call.is(i, "nosave") && request.save == ShutdownRequest::Save::by_settings) {
      request.save = ShutdownRequest::Save::no;
    } else if (call.is(i, "save") && request.save == ShutdownRequest::Save::by_settings) {
      request.save = ShutdownRequest::Save::yes;
    } else if (call.is(i, "now")) {
      request.now = true;
    } else if (call.is(i, "force")) {
      request.force = true;
    } else if (call.is(i, "failover")) {
      request.hands_over = true;
    } else if (call.is(i, "safe")) {
      request.is_safe = true;
    } else if (call.is(i, "abort")) {
      abort = true;
    } else {
      return fail(Errc::syntax);
    }
  }
  if (abort && call.size() > 2) return fail(Errc::syntax);
  if (dispatch::Shared& shared = node.shared(); shared.long_scripts != 0) {
    if (request.save != ShutdownRequest::Save::no) return dispatch::busy_with_script(shared);
    dispatch::end_all_scripts(shared);
  }
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, request, abort] {
    if (abort) {
      Result<> aborted;
      if (!node.shutdown().abort()) aborted = fail("No shutdown in progress.");
      return answer(client, [aborted](resp::ReplyWriter& reply) {
        aborted ? reply.ok() : reply.error(aborted.error());
      });
    }
    node.shutdown().begin(request, [client] {
      answer(client, [](resp::ReplyWriter& reply) {
        reply.error("ERR Errors trying to SHUTDOWN. Check logs.");
      });
    });
  });
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "shutdown",
     .summary =
         "Waits for replicas to catch up, saves the data if configured, and stops the server.",
     .complexity = "O(N) with N keys when it saves, else O(1)",
     .since = "1.0.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = Flag::admin | Flag::no_script | Flag::loading | Flag::stale | Flag::no_multi |
              Flag::sentinel | Flag::allow_busy | Flag::ends_batch,
     .syntax = "[NOSAVE|SAVE] [NOW] [FORCE] [ABORT] [FAILOVER] [SAFE]",
     .run = shutdown},
};
static_assert(valid(kTable));

}  // namespace

Family shutdown_commands() { return kTable; }

}  // namespace banyan::node
