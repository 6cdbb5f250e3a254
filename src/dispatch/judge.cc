#include "dispatch/judge.h"

#include <algorithm>

#include "base/resubscription.h"
#include "dispatch/admission.h"
#include "dispatch/cold_disk.h"
#include "dispatch/guarded_commands.h"
#include "dispatch/moved_keys.h"
#include "dispatch/scripts.h"

namespace banyan::dispatch {

using commands::CommandSpec;
using commands::Flag;
using commands::has;
using commands::Session;

Result<> Judge::redirect(Result<> judged) {
  is_redirected_ = !judged;
  return judged;
}

// Describes a command for routing in a cluster. For EXEC, the result covers all queued commands.
Routes::Question Judge::question_of(const Session& session, const Request& request) {
  Routes::Question question{.keys = batch_.keys(request),
                            .flags = spec_of(request).flags,
                            .asks = session.is_asking,
                            .reads_replica = session.reads_replica,
                            .imports = session.imports_slots,
                            .uses_ipv6 = session.uses_ipv6,
                            .uses_tls = session.uses_tls,
                            .now = host_.host_loop().now()};
  const ClientState* state = find_state(session);
  // MIGRATE builds a large key with ordinary commands, and knows best where its keys are.
  if (state != nullptr && state->is_paced && !session.imports_slots)
    question.flags = question.flags | Flag::moves_keys;
  if (state == nullptr || !has(question.flags, Flag::runs_queue)) return question;
  question.keys = transactions_.plan(state->transaction).keys;
  question.flags = question.flags | state->transaction.any;
  return question;
}

// Sentinels must find each other through a server whose memory is full, and subscribers must
// survive a failover to one.
static bool may_subscribe_when_full(const Session& session, std::span<const Bytes> subscription) {
  return (subscription.size() == 2 && subscription[1] == "__sentinel__:hello") ||
         is_resubscriber_name(session.name);
}

// Whether the command, even if it is refused, ends something that other workers know of the client.
static bool ends_ties(const Session& session, const CommandSpec* spec) {
  const ClientState* state = find_state(session);
  if (state == nullptr || spec == nullptr) return false;
  return (has(spec->flags, Flag::forgets_watches) && !state->watches.keys.empty()) ||
         (has(spec->flags, Flag::changes_subscriptions) && has(spec->flags, Flag::allow_busy) &&
          state->subscriptions.hears());
}

// service.cc repeats the checks that are the same for all clients.
Result<Verdict> Judge::judge(Session& session, const Request& request) {
  if (session.close_asap) return Verdict::gone;
  is_redirected_ = false;
  if (answers_busy_ && ends_ties(session, request.found.spec)) return Verdict::waits;
  TRY_DO(admit(session, request.found, batch_.words(request)));
  TRY_DO(check_rights(shared_, session, request.found, batch_.words(request), Occasion::received));
  if (answers_busy_) {
    TRY_DO(judge_urgent(session, request));
    return Verdict::runs;
  }
  const CommandSpec& spec = spec_of(request);
  TRY_DO(admit_subscriber(session, spec));
  // A replica redirects writes before it refuses them. While data are loading, the slots are not
  // known.
  if (shared_.routes.is_on() && !shared_.policy.loading) {
    const Routes::Question question = question_of(session, request);
    if (shared_.routes.must_wait(question)) return Verdict::waits;
    TRY_DO(redirect(shared_.routes.judge(question)));
  }
  if (shared_.policy.restricted && awaits_new_primary(shared_.policy, session, spec))
    return Verdict::waits;
  if (lease_is_over_ || shared_.policy.restricted)
    TRY_DO(admit_by_policy(shared_.policy, session,
                           {.spec = spec,
                            .keys = batch_.keys(request),
                            .now = host_.host_loop().now(),
                            .lease_is_over = lease_is_over_}));
  if (shared_.policy.restricted && is_paused(shared_.policy, session, spec)) return Verdict::waits;
  const ClientState* state = find_state(session);
  const bool in_transaction = state != nullptr && state->transaction.open;
  const bool is_queued = in_transaction && !has(spec.flags, Flag::not_queued);
  if (any_lease_is_over_ && !lease_is_over_ && !is_queued &&
      waits_for_replicas(shared_.policy, session, spec))
    return Verdict::waits;
  if (state != nullptr && state->is_paced && !is_queued &&
      has(spec.flags, Flag::write | Flag::runs_queue) && shared_.policy.import_credit.is_spent())
    return Verdict::waits;
  Flag flags = spec.flags;
  if (in_transaction && has(flags, Flag::runs_queue)) flags = flags | state->transaction.any;
  if (has(flags, Flag::changes_subscriptions) &&
      may_subscribe_when_full(session, batch_.words(request)))
    flags = flags & ~Flag::deny_oom;
  TRY_DO(judge_memory(session, flags, is_queued));
  if (is_queued) return Verdict::queued;
  if (shared_.cold_disk != nullptr && has(flags, Flag::deny_oom | Flag::may_replicate) &&
      !has(flags, Flag::pubsub | Flag::changes_subscriptions) && shared_.cold_disk->holds_writers())
    return Verdict::awaits_disk;
  if (state != nullptr && state->guard != nullptr && is_guarded(*state, spec))
    TRY_DO(state->guard->admit());
  return has(flags, Flag::main_worker) && worker_ != 0 ? Verdict::needs_main : Verdict::runs;
}

const CommandSpec& Judge::spec_of(const Request& request) {
  if (!Scripts::is_call(*request.found.spec)) return *request.found.spec;
  return scripts_.spec_of(request.found, batch_.words(request));
}

// While a script is busy, only commands that need no locks may run, because the script holds its
// locks and is in the middle of its work.
Result<> Judge::judge_urgent(const Session& session, const Request& request) const {
  const Flag flags = request.found.spec->flags;
  const ClientState* state = find_state(session);
  const bool is_in_transaction = state != nullptr && state->transaction.open;
  const bool is_possible = request.key_count == 0 && !request.reads_any_key &&
                           !has(flags, Flag::exclusive | Flag::main_worker) &&
                           (!is_in_transaction || has(flags, Flag::not_queued));
  if (has(flags, Flag::allow_busy) && is_possible) return {};
  return busy_with_script(shared_);
}

// A queued command takes memory, whatever it does. A script is allowed to start when memory is
// full, and is stopped at its first write.
Result<> Judge::judge_memory(const Session& session, Flag flags, bool is_queued) {
  scripts_.set_memory_full(false);
  const bool needs_memory = is_queued || has(flags, Flag::deny_oom);
  if (session.imports_slots && needs_memory && shared_.memory_limit != nullptr)
    TRY_DO(shared_.memory_limit->admit_import(dispatcher_));
  if (!lacks_memory(needs_memory || has(flags, Flag::may_replicate) ? Flag::deny_oom : flags))
    return {};
  if (shared_.memory_limit->make_room(dispatcher_)) return {};
  if (needs_memory && session.is_client()) return fail(Errc::oom);
  scripts_.set_memory_full(true);
  return {};
}

Result<> Judge::judge_moving(const Session& session, const Request& request) {
  if (!shared_.routes.is_on()) return {};
  return redirect(
      judge_moved_keys(shared_, question_of(session, request), session.database, context_.now));
}

}  // namespace banyan::dispatch
