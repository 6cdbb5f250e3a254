// DEBUG RELOAD, LOADAOF and CHANGE-REPL-ID: run on the main worker, while the client waits.
#include "node/admin/debug_handlers.h"
#include "node/clients/deferred.h"
#include "node/node.h"
#include "node/replication/replication.h"
#include "node/storage/persistence.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

using commands::Call;

namespace {

constexpr Duration kRetryPause = 10ms;

using Reload = Result<> (*)(Node&);

Result<> load(Node& node) {
  TRY_DO(node.persistence().reload());
  node.logger().warning("DEBUG RELOAD has reloaded the data from the snapshot.");
  return {};
}

Result<> save_and_load(Node& node) {
  TRY_DO(node.snapshots().save_now());
  return load(node);
}

Result<> load_aof(Node& node) {
  TRY_DO(node.persistence().reload_aof());
  node.logger().warning("DEBUG LOADAOF has reloaded the data from the append-only file.");
  return {};
}

// Wait for the end of a running snapshot: there is one walk at a time.
void reload_when_idle(Node& node, const DeferredReply& client, Reload reload) {
  if (node.snapshots().is_running()) {
    node.env().main_loop().call_after(
        kRetryPause, [&node, client, reload] { reload_when_idle(node, client, reload); });
    return;
  }
  // Alone on the node, because writes between saving and loading would be lost.
  const Worker::Inside inside(node.main_worker());
  Result<> result;
  node.main_worker().alone([&] { result = reload(node); });
  if (!result) node.logger().warning("Cannot reload the data: {}", result.error().describe());
  answer(client, [ok = result.has_value()](resp::ReplyWriter& reply) {
    if (ok) return reply.ok();
    reply.error(Error(Errc::err, "Error trying to load the RDB dump, check server logs."));
  });
}

Result<> reload_with(Call& call, Reload reload) {
  Node& node = static_cast<Node&>(*call.node);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, reload] { reload_when_idle(node, client, reload); });
  return {};
}

}  // namespace

Result<> debug_reload(Call& call) {
  const bool saves = call.size() == 2;
  if (!saves && !call.is(2, "nosave")) return fail("DEBUG RELOAD only supports the NOSAVE option.");
  return reload_with(call, saves ? save_and_load : load);
}

Result<> debug_load_aof(Call& call) { return reload_with(call, load_aof); }

Result<> debug_change_id(Call& call) {
  Node& node = static_cast<Node&>(*call.node);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client] {
    node.logger().notice("DEBUG CHANGE-REPL-ID gives this server a new replication id.");
    node.main_worker().alone([&] { node.log_history().change_id(); });
    answer(client, [](resp::ReplyWriter& reply) { reply.ok(); });
  });
  return {};
}

}  // namespace banyan::node
