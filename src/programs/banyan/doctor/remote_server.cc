#include "programs/banyan/doctor/remote_server.h"

#include "base/number.h"
#include "os/waiting.h"
#include "resp/info_text.h"

namespace banyan::doctor {

RemoteServer::RemoteServer(Loop& loop, Access access) : access_(std::move(access)), loop_(loop) {
  client::Login login;
  login.is_encrypted = access_.is_encrypted;
  login.connect_timeout = 5s;
  line_ = std::make_unique<client::ServerLine>(loop, std::move(login));
}

// The connection must end on its loop.
RemoteServer::~RemoteServer() {
  os::on_loop(loop_, [this] { line_.reset(); });
}

// AUTH is not left to the line's login, because a server without a password returns an error for it
// but still runs commands. Only WRONGPASS counts as a failure, and the TRYAGAIN of a proxy that has
// no server to ask.
Result<resp::Value> RemoteServer::ask(const std::vector<std::string>& words, Duration within) {
  const auto send = [&](client::OnReplies done) {
    client::Questions questions;
    if (!line_->has_connection() && !access_.password.empty())
      questions.add(access_.user.empty() ? client::Words{"AUTH", access_.password}
                                         : client::Words{"AUTH", access_.user, access_.password});
    questions.add(words);
    line_->ask_within(within, access_.address, std::move(questions), std::move(done));
  };
  Result<client::Replies> replies = os::start_on_loop<Result<client::Replies>>(loop_, send).get();
  if (!replies && replies.error().code() == Errc::timed_out)
    return fail(Errc::timed_out, name() + " does not answer " + words.front());
  if (!replies) return std::unexpected(std::move(replies).error());
  const Bytes first = replies->front().text;
  const bool is_refused = first.starts_with("WRONGPASS") || first.starts_with("TRYAGAIN");
  resp::Value& reply = is_refused ? replies->front() : replies->back();
  if (reply.is_error()) return fail(Errc::custom, name() + ": " + reply.text);
  return std::move(reply);
}

Result<Fields> RemoteServer::info(const std::string& section) {
  TRY(const resp::Value reply, ask({"INFO", section}));
  return fields_in(reply.text);
}

Result<Fields> RemoteServer::config(const std::string& pattern) {
  TRY(const resp::Value reply, ask({"CONFIG", "GET", pattern}));
  return fields_of(reply);
}

Fields fields_of(const resp::Value& reply) {
  Fields fields;
  for (std::size_t i = 0; i + 1 < reply.items.size(); i += 2)
    fields[reply.items[i].text] = reply.items[i + 1].text;
  return fields;
}

Fields fields_in(Bytes text) {
  Fields fields;
  for (const auto& [name, value] : resp::info_fields(text)) fields[std::string(name)] = value;
  return fields;
}

const std::string& field(const Fields& fields, Bytes name) {
  static const std::string none;
  const auto found = fields.find(std::string(name));
  return found == fields.end() ? none : found->second;
}

std::int64_t number(const Fields& fields, const std::string& name) {
  return parse_int(field(fields, name)).value_or(0);
}

}  // namespace banyan::doctor
