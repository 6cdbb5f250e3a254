#include "node/clients/slices.h"

#include "dispatch/client_state.h"
#include "dispatch/handlers.h"
#include "dispatch/scripts.h"
#include "node/clients/deferred.h"

namespace banyan::node {
namespace {

using commands::LongCommand;

// A client that caches replies would hear that a key has changed, and then get the older reply.
bool may_block(const commands::Call& call) {
  const dispatch::ClientState* const state = dispatch::find_state(call.session);
  return call.session.kind == commands::SessionKind::normal && !must_not_wait(call) &&
         (call.keys.empty() || state == nullptr || !state->tracking.is_on());
}

void schedule_slice(const DeferredReply& client, std::shared_ptr<LongCommand> command);

void run_later_slice(const DeferredReply& client, const std::shared_ptr<LongCommand>& command) {
  Worker& worker = *client.worker;
  const Worker::Inside inside(worker);
  if (is_there(client)) {
    const store::Keyspace& keyspace = worker.dispatcher().context().keyspace;
    bool has_ended = false;
    worker.dispatcher().change(command->needs_keys() ? keyspace.all_partitions() : store::LockSet(),
                               [&] { has_ended = command->step(worker.loop().unix_ms()); });
    if (!has_ended) return schedule_slice(client, command);
    worker.find(client.id)->session().shows_data = true;
    answer_here(client, [&](resp::ReplyWriter& reply) {
      if (const Result<> written = command->write(reply); !written) reply.error(written.error());
    });
  }
  if (std::shared_ptr<void> remains = command->take_remains())
    worker.loop().offload([old = std::move(remains)]() mutable { old = nullptr; }, [] {});
}

// A slice keeps other workers from what it reads, so they get as much time between two slices.
void schedule_slice(const DeferredReply& client, std::shared_ptr<LongCommand> command) {
  Worker& worker = *client.worker;
  auto resume = [client, its = std::move(command)] { run_later_slice(client, its); };
  if (worker.dispatcher().context().keyspace.is_threaded())
    (void)worker.loop().call_after(1ms, std::move(resume));
  else
    worker.loop().post(std::move(resume));
}

}  // namespace

bool must_not_wait(const commands::Call& call) {
  dispatch::Dispatcher& dispatcher = dispatch::dispatcher_of(call);
  return dispatcher.transactions().is_running() || dispatcher.scripts().is_running();
}

Result<> run_in_slices(commands::Call& call, std::shared_ptr<LongCommand> command) {
  while (!command->step(call.now())) {
    if (!may_block(call)) continue;
    TRY(const DeferredReply client, defer_reply(call));
    schedule_slice(client, std::move(command));
    return {};
  }
  return command->write(call.reply);
}

}  // namespace banyan::node
