#include "dispatch/waiting.h"

#include <algorithm>

#include "dispatch/admission.h"
#include "dispatch/client_state.h"
#include "dispatch/moved_keys.h"
#include "dispatch/rights.h"

namespace banyan::dispatch {

using commands::Group;
using commands::Session;

namespace {

// A timer further away than this is none.
constexpr std::int64_t kTimerMsMax = std::int64_t{1} << 42;

// What a blocking command waits for follows from its group; other groups have none.
values::Type awaited_type(Group group) {
  if (group == Group::list) return values::Type::list;
  if (group == Group::sorted_set) return values::Type::sorted_set;
  if (group == Group::stream) return values::Type::stream;
  return values::Type::string;
}

Error unblocked(WaitEnd end) {
  return {Errc::custom, end == WaitEnd::error
                            ? "UNBLOCKED client unblocked via CLIENT UNBLOCK"
                            : "UNBLOCKED force unblock from blocking operation, instance state "
                              "changed (master -> replica?)"};
}

Routes::Question question_of(const Waiter& waiter, Instant now) {
  return {.keys = waiter.keys,
          .flags = waiter.found.spec->flags,
          .reads_replica = waiter.session.reads_replica,
          .uses_ipv6 = waiter.session.uses_ipv6,
          .uses_tls = waiter.session.uses_tls,
          .now = now};
}

}  // namespace

void WaitingClients::note(KeyName name) {
  if (!ready_names_.insert(std::to_string(name.database) + ' ' + name.text).second) return;
  ready_.push_back(std::move(name));
  DCHECK(ready_.size() == ready_names_.size());
  runner_.context().aftermath = true;
}

void WaitingClients::note_replaced(unsigned database, const store::TableSet* by) {
  KeyInterest::Ready ready;
  shared_.interest.on_replace(database, by, runner_.context().now, ready);
  for (KeyName& name : ready) note(std::move(name));
}

void WaitingClients::begin(Session& session, const commands::Found& found,
                           std::span<const Bytes> words, const store::LockSet& locks) {
  const commands::WaitRequest request = *std::exchange(runner_.context().wait, std::nullopt);
  const std::vector<Bytes> again(request.options.words.begin(), request.options.words.end());
  if (!again.empty()) words = again;
  auto waiter = std::make_shared<Waiter>(session, found, words);
  positions_.clear();
  (void)commands::find_keys(*found.spec, waiter->words.get(), positions_);
  for (const commands::KeyPosition& position : positions_)
    waiter->keys.push_back(shared_.keyspace.key(waiter->words.get()[position.word]));
  constexpr std::size_t kPositionsKept = 1024;
  if (positions_.capacity() > kPositionsKept) positions_ = decltype(positions_)();
  waiter->worker = worker_;
  waiter->locks = locks;
  waiter->awaited_keys = std::min(request.options.keys, waiter->keys.size());
  waiter->also_when_gone = request.options.also_when_gone;
  waiter->type = awaited_type(found.spec->group);
  waiter->silent = session.reply_mode != commands::ReplyMode::on;
  waiter->hears = state_of(session).subscriptions.hears();
  if (has(found.spec->flags, commands::Flag::write)) {
    waiter->guard = state_of(session).guard;
    waiter->receipt = state_of(session).receipt;
  }
  for (const store::Key& key : waiter->keys)
    CHECK(waiter->locks.contains(store::partition_of(key.table)));
  CHECK(state_of(session).waiter == nullptr);
  shared_.interest.add(waiter);
  waiter->deadline = request.deadline;
  waiter->retry_at = request.options.retry_at;
  set_timer(waiter);
  state_of(session).waiter = std::move(waiter);
}

// Requires: the waiter's locks are held.
void WaitingClients::set_timer(const std::shared_ptr<Waiter>& waiter) {
  const bool has_deadline = waiter->deadline != commands::kWaitForever;
  const bool retries = waiter->retry_at && (!has_deadline || *waiter->retry_at < waiter->deadline);
  if (!retries && !has_deadline) return;
  const std::int64_t wait_ms =
      (retries ? *waiter->retry_at : waiter->deadline) - runner_.context().now;
  if (wait_ms >= kTimerMsMax) return;
  const auto on_time = [this, retries, id = waiter->session.id] {
    const Host::Client client = host_.find_client(id);
    const ClientState* state = client.session != nullptr ? find_state(*client.session) : nullptr;
    if (state == nullptr || state->waiter == nullptr) return;
    if (retries) return retry(std::shared_ptr(state->waiter));
    if (!end(*client.session, WaitEnd::timeout)) return;
    message_delivery_.leave_order();
    message_delivery_.send_out();
  };
  Loop& loop = host_.host_loop();
  waiter->timer = loop.call_at(loop.precise_now() + std::chrono::milliseconds(wait_ms),
                               [this, on_time] { host_.run_inside(on_time); });
}

// No write of another client has passed the pause and the leases for it, so they are checked here.
void WaitingClients::retry(const std::shared_ptr<Waiter>& waiter) {
  constexpr UnixMs kPostponedMs = 100;
  Loop& loop = host_.host_loop();
  const bool may_write = shared_.policy.pause == PauseKind::none &&
                         !shared_.policy.lease.is_over(loop.now()) &&
                         !shared_.policy.lag_lease.is_over(loop.now()) &&
                         (!shared_.routes.is_on() || shared_.routes.has_lease(loop.now()));
  const Routes::Question question{
      .keys = waiter->keys, .flags = waiter->found.spec->flags, .now = loop.now()};
  const bool is_due = may_write && !(shared_.routes.is_on() && shared_.routes.must_wait(question));
  shared_.keyspace.lock(waiter->locks);
  runner_.context().now = loop.unix_ms();
  if (waiter->waiting) {
    waiter->retry_at = runner_.context().now + kPostponedMs;
    resp::Output reply;
    if (is_due && try_again(*waiter, reply)) {
      message_delivery_.reply(waiter, reply.text());
    } else {
      set_timer(waiter);
    }
  }
  message_delivery_.leave_order();
  shared_.keyspace.unlock(waiter->locks);
  message_delivery_.send_out();
}

// Null when it does not wait any more.
std::shared_ptr<Waiter> WaitingClients::take(const Session& session) {
  const ClientState* state = find_state(session);
  if (state == nullptr || state->waiter == nullptr) return nullptr;
  std::shared_ptr<Waiter> waiter = state->waiter;
  shared_.keyspace.lock(waiter->locks);
  const bool waits = waiter->waiting;
  if (waits) shared_.interest.remove(*waiter);
  shared_.keyspace.unlock(waiter->locks);
  if (!waits) return nullptr;
  runner_.start_clock();
  runner_.count(waiter->session,
                {.found = waiter->found, .words = waiter->words.get(), .keys = {}});
  return waiter;
}

void WaitingClients::refuse(const std::shared_ptr<Waiter>& waiter, const Error& error) {
  resp::Output reply;
  resp::ReplyWriter(reply, waiter->session.protocol).error(error);
  runner_.count_failure(waiter->found, error);
  message_delivery_.reply(waiter, reply.text());
}

bool WaitingClients::end(const Session& session, WaitEnd how) {
  const std::shared_ptr<Waiter> waiter = take(session);
  if (waiter == nullptr) return false;
  // An earlier attempt, on a connection that its caller has given up, may have taken an element.
  if (const auto kept = waiter->receipt ? shared_.receipts.find(*waiter->receipt) : std::nullopt;
      kept && how != WaitEnd::demoted) {
    message_delivery_.reply(waiter, *kept);
    return true;
  }
  if (how != WaitEnd::timeout) {
    waiter->closes = how == WaitEnd::demoted;
    refuse(waiter, unblocked(how));
    return true;
  }
  resp::Output reply;
  resp::ReplyWriter(reply, waiter->session.protocol).null_array();
  message_delivery_.reply(waiter, reply.text());
  return true;
}

void WaitingClients::redirect(const Session& session) {
  const ClientState* state = find_state(session);
  if (state == nullptr || state->waiter == nullptr) return;
  const Waiter& waiter = *state->waiter;
  const Routes::Question question = question_of(waiter, host_.host_loop().now());
  if (shared_.routes.must_wait(question)) return;
  const Result<> is_here = shared_.routes.judge(question);
  if (is_here) return;
  if (const auto taken = take(session)) refuse(taken, is_here.error());
}

void WaitingClients::serve() {
  while (!ready_.empty()) {
    const std::vector<KeyName> keys = std::exchange(ready_, {});
    ready_names_.clear();
    for (const KeyName& name : keys) serve_key(name);
  }
  CHECK(ready_names_.empty());
}

// Serves all clients that wait by now. A client whose command still finds nothing goes on waiting.
void WaitingClients::serve_key(const KeyName& name) {
  const store::Key key = shared_.keyspace.key(name.text);
  const std::uint64_t last = shared_.interest.last_ticket();
  std::uint64_t after = 0;
  while (after < last) {
    const auto waiter = shared_.interest.next_waiter(name.database, key, after);
    if (waiter == nullptr) return;
    after = waiter->ticket;
    resp::Output reply;
    if (suits(*waiter, key) && try_again(*waiter, reply))
      message_delivery_.reply(waiter, reply.text());
  }
}

bool WaitingClients::suits(const Waiter& waiter, const store::Key& key) {
  if (waiter.also_when_gone) return true;
  const store::Table::Slot slot =
      shared_.keyspace.table(waiter.session.database, key).find(key.text, key.hash);
  return slot && slot.entry()->type() == waiter.type &&
         !slot.entry()->is_expired(runner_.context().now);
}

// What may have changed since it began to wait. The write that serves it has had the lease.
Result<> WaitingClients::admit(Waiter& waiter) {
  if (shared_.policy.restricted)
    TRY_DO(admit_by_policy(
        shared_.policy, waiter.session,
        {.spec = *waiter.found.spec, .keys = waiter.keys, .now = host_.host_loop().now()}));
  if (waiter.also_when_gone && shared_.routes.is_on())  // MIGRATE may have taken its stream
    TRY_DO(judge_moved_keys(shared_, question_of(waiter, host_.host_loop().now()),
                            waiter.session.database, runner_.context().now));
  if (waiter.guard != nullptr) TRY_DO(waiter.guard->admit());
  return check_rights(shared_, waiter.session, waiter.found, waiter.words.get(), Occasion::resumed);
}

// Runs the waiter's command. True when it has its reply, false when it goes on waiting.
bool WaitingClients::try_again(Waiter& waiter, resp::Output& reply) {
  if (const Result<> admitted = admit(waiter); !admitted) {
    ++runner_.stats().by_command[waiter.found.id].rejected;
    runner_.count_error(admitted.error());
    resp::ReplyWriter(reply, waiter.session.protocol).error(admitted.error());
    shared_.interest.remove(waiter);
    return true;
  }
  const Invocation command{.found = waiter.found, .words = waiter.words.get(), .keys = waiter.keys};
  commands::Context& context = runner_.context();
  runner_.start_clock();
  const bool may_wait = std::exchange(context.may_wait, true);
  runner_.begin(waiter.session, *waiter.found.spec);
  if (waiter.receipt)
    runner_.invoke_once(waiter.session, command, *waiter.receipt, reply);
  else
    (void)runner_.invoke(waiter.session, command, reply);
  context.may_wait = may_wait;
  // It may have changed something and wait all the same: XREADGROUP makes its consumer.
  const std::int64_t end = runner_.log(waiter.session.database, command.words, {});
  if (end != 0) waiter.session.last_write_offset = end;
  if (const auto again = std::exchange(context.wait, std::nullopt)) {
    waiter.retry_at = again->options.retry_at;
    return false;
  }
  shared_.interest.remove(waiter);
  runner_.count(waiter.session, command);
  return true;
}

}  // namespace banyan::dispatch
