#include "changes/value_reader.h"

#include "base/check.h"
#include "resp/reply_parser.h"
#include "resp/request_writer.h"

namespace banyan::changes {
namespace {

constexpr Duration kSilenceMax = 10s;

}  // namespace

void ValueReader::read(std::vector<KeyIn<std::string>> keys, Done done) {
  CHECK(!done_ && !keys.empty());
  keys_ = std::move(keys);
  done_ = std::move(done);
  timer_ = loop_.call_after(kRetryPause, [this] { look(); });
  if (link_ == nullptr || primary_ != owner_.primary()) return connect();
  send();
}

void ValueReader::connect() {
  primary_ = owner_.primary();
  link_.reset();
  if (primary_)
    link_ = std::make_unique<client::Link>(loop_, *primary_, login_,
                                           static_cast<client::Link::Owner&>(*this));
}

// While an answer is missing.
void ValueReader::look() {
  timer_ = loop_.call_after(kRetryPause, [this] { look(); });
  if (link_ == nullptr || primary_ != owner_.primary() || link_->is_silent(kSilenceMax)) connect();
}

void ValueReader::send() {
  if (!done_) return;
  std::string commands;
  std::size_t count = 0;
  std::optional<std::int64_t> database;
  for (const auto& [in, key] : keys_) {
    if (database != in) {
      resp::append_command(commands, {"SELECT", std::to_string(in)});
      database = in;
      ++count;
    }
    resp::append_command(commands, {"DUMP", key});
    resp::append_command(commands, {"PEXPIRETIME", key});
    count += 2;
  }
  link_->send_raw(commands, count, *this);
  link_->flush();
}

void ValueReader::on_replies(Bytes replies) {
  std::vector<resp::Value> values;
  (void)resp::ReplyParser().feed(replies, values);  // they are whole: the connection has cut them
  std::vector<Held> found;
  for (resp::Value& value : values) {
    if (value.is_error()) return give_up({Errc::err, value.text});
    if (value.kind == resp::Value::Kind::simple) continue;  // of SELECT
    if (value.kind != resp::Value::Kind::integer) {
      found.push_back({.dump = std::move(value.text)});
    } else if (value.integer >= 0) {
      found.back().expires_at = value.integer;
    } else if (value.integer == -2) {  // it has gone meanwhile
      found.back().dump.clear();
    }
  }
  loop_.cancel(timer_);
  std::exchange(done_, {})(found);
}

void ValueReader::give_up(const Error& cause) {
  if (done_) owner_.on_trouble(Error(cause).in("ask " + primary_->to_string() + " for values"));
  link_.reset();
}

}  // namespace banyan::changes
