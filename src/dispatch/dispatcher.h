// Dispatcher: runs the commands of one worker's clients: parses a batch, finds and prefetches its
// keys, then runs the commands in order, each under the locks of its keys, and logs their effects.
// This header says what it does. Its parts say how: Batch, Judge, Fetcher, Holds, Runner,
// Transactions, WaitingClients, KeyChanges, MessageDelivery. The rules R1 to R3 and R7 in
// docs/ARCHITECTURE.md apply.
//
// Vocabulary   A *batch* is the part of one read that is run at once. *Blocked*: the client must
//              wait (WAIT, CLIENT PAUSE); its further input stays unparsed. A command's *hold* is
//              the locks, shared reads or gate that it runs under (hold.h).
// Invariants   One serial order explains what clients, subscribers and replicas observe. The checks
//              of a command (pause, role, slots) are made under its hold, so they cannot become
//              outdated before it runs. Before the hold ends, the command's effects and messages
//              are in the log, and clients that waited for its keys have been served.
// Threads      One per worker, used by its thread only. The caller is inside the gate when it calls
//              run() and apply(); a command that runs alone steps out of it and back.
// Failure      Errors become replies. A protocol error ends the client.
#pragma once

#include <span>
#include <string>

#include "dispatch/batch.h"
#include "dispatch/fetcher.h"
#include "dispatch/hold.h"
#include "dispatch/invalidations.h"
#include "dispatch/judge.h"
#include "dispatch/key_changes.h"
#include "dispatch/message_delivery.h"
#include "dispatch/runner.h"
#include "dispatch/tool_traffic.h"
#include "dispatch/transactions.h"
#include "dispatch/waiting.h"
#include "dispatch/write_group.h"

namespace banyan::dispatch {

class Dispatcher final : public commands::EffectLog {
 public:
  // `answers_busy`: while a script keeps the node busy, and only what is allowed then. The script
  // may hold any lock and the order of messages, so such a dispatcher takes neither. It leaves
  // watches, subscriptions and monitors alone, and makes a command wait that would end them.
  Dispatcher(Shared& shared, Host& host, unsigned worker, std::uint64_t seed,
             bool answers_busy = false);
  ~Dispatcher();

  // What a client gets at once, but for the reply that goes beyond it.
  static constexpr std::size_t kOutputAtOnce = 64 * 1024;
  static constexpr std::size_t kUnauthenticatedOutputAtOnce = 1024;

  struct Outcome {
    std::size_t consumed = 0;
    bool blocked = false;      // the client is blocked; call run() again when it has its reply
    bool paused = false;       // blocked before a command, by CLIENT PAUSE
    bool needs_main = false;   // blocked before a command that only the main worker can run
    bool awaits_disk = false;  // blocked before a command, until Host::resume_later()
    // `output` has grown by more than a client gets at once: send it, see whether it is over its
    // limit, and call run() again with the rest of the input.
    bool served_enough = false;
    std::string protocol_error;  // not empty: answer it and close
  };
  // Runs what `input` holds. Replies go to `output`, unless the session says otherwise.
  Outcome run(commands::Session& session, resp::RequestParser& parser, const resp::Limits& limits,
              Bytes input, resp::Output& output);
  // The main worker's, alone on the node: run() then serves a client of `home`, for one command.
  template <class Fn>
  void serve_client_of(Dispatcher& home, const Fn& fn) {
    CHECK(worker_ == 0);
    const Hold hold = be_alone();
    MessageDelivery& own = message_delivery_.serve_home(home.message_delivery_);
    fn();
    (void)message_delivery_.serve_home(own);
    holds_.release(hold);
  }

  // Runs one command that is not a client's: of a link's stream. Its effects are not logged. The
  // error, if it had one, for the caller to judge; what does not replicate (by its spec's flags) is
  // refused.
  Result<> apply(commands::Session& session, std::span<const Bytes> words, resp::Output& scratch) {
    Result<> result;
    apply_all(session, {&words, 1}, scratch, [&](auto, const Result<>& done) {
      result = done;
      return true;
    });
    return result;
  }
  // The same for some of them, in order; what they read is brought into the cache together.
  // `judge` gets the words of each, and its result, and returns whether to go on.
  template <class Judge>
  void apply_all(commands::Session& session, std::span<const std::span<const Bytes>> commands,
                 resp::Output& scratch, const Judge& judge) {
    batch_.take(commands);
    if (commands.size() > 1) batch_.prefetch(session.database);
    for (const Request& request : batch_.requests())
      if (!judge(batch_.words(request), apply(session, request, scratch))) return;
  }
  // Alone on the node: clients that wait for keys are served after everything that `fn` applies.
  template <class Fn>
  void apply_together(const Fn& fn) {
    change_alone([&] {
      CHECK(!in_block_);
      in_block_ = true;
      fn();
      in_block_ = false;
    });
  }

  // A handler of the present command asks that its client be blocked after it; the reply comes
  // later. In a transaction that is one part of EXEC's reply: returns its number (from 1), to be
  // given to Transactions::fill_part(), and 0 else.
  std::size_t defer_reply();

  // WATCH. The locks of its keys are held.
  void watch(commands::Call& call);
  // The locks of the watched keys are held (Flag::forgets_watches).
  void unwatch(ClientState& state) { shared_.interest.unwatch_all(state.watches); }

  // MONITOR. Alone on the node.
  void begin_monitoring(commands::Session& session);
  // If no client monitors any more, commands need not look for them. Now and then.
  void end_monitoring();
  // To clients that monitor, if there are any.
  void show(const commands::Session& session, const commands::CommandSpec& spec,
            std::span<const Bytes> words);
  // Keeps the number of keys that clients cache within its limit.
  void limit_tracking();

  // Takes back what others can see of a client that is leaving: its waiting, watching and
  // subscriptions. `home` is its worker's dispatcher: this one, unless alone on the node.
  void withdraw(commands::Session& session, Dispatcher& home);
  // RESET: gives up what the client has begun.
  void reset(commands::Session& session);
  // Its connection is ending.
  void forget(commands::Session& session);

  // --- Changes of the data outside commands. Clients that wait for them are served before others
  // can see the changes. `fn` runs under the locks of these partitions, and logs its effects with
  // log_effects().
  template <class Fn>
  void change(const store::LockSet& partitions, const Fn& fn) {
    const Hold hold = holds_.lock(partitions);
    runner_.begin_change();
    fn();
    let_go(hold);
  }
  template <class Fn>
  void change_alone(const Fn& fn) {
    const Hold hold = be_alone();
    fn();
    let_go(hold);
  }
  // One entry of the log, or a part of the transaction's; then context().effects begin anew.
  void log_effects(unsigned database);
  void drop_expired(unsigned database, std::span<const std::string> keys) override;

  // The command that runs now, for a report of a crash in it. The last one, between two of a batch.
  struct Running {
    const commands::Session& session;
    const commands::CommandSpec* spec;  // null when it is unknown
    std::span<const Bytes> words;
  };
  std::optional<Running> running() const;

  Transactions& transactions() { return transactions_; }
  Shared& shared() const { return shared_; }
  Host& host() const { return host_; }
  Scripts& scripts() { return *scripts_; }
  Fetcher& fetcher() { return fetcher_; }
  WaitingClients& waiting() { return waiting_; }
  MessageDelivery& message_delivery() { return message_delivery_; }
  commands::Context& context() { return runner_.context(); }
  WorkerStats& stats() { return runner_.stats(); }
  const WorkerStats& stats() const { return runner_.stats(); }
  ToolTraffic& tool_traffic() { return tool_traffic_; }
  MemoryAllowance& memory() { return judge_.memory(); }
  KeyChanges& key_changes() { return key_changes_; }
  unsigned worker() const { return worker_; }
  // Of all commands until the next call.
  void set_time(UnixMs unix_now, Instant now) {
    context().now = unix_now;
    judge_.look_at_lease(now);
    has_led_ |= !judge_.is_lease_over();
  }
  // Whether commands since the last call may have written as those of the primary.
  bool take_led() { return std::exchange(has_led_, false); }

 private:
  Result<> apply(commands::Session& session, const Request& request, resp::Output& scratch);
  void look_at_clock() { set_time(host_.host_loop().unix_ms(), host_.host_loop().now()); }
  Hold be_alone();
  void end_run();
  Hold hold_for(const commands::Session& session, const Request& request);
  Hold read(const commands::Session& session, const Request& request);

  Verdict run_one(commands::Session& session, const Request& request, Bytes input,
                  resp::Output& output);
  Verdict run_with_care(commands::Session& session, const Request& request, Bytes input,
                        resp::Output& output);
  Result<Verdict> judge(commands::Session& session, const Request& request);
  static void end_command(commands::Session& session, ClientState& state,
                          const commands::CommandSpec* spec, bool is_asking);
  void reject(commands::Session& session, const Request& request, const Error& error,
              resp::Output& output);
  static void silence(commands::Session& session, const commands::CommandSpec* spec,
                      resp::Output::Mark mark, resp::Output& output);
  [[gnu::always_inline]] inline Result<> perform_hot(commands::Session& session,
                                                     const Request& request, Hold hold, Bytes input,
                                                     resp::Output& output);
  Result<> perform(commands::Session& session, const Request& request, Hold hold, Bytes input,
                   resp::Output& output);
  void settle(commands::Session& session, const Request& request, Hold hold);
  void let_go(Hold hold);

  Shared& shared_;
  Host& host_;
  unsigned worker_;
  Batch batch_;
  Holds holds_;
  Runner runner_;
  WriteGroup group_{shared_, holds_, runner_};
  MessageDelivery message_delivery_;
  WaitingClients waiting_;
  Invalidations invalidations_;
  std::unique_ptr<Scripts> scripts_;
  Transactions transactions_;
  Judge judge_;
  Fetcher fetcher_{shared_, host_, batch_, runner_.context(), worker_};
  KeyChanges key_changes_{shared_, runner_, message_delivery_, waiting_, invalidations_};
  const commands::Session* running_session_ = nullptr;
  const Request* running_ = nullptr;  // of batch_
  bool is_reply_deferred_ = false;
  bool has_led_ = false;
  bool in_block_ = false;  // of a link: what is applied is a part of something larger
  ToolTraffic tool_traffic_{shared_.registry, runner_.stats(), runner_.context().counters};
};

}  // namespace banyan::dispatch
