// MULTI, EXEC, DISCARD, WATCH, UNWATCH.
#include <fmt/core.h>

#include <memory>

#include "programs/proxy/core/session_table.h"
#include "programs/proxy/core/transaction.h"
#include "programs/proxy/core/worker.h"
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

// The slot of what is watched has another server now.
bool is_redirected(Bytes replies) {
  while (replies.starts_with('+')) replies.remove_prefix(replies.find('\n') + 1);
  return replies.starts_with("-MOVED") || replies.starts_with("-ASK");
}

// Of the commands that the proxy answers or refuses itself. The others would show or end the
// connections that all clients share, or hit one server by chance.
bool means_the_same_at_servers(Bytes name) {
  return name.starts_with("eval") || name == "script" || name == "echo" || name == "ping" ||
         name == "info";
}

}  // namespace

// EXEC. With watched keys it has a connection of its own, and fails if that or the slot is lost:
// the keys may have changed.
class Session::Block final : public client::Answer {
 public:
  Block(PendingReply& pending, Backend& backend, client::SessionId watch)
      : pending_(pending),
        backend_(backend),
        watch_(watch),
        null_(pending.session->access_.protocol == 3 ? "_\r\n" : "*-1\r\n") {}

  void on_reply(Bytes replies) override {
    const std::unique_ptr<Block> self(this);
    const bool is_lost = is_watching() && is_redirected(replies);
    if (is_watching()) backend_.router.close_session(watch_, !is_lost);
    pending_.on_reply(is_lost ? null_ : last_of(replies));
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<Block> self(this);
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

// WATCH, again if the slot is elsewhere.
class Session::Watch final : public client::Answer {
 public:
  Watch(PendingReply& pending, Backend& backend, client::Command command)
      : pending_(pending), backend_(backend), command_(std::move(command)) {}

  void start() { backend_.router.start(client::Command(command_), *this); }

  void on_reply(Bytes reply) override {
    constexpr unsigned kAttemptsMax = 16;
    if (pending_.session != nullptr && is_redirected(reply) && ++attempts_ < kAttemptsMax) {
      backend_.router.close_session(command_.session, true);
      command_.session = pending_.session->watch_ = backend_.router.open_session(command_.place);
      return start();
    }
    const std::unique_ptr<Watch> self(this);
    finish();
    pending_.on_reply(reply);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<Watch> self(this);
    finish();
    pending_.on_failure(failure);
  }

 private:
  void finish() {
    if (pending_.session != nullptr)
      pending_.session->begins_watch_ = false;
    else
      backend_.router.close_session(command_.session, false);
  }

  PendingReply& pending_;
  Backend& backend_;
  client::Command command_;
  unsigned attempts_ = 0;
};

void Session::multi(const Request&) {
  transaction_ = std::make_unique<Transaction>();
  update_way();
  reply_ok();
}

// Everything but EXEC, DISCARD and what ends the transaction in other ways.
void Session::queue(const Request& request) {
  if (equals_ignoring_case(request.words[0], "multi"))
    return reply_error("ERR MULTI calls can not be nested");
  if (equals_ignoring_case(request.words[0], "watch"))
    return reply_error("ERR WATCH inside MULTI is not allowed");
  if (transaction_->bytes() > kTransactionBytesMax) {
    transaction_->refuse();
    return reply_error("ERR the transaction is too large for a proxy");
  }
  const OwnEntry* const own = find_own(request.words[0]);
  const bool is_for_servers = own == nullptr || means_the_same_at_servers(own->name) ||
                              (own->name == "acl" && worker_.users() == nullptr);
  const std::string wrong = transaction_->add(backend_->router, request.words, is_for_servers);
  wrong.empty() ? reply("+QUEUED\r\n") : reply_error(wrong);
}

void Session::exec(const Request& request) {
  if (transaction_ == nullptr) return reply_error("ERR EXEC without MULTI");
  const std::unique_ptr<Transaction> transaction = std::move(transaction_);
  update_way();
  const bool leaves_slot = is_watching() && transaction->place() != client::kAnywhere &&
                           transaction->place() != watch_place_;
  if (transaction->is_refused() || leaves_slot) {
    forget_watch();
    return reply_error(leaves_slot ? "CROSSSLOT Keys in request don't hash to the same slot"
                                   : "EXECABORT Transaction discarded because of previous errors.");
  }
  if (has_lost_watch_) {
    forget_watch();
    return reply(access_.protocol == 3 ? "_\r\n" : "*-1\r\n");
  }
  if (transaction->count() == 0 && !is_watching()) return reply("*0\r\n");
  client::Command command = transaction->take_command();
  command.timeout = request_timeout();
  command.caching = caching_;
  command.sender = facts_.id;
  command.session = std::exchange(watch_, client::SessionId::none);
  is_alone_ = command.session != client::SessionId::none;
  if (is_alone_) command.place = watch_place_;
  PendingReply& pending = begin_call(request, command.bytes.size());
  follow_write(pending, nullptr);
  auto block = std::make_unique<Block>(pending, *backend_, command.session);
  backend_->router.start(std::move(command), *block.release());
}

void Session::discard(const Request&) {
  if (transaction_ == nullptr) return reply_error("ERR DISCARD without MULTI");
  transaction_.reset();
  update_way();
  forget_watch();
  reply_ok();
}

void Session::watch(const Request& request) {
  const Result<client::Place> place = find_place(backend_->router, *request.facts, request.words);
  if (!place || (is_watching() && *place != watch_place_))
    return reply_error("CROSSSLOT Keys in request don't hash to the same slot");
  if (!is_watching()) {
    watch_place_ = *place;
    watch_ = backend_->router.open_session(watch_place_);
  }
  client::Command command{.place = watch_place_, .session = watch_, .timeout = request_timeout()};
  resp::append_command(command.bytes, request.words);
  is_alone_ = begins_watch_ = true;
  PendingReply& pending = begin(command.bytes.size());
  auto call = std::make_unique<Watch>(pending, *backend_, std::move(command));
  call.release()->start();
}

void Session::unwatch(const Request&) {
  forget_watch();
  reply_ok();
}

void Session::forget_watch() {
  has_lost_watch_ = false;
  if (!is_watching()) return;
  backend_->router.close_session(std::exchange(watch_, client::SessionId::none), false);
}

}  // namespace banyan::proxy
