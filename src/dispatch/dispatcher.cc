#include "dispatch/dispatcher.h"

#include <algorithm>

#include "dispatch/admission.h"
#include "dispatch/cold_disk.h"
#include "dispatch/guarded_commands.h"
#include "dispatch/monitor.h"
#include "dispatch/rights.h"
#include "dispatch/scripts.h"

namespace banyan::dispatch {

using commands::CommandSpec;
using commands::ExpiryMode;
using commands::Flag;
using commands::has;
using commands::ReplyMode;
using commands::Session;
using commands::SessionKind;

Dispatcher::Dispatcher(Shared& shared, Host& host, unsigned worker, std::uint64_t seed,
                       bool answers_busy)
    : shared_(shared),
      host_(host),
      worker_(worker),
      batch_(shared.registry, shared.keyspace, worker),
      holds_(shared, batch_, worker),
      runner_(shared, host, worker, seed),
      message_delivery_(shared, host, runner_.context(), worker),
      waiting_(shared, host, runner_, message_delivery_, worker),
      invalidations_(shared, message_delivery_, runner_.context()),
      scripts_(std::make_unique<Scripts>(shared, host, runner_, message_delivery_, invalidations_,
                                         worker)),
      transactions_(shared, runner_, message_delivery_, invalidations_),
      judge_(*this, shared, host, batch_, runner_.context(), *scripts_, transactions_, worker,
             answers_busy) {
  if (!answers_busy) {
    CHECK(shared.deliveries.size() == worker);
    shared.deliveries.push_back(&message_delivery_);
  }
  context().effect_log = this;
  context().observer = &key_changes_;
  context().interest = &shared.interest.count();
}

Dispatcher::~Dispatcher() = default;

// Others may have taken long before we are alone: it is later now.
Hold Dispatcher::be_alone() {
  const Hold hold = holds_.alone();
  look_at_clock();
  return hold;
}

inline void Dispatcher::end_run() {
  running_session_ = nullptr;
  context().apart = {};
  batch_.end();
  context().effects.clear();
  context().fetched = nullptr;
  context().cold_copies.reset();
}

Dispatcher::Outcome Dispatcher::run(Session& session, resp::RequestParser& parser,
                                    const resp::Limits& limits, Bytes input, resp::Output& output) {
  CHECK(!is_reply_deferred_ && !transactions_.is_running());
  Outcome outcome;
  running_session_ = &session;
  const struct Ending {
    Dispatcher& self;
    ~Ending() { self.end_run(); }
  } ending{*this};
  if (shared_.cold_disk != nullptr) [[unlikely]] {
    context().fetched = session.fetched.get();
    if (session.fetched == nullptr && !judge_.answers_busy()) shared_.cold_disk->before_commands();
  }
  context().may_wait = session.kind == SessionKind::normal;
  if (shared_.routes.is_on()) judge_.look_at_routes(host_.host_loop().now());
  const std::size_t enough =
      output.size() + (session.authenticated ? kOutputAtOnce : kUnauthenticatedOutputAtOnce);
  bool more = true;
  while (more && !session.close_after_reply && !session.close_asap) {
    const std::size_t base = outcome.consumed;
    const Bytes rest = input.substr(base);
    // A session's authentication changes the limits: parse with those of the moment.
    resp::Limits now = limits;
    now.authenticated = session.authenticated;
    running_ = nullptr;
    // Read the clock after the input: another client may already have seen a key expire and told
    // this client.
    look_at_clock();
    more = batch_.parse(parser, now, rest, session.imports_slots);
    outcome.consumed = base + batch_.consumed();
    context().apart = parser.apart();
    const Bytes in_one_piece = context().apart.empty() ? rest : Bytes();
    batch_.prefetch(session.database);
    if (session.state != nullptr && state_of(session).tracking.caches_reads() &&
        !shared_.keyspace.is_threaded())
      shared_.tracking.prefetch(batch_.keys());
    runner_.start_clock();
    for (const Request& request : batch_.requests()) {
      running_ = &request;
      const Verdict verdict = run_one(session, request, in_one_piece, output);
      const bool ran = verdict == Verdict::runs || verdict == Verdict::gone;
      const bool must_stop = !ran || is_reply_deferred_ || session.close_after_reply ||
                             session.close_asap || message_delivery_.has_visitor();
      if (must_stop || output.size() > enough || output.is_cut()) [[unlikely]] {
        outcome.consumed = base + (ran ? request.end : request.begin);
        outcome.blocked = std::exchange(is_reply_deferred_, false) || !ran;
        outcome.paused = verdict == Verdict::waits;
        if (outcome.paused) session.last_command = request.found.spec->name;
        outcome.needs_main = verdict == Verdict::needs_main;
        outcome.awaits_disk = verdict == Verdict::awaits_disk;
        outcome.served_enough = !must_stop;
        if (ran && (outcome.blocked || outcome.consumed == input.size())) session.fetched.reset();
        ran ? parser.reset() : parser.give_again();
        group_.end(session);
        return outcome;
      }
    }
    group_.end(session);
  }
  parser.forget_apart();
  if (context().fetched != nullptr) [[unlikely]]
    session.fetched.reset();
  CHECK(outcome.consumed <= input.size());
  if (batch_.is_broken()) outcome.protocol_error = parser.error();
  return outcome;
}

std::optional<Dispatcher::Running> Dispatcher::running() const {
  if (running_session_ == nullptr || running_ == nullptr) return std::nullopt;
  return Running{
      .session = *running_session_, .spec = running_->found.spec, .words = batch_.words(*running_)};
}

Hold Dispatcher::hold_for(const Session& session, const Request& request) {
  const Flag flags = request.found.spec->flags;
  if (has(flags, Flag::exclusive | Flag::main_worker)) return be_alone();
  if (has(flags, Flag::shares_keys)) return read(session, request);
  if (has(flags, Flag::follows_links))
    return holds_.lock_with_links(request, context(), session.database);
  if (Scripts::is_call(*request.found.spec) &&
      scripts_->needs_all_keys(request.found, batch_.words(request)))
    return be_alone();
  const ClientState* state = find_state(session);
  if (state == nullptr || !has(flags, Flag::forgets_watches | Flag::runs_queue))
    return holds_.lock(request);
  store::LockSet locks = batch_.locks(request);
  if (has(flags, Flag::forgets_watches)) locks |= state->watches.locks();
  if (!has(flags, Flag::runs_queue)) return holds_.lock(locks);
  const Transactions::Plan& plan = transactions_.plan(state->transaction);
  if (plan.alone) return be_alone();
  locks |= plan.locks;
  const Hold hold = holds_.lock(locks);
  // Only under the locks is it certain that none of the keys to be renamed is a time series.
  if (!plan.may_follow_links || !shared_.keyspace.has(store::rarity_of(values::Type::time_series)))
    return hold;
  holds_.release(hold);
  return holds_.lock(shared_.keyspace.all_partitions());
}

// What tells of misses needs the locks, and so does what notes which client has read the keys.
Hold Dispatcher::read(const Session& session, const Request& request) {
  const ClientState* state = find_state(session);
  // A query may help to build its index, and thereby bring values back from the disk.
  const bool may_change =
      shared_.cold_disk != nullptr && request.found.spec->group == commands::Group::search;
  return holds_.read(request, session.kind == SessionKind::normal && !may_change &&
                                  !runner_.context().tells_misses &&
                                  (state == nullptr || !state->tracking.caches_reads()));
}

// Returns what became of the command. Unless it runs, nothing has happened yet.
Verdict Dispatcher::run_one(Session& session, const Request& request, Bytes input,
                            resp::Output& output) {
  if (!judge_.is_plainly_admitted(session, request)) [[unlikely]] {
    group_.end(session);
    return run_with_care(session, request, input, output);
  }
  Hold hold = Hold::group;
  if (!shared_.keyspace.is_threaded() ||
      !group_.join(session, request, batch_.keys(request), &request != &batch_.requests().back()))
    hold = has(request.found.spec->flags, Flag::shares_keys | Flag::follows_links)
               ? hold_for(session, request)
               : holds_.lock(request);
  if (shared_.cold_disk != nullptr && !fetcher_.has_values(session, request)) [[unlikely]] {
    holds_.release(hold);
    group_.end(session);
    return run_with_care(session, request, input, output);
  }
  (void)perform_hot(session, request, hold, input, output);
  return Verdict::runs;
}

// A client that visits the main worker has waited for the disk on its own worker.
Result<Verdict> Dispatcher::judge(Session& session, const Request& request) {
  TRY(const Verdict verdict, judge_.judge(session, request));
  if (shared_.cold_disk == nullptr || judge_.answers_busy()) [[likely]]
    return verdict;
  if (message_delivery_.has_visitor())
    return verdict == Verdict::awaits_disk ? Verdict::runs : verdict;
  if (verdict == Verdict::awaits_disk) fetcher_.await_room(session);
  if (verdict != Verdict::runs && verdict != Verdict::needs_main) return verdict;
  TRY(const bool must_wait, fetcher_.fetch(session, request));
  return must_wait ? Verdict::awaits_disk : verdict;
}

Verdict Dispatcher::run_with_care(Session& session, const Request& request, Bytes input,
                                  resp::Output& output) {
  Result<Verdict> verdict = judge(session, request);
  Hold hold = Hold::nothing;
  if (verdict == Verdict::runs) {
    hold = hold_for(session, request);
    // On the way to being alone all may have changed; from here on nothing does.
    if (hold == Hold::alone) verdict = judge_.judge(session, request);
    if (verdict == Verdict::awaits_disk) verdict = Verdict::runs;
    if (verdict == Verdict::runs)
      if (Result<> is_here = judge_.judge_moving(session, request); !is_here)
        verdict = std::unexpected(std::move(is_here).error());
    if (verdict != Verdict::runs) holds_.release(hold);
  }
  if (verdict && *verdict != Verdict::runs && *verdict != Verdict::queued) return *verdict;
  const bool is_asking = session.is_asking;  // it also holds for the commands of a script

  const CommandSpec* spec = request.found.spec;
  if (verdict == Verdict::runs && !judge_.answers_busy())
    message_delivery_.begin_command(session, *spec);
  const resp::Output::Mark mark = output.mark();
  if (session.reply_mode == ReplyMode::skip_next) session.reply_mode = ReplyMode::skipping;
  if (!verdict) {
    reject(session, request, verdict.error(), output);
  } else if (*verdict == Verdict::queued) {
    Transactions::queue(state_of(session), request.found, batch_.words(request),
                        judge_.spec_of(request).flags, context().apart);
    resp::ReplyWriter(output, session.protocol).simple("QUEUED");
  } else {
    const ClientState* state = find_state(session);
    const std::int64_t paced_from =
        state != nullptr && state->is_paced ? shared_.log.next().bytes() : INT64_MAX;
    if (state != nullptr && state->guard != nullptr) [[unlikely]] {
      resp::Output reply;
      begin_guarded(session, judge_.spec_of(request));
      (void)perform(session, request, hold, input, reply);
      if (!is_reply_deferred_ && !scripts_->must_restart())
        is_reply_deferred_ = !pass_reply(session, reply.text(), output);
    } else {
      (void)perform(session, request, hold, input, output);
    }
    if (session.last_write_offset > paced_from)
      shared_.policy.import_credit.spend(session.last_write_offset - paced_from);
    if (scripts_->take_restart()) [[unlikely]] {
      output.rollback(mark);
      message_delivery_.end_command(session, output);
      return run_with_care(session, request, input, output);
    }
  }
  if (is_asking) session.is_asking = verdict == Verdict::runs && spec->name == "asking";
  if (session.state != nullptr) end_command(session, state_of(session), spec, is_asking);
  if (session.reply_mode != ReplyMode::on) silence(session, spec, mark, output);
  message_delivery_.end_command(session, output);
  return Verdict::runs;
}

// What was said before a command holds for that command, or for the transaction that it began.
void Dispatcher::end_command(Session& session, ClientState& state, const CommandSpec* spec,
                             bool is_asking) {
  if (spec == nullptr || !(spec->name.starts_with("client|") || spec->name == "asking"))
    state.receipt.reset();
  if (state.transaction.open) {
    session.is_asking |= is_asking;
  } else if (spec == nullptr || !spec->name.starts_with("client|")) {
    state.tracking.caches_next.reset();
  }
}

void Dispatcher::reject(Session& session, const Request& request, const Error& error,
                        resp::Output& output) {
  const CommandSpec* spec = request.found.spec;
  if (spec != nullptr) ++stats().by_command[request.found.id].rejected;
  if (spec == nullptr && is_browser_word(batch_.words(request)[0]))
    session.attack_suspected = session.close_asap = true;
  ClientState* state = find_state(session);
  if (state != nullptr && state->transaction.open) state->transaction.broken = true;
  const bool ends_transaction = spec != nullptr && has(spec->flags, Flag::runs_queue);
  if (ends_transaction && state != nullptr) {
    state->transaction = {};
    const Hold hold = holds_.lock(state->watches.locks());
    unwatch(*state);
    holds_.release(hold);
  }
  session.close_after_reply |=
      is_misdirected(shared_.policy, session, error, host_.host_loop().now());
  // A client that is redirected must see where to go.
  const bool redirects = judge_.take_redirected() || names_primary(error);
  const Error answer = ends_transaction && !redirects ? execabort(error) : error;
  runner_.count_error(answer);
  resp::ReplyWriter(output, session.protocol).error(answer);
}

// CLIENT REPLY: the client wants none. (SKIP itself says nothing.)
void Dispatcher::silence(Session& session, const CommandSpec* spec, resp::Output::Mark mark,
                         resp::Output& output) {
  if (session.reply_mode == ReplyMode::skip_next) return;
  if (spec == nullptr || !has(spec->flags, Flag::answers_by_pushes)) output.rollback(mark);
  if (session.reply_mode == ReplyMode::skipping) session.reply_mode = ReplyMode::on;
}

// Runs a command under its hold, and gives that back.
Result<> Dispatcher::perform_hot(Session& session, const Request& request, Hold hold, Bytes input,
                                 resp::Output& output) {
  commands::Context& context = runner_.context();
  runner_.begin(session, *request.found.spec);
  session.shows_data |= may_show_data(request.found.spec->flags);
  if (hold == Hold::shared && context.expiry == ExpiryMode::remove) [[unlikely]]
    context.expiry = ExpiryMode::hide;
  const unsigned database = session.database;
  const Invocation command{
      .found = request.found, .words = batch_.words(request), .keys = batch_.keys(request)};
  Result<> result = runner_.invoke_hot(session, command, output);
  const bool is_grouped = hold == Hold::group;
  if (context.effects.dirty() != 0 || context.effects.count() != 0) {
    const Bytes raw =
        input.empty() ? Bytes() : Bytes(input.data() + request.begin, request.end - request.begin);
    if (!is_grouped || !group_.keep(session, raw))
      if (const std::int64_t end = runner_.log(database, command.words, raw); end != 0)
        session.last_write_offset = end;
  }
  if ((hold != Hold::locks && !is_grouped) || context.aftermath) [[unlikely]] {
    settle(session, request, is_grouped ? group_.close(session) : hold);
    return result;
  }
  if (!is_grouped) holds_.unlock();
  runner_.count_hot(session, command);
  return result;
}

Result<> Dispatcher::perform(Session& session, const Request& request, Hold hold, Bytes input,
                             resp::Output& output) {
  const CommandSpec& spec = *request.found.spec;
  if (!has(spec.flags, Flag::runs_queue)) show(session, spec, batch_.words(request));
  invalidations_.on_read(session, spec, batch_.keys(request));
  const ClientState* const state = find_state(session);
  if (state == nullptr || !state->receipt || !has(spec.flags, Flag::blocking) ||
      !has(spec.flags, Flag::write))
    return perform_hot(session, request, hold, input, output);
  runner_.begin(session, spec);
  session.shows_data = true;
  const Invocation command{
      .found = request.found, .words = batch_.words(request), .keys = batch_.keys(request)};
  runner_.invoke_once(session, command, *state->receipt, output);
  if (const std::int64_t end = runner_.log(session.database, command.words, {}); end != 0)
    session.last_write_offset = end;
  settle(session, request, hold);
  return {};
}

void Dispatcher::show(const Session& session, const CommandSpec& spec,
                      std::span<const Bytes> words) {
  if (!shared_.policy.is_monitored || shared_.policy.loading) [[likely]]
    return;
  // A long script holds the order of messages, for which SCRIPT KILL must not wait.
  if (judge_.answers_busy() || (has(spec.flags, Flag::allow_busy) && shared_.long_scripts != 0))
    return;
  show_to_monitors(message_delivery_, session, spec, words, runner_.context().now);
}

void Dispatcher::begin_monitoring(Session& session) {
  shared_.policy.is_monitored = true;
  shared_.policy.refresh();
  (void)message_delivery_.subscribe(session, Topic::commands, {});
}

void Dispatcher::end_monitoring() {
  if (!shared_.policy.is_monitored || !shared_.pubsub.is_silent(Topic::commands)) return;
  change_alone([&] {
    shared_.policy.is_monitored = !shared_.pubsub.is_silent(Topic::commands);
    shared_.policy.refresh();
  });
}

void Dispatcher::limit_tracking() {
  for (unsigned partition = 0;
       partition < shared_.keyspace.partition_count() && shared_.tracking.is_over_limit();
       ++partition)
    change(store::LockSet(partition), [&] { invalidations_.limit(partition); });
}

// The end of a command with a special hold, with a client that must wait, or with effects for other
// clients.
void Dispatcher::settle(Session& session, const Request& request, Hold hold) {
  CHECK(hold != Hold::shared || context().effects.dirty() == 0);
  if (context().wait.has_value()) {
    waiting_.begin(session, request.found, batch_.words(request), batch_.locks(request));
    session.last_command = request.found.spec->name;
    is_reply_deferred_ = true;
  } else {
    runner_.count(session, {.found = request.found, .words = batch_.words(request), .keys = {}});
  }
  let_go(hold);
}

// The end of what changed something, or may have: what follows from it is a part of it.
void Dispatcher::let_go(Hold hold) {
  if (in_block_ || transactions_.is_running()) return holds_.release(hold);
  waiting_.serve();
  invalidations_.send();
  message_delivery_.leave_order();
  holds_.release(hold);
  message_delivery_.send_out();
  context().aftermath = false;
  runner_.start_clock();
}

std::size_t Dispatcher::defer_reply() {
  CHECK(!is_reply_deferred_ || transactions_.is_running());  // one command, one late reply
  is_reply_deferred_ = true;
  return transactions_.is_running() ? transactions_.begin_part() : 0;
}

Result<> Dispatcher::apply(Session& session, const Request& request, resp::Output& scratch) {
  CHECK(session.kind != SessionKind::normal && !transactions_.is_running());
  context().may_wait = false;
  if (const auto note = resp::ReceiptNote::parse(batch_.words(request))) {
    (void)shared_.receipts.keep(*note, host_.host_loop().now());
    return {};
  }
  TRY_DO(admit(session, request.found, batch_.words(request)));
  if (shared_.policy.restricted)
    TRY_DO(admit_by_policy(shared_.policy, session, {.spec = *request.found.spec}));
  if (!has(request.found.spec->flags, Flag::write | Flag::may_replicate | Flag::in_stream))
    return fail(
        "only replicated commands are allowed in a replication stream or an append-only file");
  // A replica may evict keys by itself, but obeys in any case.
  if (judge_.lacks_memory(request.found.spec->flags) && !in_block_)
    (void)shared_.memory_limit->make_room(*this);
  session.last_command = request.found.spec->name;
  if (shared_.other_nodes != nullptr && session.kind == SessionKind::primary &&
      has(request.found.spec->flags, Flag::write) && request.found.spec->name != "del")
    shared_.other_nodes->on_replicated_write(batch_.keys(request));
  runner_.start_clock();
  Result<> result = perform(session, request, hold_for(session, request), {}, scratch);
  is_reply_deferred_ = false;
  return result;
}

void Dispatcher::log_effects(unsigned database) {
  commands::Effects& effects = context().effects;
  (void)runner_.log(database, {}, {});
  effects.begin(effects.wanted());
}

void Dispatcher::drop_expired(unsigned database, std::span<const std::string> keys) {
  const Ticks began = runner_.last_ticks();  // all of it is the present command's time
  for (const std::string& text : keys) {
    const store::Key key = shared_.keyspace.key(text);
    if (shared_.routes.is_on() && !shared_.routes.is_ours(key.table)) continue;
    change(store::Keyspace::lock_of(key), [&] {
      (void)commands::Database(context(), database).peek(key);
      log_effects(database);
    });
  }
  runner_.count_from(began);
}

}  // namespace banyan::dispatch
