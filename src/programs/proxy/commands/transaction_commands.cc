#include "programs/proxy/commands/transaction_commands.h"

#include <memory>

#include "client/refusal.h"
#include "programs/proxy/commands/import_commands.h"
#include "programs/proxy/commands/script_commands.h"
#include "programs/proxy/core/failure_text.h"
#include "programs/proxy/core/forwarding.h"
#include "programs/proxy/splitting/split_transaction.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// Returns true if the watched keys have moved to another server, or are being moved.
bool is_redirected(Bytes replies) {
  while (replies.starts_with('+')) replies.remove_prefix(replies.find('\n') + 1);
  return replies.starts_with('-') && client::is_refusal(client::reason_in(replies), true, false);
}

// Runs EXEC. With watched keys it uses a connection of its own. It fails if that connection is lost
// or the slot has moved, because the keys may then have changed.
class ExecCall final : public client::Answer {
 public:
  ExecCall(PendingReply& pending, Backend& backend, client::SessionId watch, int protocol,
           std::vector<KeyNames> key_names)
      : pending_(pending),
        backend_(backend),
        watch_(watch),
        null_(null_array(protocol)),
        key_names_(std::move(key_names)) {}

  void on_reply(Bytes replies) override {
    const std::unique_ptr<ExecCall> self(this);
    const bool is_lost = is_watching() && is_redirected(replies);
    if (is_watching()) backend_.router.close_session(watch_, !is_lost);
    const Bytes reply = is_lost ? null_ : client::last_reply(replies);
    if (key_names_.empty()) return pending_.on_reply(reply);
    pending_.on_reply(backend_.prefix->remove_from_each(reply, key_names_));
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<ExecCall> self(this);
    if (is_watching()) backend_.router.close_session(watch_, false);
    const bool may_repeat = !failure.may_have_run || backend_.router.deployment().repeats_writes;
    if (is_watching() && may_repeat) return pending_.on_reply(null_);
    pending_.on_failure(failure);
  }

 private:
  bool is_watching() const { return watch_ != client::SessionId::none; }

  PendingReply& pending_;
  Backend& backend_;
  const client::SessionId watch_;
  const Bytes null_;
  const std::vector<KeyNames> key_names_;
};

// Runs WATCH, and retries it if its server is replaced. Keys that cannot be watched on one
// connection, because their slot is moving, count as changed. EXEC then fails in the way that
// clients expect and retry.
class WatchCall final : public client::Answer {
 public:
  WatchCall(Client& client, PendingReply& pending, Backend& backend, client::Command command,
            bool is_first)
      : client_(client),
        pending_(pending),
        backend_(backend),
        command_(std::move(command)),
        is_first_(is_first) {}

  void start() { backend_.router.start(client::Command(command_), *this); }

  void on_reply(Bytes reply) override {
    if (reply.starts_with("-MOVED") && try_again()) return;
    end(is_redirected(reply) ? Bytes() : reply);
  }
  void on_failure(const client::Failure& failure) override {
    const bool is_broken =
        failure.error.code() != Errc::timed_out && failure.error.code() != Errc::custom;
    if (is_broken && try_again()) return;
    if (is_broken && !is_first_) return end({});
    const std::unique_ptr<WatchCall> self(this);
    finish();
    // The transaction that follows in a pipeline must not run without its watch.
    if (failure.error.code() != Errc::custom && pending_.is_awaited()) client_.dismiss();
    pending_.on_failure(failure);
  }

 private:
  // A new connection would not watch the keys of an earlier WATCH.
  bool try_again() {
    constexpr unsigned kAttemptsMax = 16;
    if (!pending_.is_awaited() || !is_first_ || ++attempts_ == kAttemptsMax) return false;
    command_.session = client_.transaction().reopen_watch(backend_.router);
    start();
    return true;
  }
  // An empty reply means that the keys count as changed.
  void end(Bytes reply) {
    const std::unique_ptr<WatchCall> self(this);
    finish();
    if (reply.empty() && pending_.is_awaited()) client_.transaction().lose_watch(backend_.router);
    pending_.on_reply(reply.empty() ? kOkReply : reply);
  }
  void finish() {
    if (pending_.is_awaited())
      client_.transaction().confirm_watch();
    else
      backend_.router.close_session(command_.session, false);
  }

  Client& client_;  // valid only while pending_ is awaited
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
  const bool is_alone = needs_own_connection(client, transaction.bytes());
  client::Command command = transaction.take_command();
  command.blocks = is_alone;
  command.timeout = request_timeout(client.login());
  command.caching = client.tracking().caching();
  command.sender = client.id();
  if (is_watching) {
    command.place = state.watch_place();
    command.is_readonly = false;  // a second EXEC would watch nothing
  }
  command.session = state.take_watch();
  PendingReply& pending = begin_server_call(client, call.request, command.bytes.size());
  if (is_watching) client.replies().hold_up_later_requests();
  follow_write(client, pending, nullptr);
  auto exec = std::make_unique<ExecCall>(pending, backend, command.session, call.protocol(),
                                         std::move(transaction.key_names));
  backend.router.start(std::move(command), *exec.release());
}

}  // namespace

void run_multi(const Call& call) {
  call.client.transaction().begin_multi(call.client.login().backend().splits);
  call.reply_ok();
}

void queue_command(const Call& call, bool is_for_servers) {
  const Words words = call.words();
  Transaction& transaction = call.client.transaction().queued();
  if (equals_ignoring_case(words[0], "multi"))
    return call.reply_error("ERR MULTI calls can not be nested");
  if (equals_ignoring_case(words[0], "watch"))
    return call.reply_error("ERR WATCH inside MULTI is not allowed");
  if (transaction.bytes() > Transaction::kBytesMax) {
    transaction.refuse();
    return call.reply_error("ERR the transaction is too large for a proxy");
  }
  const std::string wrong = is_import(call.request) ? queue_import(call, transaction)
                                                    : transaction.add(call.client.login().router(),
                                                                      words, is_for_servers);
  if (!wrong.empty()) return call.reply_error(wrong);
  note_queued_script(call, transaction);
  if (call.client.login().backend().prefix != nullptr)
    transaction.key_names.push_back(find_key_names(call.request.facts));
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
    return call.reply_error(
        leaves_slot ? kCrossSlot : "EXECABORT Transaction discarded because of previous errors.");
  }
  if (state.has_lost_watch()) {
    state.forget_watch(router);
    return call.reply(null_array(call.protocol()));
  }
  if (transaction->count() == 0 && !state.is_watching()) return call.reply("*0\r\n");
  if (transaction->is_split())
    return run_split_transaction(call.client, call.request, *transaction);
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
    return call.reply_error(kCrossSlot);
  const bool is_first = !state.is_watching();
  client::Command command{.place = *place,
                          .session = state.begin_watch(backend.router, *place),
                          .timeout = request_timeout(client.login())};
  resp::append_command(command.bytes, call.words());
  PendingReply& pending = client.replies().begin(command.bytes.size());
  client.replies().hold_up_later_requests();
  auto watch = std::make_unique<WatchCall>(client, pending, backend, std::move(command), is_first);
  watch.release()->start();
}

void run_unwatch(const Call& call) {
  call.client.transaction().forget_watch(call.client.login().router());
  call.reply_ok();
}

}  // namespace banyan::proxy
