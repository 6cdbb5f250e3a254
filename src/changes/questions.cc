#include "changes/questions.h"

#include "base/check.h"
#include "base/number.h"
#include "resp/info_text.h"
#include "resp/reply_parser.h"
#include "resp/request_writer.h"

namespace banyan::changes {
namespace {

Result<Replies> parse_replies(Bytes bytes) {
  Replies replies;
  TRY_DO(resp::ReplyParser().feed(bytes, replies));
  return replies;
}

}  // namespace

Questions& Questions::add(std::span<const Bytes> words) {
  resp::append_command(bytes, words);
  ++count;
  return *this;
}

std::optional<std::int64_t> offset_in(const resp::Value& role) {
  const std::size_t at = !role.items.empty() && role.items[0].text == "master" ? 1 : 4;
  if (at >= role.items.size() || role.items[at].kind != resp::Value::Kind::integer ||
      role.items[at].integer < 0)
    return std::nullopt;
  return role.items[at].integer;
}

replication::Position position_in(Bytes info) {
  return {.replid = std::string(resp::info_field(info, "master_replid")),
          .offset = parse_int(resp::info_field(info, "master_repl_offset")).value_or(0)};
}

bool is_forbidden(const resp::Value& reply) {
  return reply.is_error() &&
         (reply.text.starts_with("NOPERM") || reply.text.starts_with("ERR unknown"));
}

// ---- ServerLine.

void ServerLine::ask(const Address& server, Questions questions, OnReplies done) {
  CHECK(!is_busy() && questions.count > 0);
  unsent_ = std::move(questions);
  done_ = std::move(done);
  watch();
  if (link_ != nullptr && server == server_) return send();
  server_ = server;
  link_ = std::make_unique<client::Link>(loop_, server_, login_,
                                         static_cast<client::Link::Owner&>(*this));
}

void ServerLine::cancel() {
  loop_.cancel(timer_);
  done_ = nullptr;
  link_.reset();
}

void ServerLine::send() {
  const Questions questions = std::exchange(unsent_, {});
  link_->send_raw(questions.bytes, questions.count, *this);
  link_->flush();
}

void ServerLine::watch() {
  timer_ = loop_.call_after(timeout_ / 4, [this] {
    if (!link_->is_silent(timeout_)) return watch();
    give_up({Errc::timed_out, "the server does not respond"});
  });
}

void ServerLine::on_replies(Bytes replies) {
  loop_.cancel(timer_);
  std::exchange(done_, nullptr)(parse_replies(replies));
}

void ServerLine::give_up(const Error& cause) {
  Error error = Error(cause).in(server_.to_string());  // copied, because the link may own `cause`
  OnReplies done = std::exchange(done_, nullptr);
  cancel();
  if (done) done(std::unexpected(std::move(error)));
}

// ---- RoutedLine.

void RoutedLine::ask(client::Command how, Questions questions, OnReplies done) {
  CHECK(!is_busy() && questions.count > 0);
  done_ = std::move(done);
  how.bytes = std::move(questions.bytes);
  how.replies = questions.count;
  ticket_ = router_.start(std::move(how), *this);
}

void RoutedLine::cancel() {
  if (std::exchange(done_, nullptr)) router_.cancel(ticket_);
}

void RoutedLine::on_reply(Bytes replies) { std::exchange(done_, nullptr)(parse_replies(replies)); }

void RoutedLine::on_failure(const client::Failure& failure) {
  std::exchange(done_, nullptr)(std::unexpected(failure.error));
}

}  // namespace banyan::changes
