// DISCARD, EXEC, MULTI, UNWATCH, WATCH.
#include "dispatch/families.h"
#include "dispatch/handlers.h"

namespace banyan::dispatch {

using namespace commands;

namespace {

Result<> discard(Call& call) {
  ClientState* state = find_state(call.session);
  if (state == nullptr || !state->transaction.open) return fail("DISCARD without MULTI");
  state->transaction = {};
  dispatcher_of(call).unwatch(*state);
  call.reply.ok();
  return {};
}

// Monitors see the commands of the transaction, then EXEC.
Result<> exec(Call& call) {
  Dispatcher& dispatcher = dispatcher_of(call);
  Result<> result = dispatcher.transactions().exec(call);
  dispatcher.show(call.session, call.spec, {call.words.begin(), call.words.end()});
  return result;
}

Result<> multi(Call& call) {
  Transaction& transaction = state_of(call.session).transaction;
  if (transaction.open) return fail("MULTI calls can not be nested");
  transaction.open = true;
  call.reply.ok();
  return {};
}

Result<> unwatch(Call& call) {
  if (ClientState* state = find_state(call.session)) dispatcher_of(call).unwatch(*state);
  call.reply.ok();
  return {};
}

Result<> watch(Call& call) {
  if (state_of(call.session).transaction.open) return fail("WATCH inside MULTI is not allowed");
  dispatcher_of(call).watch(call);
  call.reply.ok();
  return {};
}

constexpr Flag kAnyState =
    Flag::no_script | Flag::loading | Flag::stale | Flag::fast | Flag::allow_busy;
constexpr Flag kAtOnce = kAnyState | Flag::not_queued;

constexpr CommandSpec kTable[] = {
    {.name = "discard",
     .summary = "Abandons the transaction without running any of its commands.",
     .complexity = "O(N) in the commands queued so far.",
     .since = "2.0.0",
     .group = Group::transactions,
     .arity = exactly(1),
     .flags = kAtOnce | Flag::forgets_watches,
     .run = discard},
    {.name = "exec",
     .summary = "Runs the queued commands of the transaction, with no other commands between them.",
     .complexity = "The total cost of the queued commands.",
     .since = "1.2.0",
     .group = Group::transactions,
     .arity = exactly(1),
     .flags = Flag::no_script | Flag::loading | Flag::stale | Flag::skip_slowlog |
              Flag::not_queued | Flag::runs_queue | Flag::forgets_watches,
     .run = exec},
    {.name = "multi",
     .summary = "Begins a transaction. The commands that follow are queued until EXEC.",
     .complexity = "O(1)",
     .since = "1.2.0",
     .group = Group::transactions,
     .arity = exactly(1),
     .flags = kAtOnce,
     .run = multi},
    {.name = "unwatch",
     .summary = "Stops watching all keys that this connection watches.",
     .complexity = "O(N) in the watched keys.",
     .since = "2.2.0",
     .group = Group::transactions,
     .arity = exactly(1),
     .flags = kAnyState | Flag::forgets_watches,
     .run = unwatch},
    {.name = "watch",
     .summary = "Watches keys, so that the next EXEC runs no commands if any of them changes.",
     .complexity = "O(N) in the keys.",
     .since = "2.2.0",
     .group = Group::transactions,
     .arity = at_least(2),
     .flags = kAtOnce,
     .keys = {keys_from(1, KeyFlag::ro)},
     .syntax = "key [key ...]",
     .reads_values = never,
     .run = watch},
};
static_assert(valid(kTable));

}  // namespace

Family transaction_commands() { return kTable; }

}  // namespace banyan::dispatch
