// Judge: decides what becomes of a client's command before it runs: by the client's rights, the
// node's role and pauses, the owners of the slots, and the memory limit.
//
// Threads   One per Dispatcher, used by its thread only, inside the gate.
// Failure   An error is the reply with which the command is refused.
#pragma once

#include "dispatch/batch.h"
#include "dispatch/memory_allowance.h"
#include "dispatch/rights.h"
#include "dispatch/shared.h"
#include "dispatch/transactions.h"

namespace banyan::dispatch {

class Dispatcher;
class Scripts;

// A command runs, is queued in a transaction, waits for the end of a pause, needs the main worker,
// waits for the disk with the cold values, or its client is gone.
enum class Verdict : std::uint8_t { runs, queued, waits, needs_main, awaits_disk, gone };

class Judge {
 public:
  // The memory limit evicts keys through `dispatcher`. With `answers_busy`, a script keeps the node
  // busy, so only a few commands are allowed.
  Judge(Dispatcher& dispatcher, Shared& shared, Host& host, const Batch& batch,
        const commands::Context& context, Scripts& scripts, Transactions& transactions,
        unsigned worker, bool answers_busy)
      : dispatcher_(dispatcher),
        shared_(shared),
        host_(host),
        batch_(batch),
        context_(context),
        scripts_(scripts),
        transactions_(transactions),
        worker_(worker),
        answers_busy_(answers_busy) {}

  // In a cluster, before the commands of one read.
  void look_at_routes(Instant now) { has_lease_ = shared_.routes.has_lease(now); }
  // Whenever the dispatcher has read the clock.
  void look_at_lease(Instant now) {
    lease_is_over_ = shared_.policy.lease.is_over(now);
    any_lease_is_over_ = lease_is_over_ || shared_.policy.lag_lease.is_over(now);
  }
  bool is_lease_over() const { return lease_is_over_; }
  bool answers_busy() const { return answers_busy_; }

  // Whether judge() would let the command run, as far as the cheap checks can tell.
  [[gnu::always_inline]] bool is_plainly_admitted(const commands::Session& session,
                                                  const Request& request) {
    return request.is_plain && !answers_busy_ && session.authenticated &&
           session.state == nullptr && session.reply_mode == commands::ReplyMode::on &&
           !shared_.policy.restricted && !any_lease_is_over_ &&
           (!shared_.routes.is_on() || is_at_hand(session, request)) &&
           (!session.is_limited() || has_rights(session, request.found, batch_.keys(request))) &&
           !lacks_memory(request.found.spec->flags);
  }
  // Applies all checks. If the caller already holds the locks that the command needs, the result
  // stays valid until the command has finished.
  Result<Verdict> judge(commands::Session& session, const Request& request);
  // Checks on which node the command's keys are while their slot is migrating. The caller holds the
  // locks of these keys.
  Result<> judge_moving(const commands::Session& session, const Request& request);
  // Whether the command may have to wait for memory, or to do without.
  bool lacks_memory(commands::Flag flags) const {
    return memory_.is_limited() && has(flags, commands::Flag::deny_oom) && memory_.is_spent();
  }
  // Whether the last refusal was a redirection to another node.
  bool take_redirected() { return std::exchange(is_redirected_, false); }

  // With the flags of its script, if it runs one.
  const commands::CommandSpec& spec_of(const Request& request);
  MemoryAllowance& memory() { return memory_; }

 private:
  // In a cluster: the command needs no further question.
  bool is_at_hand(const commands::Session& session, const Request& request) const {
    if (session.is_asking || request.key_count > 1) return false;
    return request.key_count == 0 ||
           (has_lease_ && shared_.routes.is_at_hand(batch_.keys(request).front().table));
  }
  Result<> judge_urgent(const commands::Session& session, const Request& request) const;
  Result<> judge_memory(const commands::Session& session, commands::Flag flags, bool is_queued);
  Result<> redirect(Result<> judged);
  Routes::Question question_of(const commands::Session& session, const Request& request);

  Dispatcher& dispatcher_;
  Shared& shared_;
  Host& host_;
  const Batch& batch_;
  const commands::Context& context_;
  Scripts& scripts_;
  Transactions& transactions_;
  const unsigned worker_;
  const bool answers_busy_;
  bool lease_is_over_ = false;
  bool any_lease_is_over_ = false;  // that one, or Policy::lag_lease
  bool has_lease_ = true;           // Routes'
  bool is_redirected_ = false;
  MemoryAllowance memory_;
};

}  // namespace banyan::dispatch
