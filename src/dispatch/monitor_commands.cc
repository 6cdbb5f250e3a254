// MONITOR.
#include "dispatch/families.h"
#include "dispatch/handlers.h"

namespace banyan::dispatch {

using namespace commands;

namespace {

Result<> monitor(Call& call) {
  if (call.session.kind != SessionKind::normal || dispatcher_of(call).transactions().is_running())
    return fail("MONITOR isn't allowed for DENY BLOCKING client");
  dispatcher_of(call).begin_monitoring(call.session);
  call.reply.ok();
  return {};
}

constexpr CommandSpec kTable[] = {
    {.name = "monitor",
     .summary = "Streams every command that the server runs to this connection.",
     .complexity = "O(1), plus the cost of one message for each command.",
     .since = "1.0.0",
     .group = Group::server,
     .arity = exactly(1),
     .flags = Flag::admin | Flag::no_script | Flag::loading | Flag::stale | Flag::exclusive |
              Flag::changes_subscriptions,
     .run = monitor},
};
static_assert(valid(kTable));

}  // namespace

Family monitor_commands() { return kTable; }

}  // namespace banyan::dispatch
