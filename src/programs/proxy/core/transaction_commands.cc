#include "programs/proxy/core/transaction_commands.h"

#include <memory>

#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/core/script_commands.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr std::size_t kTransactionBytesMax = 64UL * 1024 * 1024;

Bytes last_of(Bytes replies) {
  resp::ReplyCutter cutter;
  while (true) {
    const Result<std::size_t> size = cutter.find_end(replies);
    if (!size || *size == 0 || *size == replies.size()) return replies;
    replies.remove_prefix(*size);
  }
}

// The slot of what is watched has another server now, or is on its way to one.
bool is_redirected(Bytes replies) {
  while (replies.starts_with('+')) replies.remove_prefix(replies.find('\n') + 1);
  return replies.starts_with("-MOVED") || replies.starts_with("-ASK") ||
         replies.starts_with("-TRYAGAIN");
}

// EXEC. With watched keys it has a connection of its own, and fails if that or the slot is lost:
// the keys may have changed.
class ExecCall final : public client::Answer {
 public:
  ExecCall(PendingReply& pending, Backend& backend, client::SessionId watch, int protocol)
      : pending_(pending), backend_(backend), watch_(watch), null_(null_array(protocol)) {}

  void on_reply(Bytes replies) override {
    const std::unique_ptr<ExecCall> self(this);
    const bool is_lost = is_watching() && is_redirected(replies);
    if (is_watching()) backend_.router.close_session(watch_, !is_lost);
    pending_.on_reply(is_lost ? null_ : last_of(replies));
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<ExecCall> self(this);
    if (is_watching()) backend_.router.close_session(watch_, false);
    if (is_watching() && !failure.may_have_run) return pending_.on_reply(null_);
    pending_.on_failure(failure);
  }

 private:
  bool is_watching() const { return watch_ != client::SessionId::none; }

  PendingReply& pending_;
  Backend& backend_;
  const client::SessionId watch_;
  const Bytes null_;
};

// WATCH, again if the slot is elsewhere. Keys that cannot be watched on one connection, because
// their slot is moving, count as changed: EXEC fails in the way that clients expect and repeat.
class WatchCall final : public client::Answer {
 public:
  WatchCall(TransactionState& state, PendingReply& pending, Backend& backend,
            client::Command command, bool is_first)
      : state_(state),
        pending_(pending),
        backend_(backend),
        command_(std::move(command)),
        is_first_(is_first) {}

  void start() { backend_.router.start(client::Command(command_), *this); }

  void on_reply(Bytes reply) override {
    constexpr unsigned kAttemptsMax = 16;
    const bool is_elsewhere = pending_.is_awaited() && is_redirected(reply);
    // A new connection would not watch the keys of an earlier WATCH.
    if (is_elsewhere && is_first_ && reply.starts_with("-MOVED") && ++attempts_ < kAttemptsMax) {
      command_.session = state_.reopen_watch(backend_.router);
      return start();
    }
    const std::unique_ptr<WatchCall> self(this);
    finish();
    if (is_elsewhere) state_.lose_watch(backend_.router);
    pending_.on_reply(is_elsewhere ? "+OK\r\n" : reply);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<WatchCall> self(this);
    finish();
    pending_.on_failure(failure);
  }

 private:
  void finish() {
    if (pending_.is_awaited())
      state_.confirm_watch();
    else
      backend_.router.close_session(command_.session, false);
  }

  TransactionState& state_;  // valid only while pending_ is awaited
  PendingReply& pending_;
  Backend& backend_;
  client::Command command_;
  const bool is_first_;
  unsigned attempts_ = 0;
};

// Sends a transaction that has passed all checks, on the watch's connection if there is one.
void send_transaction(const Call& call, Transaction& transaction) {
  Client& client = call.client;
  TransactionState& state = client.transaction();
  Backend& backend = client.login().backend();
  const bool is_watching = state.is_watching();
  client::Command command = transaction.take_command();
  command.timeout = request_timeout(client.login());
  command.caching = client.tracking().caching();
  command.sender = client.id();
  if (is_watching) command.place = state.watch_place();
  command.session = state.take_watch();
  PendingReply& pending = begin_server_call(client, call.request, command.bytes.size());
  if (is_watching) client.replies().hold_up_later_requests();
  follow_write(client, pending, nullptr);
  auto exec = std::make_unique<ExecCall>(pending, backend, command.session, call.protocol());
  backend.router.start(std::move(command), *exec.release());
}

}  // namespace

void run_multi(const Call& call) {
  call.client.transaction().begin_multi();
  call.reply_ok();
}

void queue_command(const Call& call, bool is_for_servers) {
  const Words words = call.words();
  Transaction& transaction = call.client.transaction().queued();
  if (equals_ignoring_case(words[0], "multi"))
    return call.reply_error("ERR MULTI calls can not be nested");
  if (equals_ignoring_case(words[0], "watch"))
    return call.reply_error("ERR WATCH inside MULTI is not allowed");
  if (transaction.bytes() > kTransactionBytesMax) {
    transaction.refuse();
    return call.reply_error("ERR the transaction is too large for a proxy");
  }
  const std::string wrong = transaction.add(call.client.login().router(), words, is_for_servers);
  if (!wrong.empty()) return call.reply_error(wrong);
  note_queued_script(call, transaction);
  call.reply("+QUEUED\r\n");
}

void run_exec(const Call& call) {
  TransactionState& state = call.client.transaction();
  client::Router& router = call.client.login().router();
  const std::unique_ptr<Transaction> transaction = state.end_multi();
  if (transaction == nullptr) return call.reply_error("ERR EXEC without MULTI");
  const bool leaves_slot = state.is_watching() && transaction->place() != client::kAnywhere &&
                           transaction->place() != state.watch_place();
  if (transaction->is_refused() || leaves_slot) {
    state.forget_watch(router);
    return call.reply_error(leaves_slot
                                ? "CROSSSLOT Keys in request don't hash to the same slot"
                                : "EXECABORT Transaction discarded because of previous errors.");
  }
  if (state.has_lost_watch()) {
    state.forget_watch(router);
    return call.reply(null_array(call.protocol()));
  }
  if (transaction->count() == 0 && !state.is_watching()) return call.reply("*0\r\n");
  send_transaction(call, *transaction);
}

void run_discard(const Call& call) {
  TransactionState& state = call.client.transaction();
  if (state.end_multi() == nullptr) return call.reply_error("ERR DISCARD without MULTI");
  state.forget_watch(call.client.login().router());
  call.reply_ok();
}

void run_watch(const Call& call) {
  Client& client = call.client;
  TransactionState& state = client.transaction();
  Backend& backend = client.login().backend();
  const Result<client::Place> place = find_place(backend.router, *call.request.facts, call.words());
  if (!place || (state.is_watching() && *place != state.watch_place()))
    return call.reply_error("CROSSSLOT Keys in request don't hash to the same slot");
  const bool is_first = !state.is_watching();
  client::Command command{.place = *place,
                          .session = state.begin_watch(backend.router, *place),
                          .timeout = request_timeout(client.login())};
  resp::append_command(command.bytes, call.words());
  PendingReply& pending = client.replies().begin(command.bytes.size());
  client.replies().hold_up_later_requests();
  auto watch = std::make_unique<WatchCall>(state, pending, backend, std::move(command), is_first);
  watch.release()->start();
}

void run_unwatch(const Call& call) {
  call.client.transaction().forget_watch(call.client.login().router());
  call.reply_ok();
}

}  // namespace banyan::proxy
