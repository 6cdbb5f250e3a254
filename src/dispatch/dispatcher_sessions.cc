// The part of Dispatcher that registers and ends what a client watches, waits for or subscribes to.
#include "dispatch/dispatcher.h"

namespace banyan::dispatch {

using commands::Session;

void Dispatcher::watch(commands::Call& call) {
  WatchList& watches = state_of(call.session).watches;
  if (watches.dirty.load(std::memory_order_relaxed)) return;
  for (const store::Key& key : call.keys)
    shared_.interest.watch(watches, call.db.number(), key, call.now());
}

void Dispatcher::withdraw(Session& session, Dispatcher& home) {
  ClientState* state = find_state(session);
  if (state == nullptr) return;
  Waiter* waiter = state->waiter.get();
  store::LockSet locks = state->watches.locks();
  if (waiter != nullptr) locks |= waiter->locks;
  shared_.keyspace.lock(locks);
  if (waiter != nullptr && waiter->waiting) shared_.interest.remove(*waiter);
  unwatch(*state);
  shared_.keyspace.unlock(locks);
  if (!state->subscriptions.hears()) return;
  MessageDelivery& present = message_delivery_.serve_home(home.message_delivery_);
  message_delivery_.unsubscribe_all(session);
  (void)message_delivery_.serve_home(present);
  if (!transactions_.is_running()) message_delivery_.leave_order();
}

void Dispatcher::reset(Session& session) {
  ClientState* state = find_state(session);
  if (state == nullptr) return;
  unwatch(*state);
  message_delivery_.unsubscribe_all(session);
  const bool follows_redirects = state->follows_redirects;  // the client's library stays the same
  session.state.reset();
  if (follows_redirects) state_of(session).follows_redirects = true;
}

void Dispatcher::forget(Session& session) {
  withdraw(session, *this);
  const ClientState* state = find_state(session);
  if (state != nullptr && state->waiter != nullptr) host_.host_loop().cancel(state->waiter->timer);
  session.state.reset();
}

}  // namespace banyan::dispatch
