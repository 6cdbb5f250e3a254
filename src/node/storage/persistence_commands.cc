// SAVE, BGSAVE, BGREWRITEAOF, LASTSAVE.
#include "node/clients/access.h"
#include "node/clients/deferred.h"
#include "node/families.h"
#include "node/storage/aof.h"
#include "node/storage/snapshots.h"

namespace banyan::node {

using namespace commands;

namespace {

WriteReply reply_of(Result<> result, Bytes status) {
  return [result = std::move(result), text = std::string(status)](resp::ReplyWriter& reply) {
    if (result) {
      reply.simple(text);
    } else {
      reply.error(result.error());
    }
  };
}

Result<> save(Call& call) {
  Node& node = node_of(call);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client] {
    Result<> result = node.snapshots().is_running()
                          ? Result<>(fail("Background save already in progress"))
                          : node.snapshots().save_now();
    if (!result && result.error().code() == Errc::io)
      result = fail("the snapshot could not be saved; see the log");
    answer(client, reply_of(std::move(result), "OK"));
  });
  return {};
}

WriteReply cancel_save(Snapshots& snapshots) {
  if (snapshots.is_saving()) {
    snapshots.cancel_file();
    return reply_of({}, "Background saving cancelled");
  }
  if (snapshots.cancel_scheduled()) return reply_of({}, "Scheduled background saving cancelled");
  return reply_of(fail("Background saving is currently not in progress or scheduled"), "");
}

Result<> bgsave(Call& call) {
  Node& node = node_of(call);
  const bool schedule = call.size() == 2 && call.is(1, "schedule");
  const bool cancel = call.size() == 2 && call.is(1, "cancel");
  if (call.size() > 2 || (call.size() == 2 && !schedule && !cancel)) return fail(Errc::syntax);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client, schedule, cancel] {
    Snapshots& snapshots = node.snapshots();
    if (cancel) return answer(client, cancel_save(snapshots));
    if (snapshots.is_saving()) {
      return answer(client, reply_of(fail("Background save already in progress"), ""));
    }
    if (snapshots.is_running()) {
      if (!schedule)
        return answer(client,
                      reply_of(fail("Another child process is active (AOF?): can't BGSAVE right "
                                    "now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE "
                                    "whenever possible."),
                               ""));
      snapshots.start_file_when_free({});
      return answer(client, reply_of({}, "Background saving scheduled"));
    }
    Result<> started = snapshots.start_file({});
    answer(client, reply_of(std::move(started), "Background saving started"));
  });
  return {};
}

Result<> bgrewriteaof(Call& call) {
  Node& node = node_of(call);
  TRY(const DeferredReply client, defer_reply(call));
  node.env().main_loop().post([&node, client] {
    const Worker::Inside inside(node.main_worker());
    const Result<bool> begun = node.aof().rewrite();
    if (!begun) return answer(client, reply_of(std::unexpected(begun.error()), ""));
    answer(client, reply_of({}, *begun ? "Background append only file rewriting started"
                                       : "Background append only file rewriting scheduled"));
  });
  return {};
}

Result<> lastsave(Call& call) {
  call.reply.integer(node_of(call).snapshots().stats().last_save_ms / 1000);
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "bgrewriteaof",
     .summary = "Rewrites the append-only file in the background to make it shorter.",
     .complexity = "O(1), and the cost of a snapshot in the background",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(1),
     .flags = Flag::admin | Flag::no_async_loading | Flag::no_script | Flag::ends_batch,
     .run = bgrewriteaof},
    {.name = "bgsave",
     .summary = "Saves a snapshot to disk in the background.",
     .complexity = "O(1), and the cost of a snapshot in the background",
     .since = "1.0.0",
     .group = Group::server,
     .arity = at_least(1),
     .flags = Flag::admin | Flag::no_async_loading | Flag::no_script | Flag::ends_batch,
     .syntax = "[operation: SCHEDULE | CANCEL]",
     .run = bgsave},
    {.name = "lastsave",
     .summary = "Returns the Unix time of the last successful save.",
     .complexity = "O(1)",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(1),
     .flags = Flag::loading | Flag::stale | Flag::fast | Flag::exclusive,
     .categories = Category::admin | Category::dangerous,
     .tips = "nondeterministic_output",
     .run = lastsave},
    {.name = "save",
     .summary = "Saves a snapshot to disk, and blocks all clients until it is complete.",
     .complexity = "O(N) with N keys",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(1),
     .flags =
         Flag::admin | Flag::no_async_loading | Flag::no_script | Flag::no_multi | Flag::ends_batch,
     .run = save},
};
static_assert(valid(kTable));

}  // namespace

Family persistence_commands() { return kTable; }

}  // namespace banyan::node
