#include "client/line.h"

#include <cerrno>
#include <system_error>

#include "base/check.h"
#include "resp/reply_parser.h"
#include "resp/request_writer.h"

namespace banyan::client {
namespace {

Result<Replies> parse_replies(Bytes bytes) {
  Replies replies;
  TRY_DO(resp::ReplyParser().feed(bytes, replies));
  return replies;
}

Error no_reply_in_time() { return {Errc::timed_out, "no reply in time"}; }

}  // namespace

Questions& Questions::add(std::span<const Bytes> words) {
  resp::append_command(bytes, words);
  ++count;
  return *this;
}

// ---- ServerLine.

void ServerLine::ask(const Address& server, Questions questions, OnReplies done) {
  begin(server, std::move(questions), std::move(done));
  watch();
}

void ServerLine::ask_within(Duration timeout, const Address& server, Questions questions,
                            OnReplies done) {
  begin(server, std::move(questions), std::move(done));
  timer_ = loop_.call_after(timeout, [this] {
    if (!link_->is_open()) return close(no_reply_in_time());
    std::exchange(done_, nullptr)(std::unexpected(about_server(no_reply_in_time())));
  });
}

void ServerLine::begin(const Address& server, Questions questions, OnReplies done) {
  CHECK(!is_busy() && questions.count > 0);
  unsent_ = std::move(questions);
  done_ = std::move(done);
  if (link_ != nullptr && server == server_) return send();
  server_ = server;
  has_replied_ = false;
  in_flight_ = 0;
  link_ = std::make_unique<Link>(loop_, server_, login_, static_cast<Link::Owner&>(*this));
}

void ServerLine::cancel() {
  loop_.cancel(timer_);
  done_ = nullptr;
  link_.reset();
}

void ServerLine::send() {
  const Questions questions = std::exchange(unsent_, {});
  ++in_flight_;
  link_->send_raw(questions.bytes, questions.count, *this);
  link_->flush();
}

void ServerLine::watch() {
  timer_ = loop_.call_after(silence_max_ / 4, [this] {
    if (!link_->is_silent(silence_max_)) return watch();
    close(no_reply_in_time());
  });
}

// With TLS 1.3, a server rejects a client's certificate only after the client has finished its
// handshake. The client then sees nothing but a broken connection.
void ServerLine::on_ended(Link&, const Error& cause) {
  for (const int error : {EPROTO, ECONNRESET, EPIPE})
    if (login_.is_encrypted && !has_replied_ &&
        cause.text() == std::system_category().message(error))
      return close(
          {cause.code(),
           cause.describe() + "; the server may require a client certificate that it trusts"});
  close(cause);
}

void ServerLine::on_replies(Bytes replies) {
  CHECK(in_flight_ > 0);
  has_replied_ = true;
  if (--in_flight_ > 0 || !is_busy()) return;  // their request has timed out
  loop_.cancel(timer_);
  std::exchange(done_, nullptr)(parse_replies(replies));
}

void ServerLine::close(const Error& cause) {
  Error error = about_server(cause);  // copied, because the link may own `cause`
  OnReplies done = std::exchange(done_, nullptr);
  cancel();
  if (done) done(std::unexpected(std::move(error)));
}

Error ServerLine::about_server(Error cause) const {
  return std::move(cause).in(server_.path.empty() ? server_.to_string() : server_.path);
}

// ---- RoutedLine.

void RoutedLine::ask(Command how, Questions questions, OnReplies done) {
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

void RoutedLine::on_failure(const Failure& failure) {
  std::exchange(done_, nullptr)(std::unexpected(failure.error));
}

}  // namespace banyan::client
