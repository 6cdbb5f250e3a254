#include "programs/banyan/doctor/remote_server.h"

#include <fmt/format.h>
#include <future>

#include "base/number.h"
#include "client/transport/connection.h"
#include "resp/info_text.h"

namespace banyan::doctor {

namespace {
using Answer = std::promise<Result<resp::Value>>;
}

// It is used only on the loop's thread. One request is outstanding at a time, and the reply to a
// request that has timed out is dropped.
class RemoteServer::Link final : client::ConnectionHandler {
 public:
  Link(Loop& loop, const Access& access) : loop_(loop), access_(access) {}

  void ask(const std::vector<std::string>& words, std::shared_ptr<Answer> answer) {
    waiting_ = std::move(answer);
    if (connection_ == nullptr) connect();
    send(words);
    connection_->flush();
  }

 private:
  void connect() {
    client::ConnectionHandler& self = *this;
    connection_ = std::make_unique<client::Connection>(
        loop_, access_.address, self,
        client::ConnectionSettings{
            .connect = {.source = {}, .is_encrypted = access_.is_encrypted}});
    if (access_.password.empty()) return;
    std::vector<std::string> login{"AUTH", access_.password};
    if (!access_.user.empty()) login.insert(login.begin() + 1, access_.user);
    const std::vector<Bytes> words(login.begin(), login.end());
    connection_->send(words, [this](const resp::Value& reply) {
      // A server without a password returns an error for AUTH but still runs commands, so only
      // WRONGPASS counts as a failure.
      if (reply.text.starts_with("WRONGPASS")) give(fail(Errc::custom, reply.text));
    });
  }

  void send(const std::vector<std::string>& words) {
    const std::vector<Bytes> views(words.begin(), words.end());
    connection_->send(views, [this, answer = waiting_](resp::Value reply) {
      if (answer != waiting_) return;
      give(reply.is_error() ? Result<resp::Value>(fail(Errc::custom, reply.text))
                            : Result<resp::Value>(std::move(reply)));
    });
  }

  void give(Result<resp::Value> result) {
    if (waiting_ != nullptr) std::exchange(waiting_, nullptr)->set_value(std::move(result));
  }

  void end(const Error& cause) {
    give(std::unexpected(cause));
    connection_.reset();
  }
  void on_failed(const Error& cause) override { end(cause); }
  void on_closed(const Error& cause) override { end(cause); }

  Loop& loop_;
  const Access access_;
  std::unique_ptr<client::Connection> connection_;
  std::shared_ptr<Answer> waiting_;
};

RemoteServer::RemoteServer(Loop& loop, Access access)
    : access_(std::move(access)), loop_(loop), link_(std::make_shared<Link>(loop, access_)) {}

// The connection must end on its loop.
RemoteServer::~RemoteServer() {
  std::promise<void> gone;
  loop_.post([link = std::move(link_), &gone]() mutable {
    link.reset();
    gone.set_value();
  });
  gone.get_future().wait();
}

Result<resp::Value> RemoteServer::ask(std::vector<std::string> words, Duration within) {
  const auto answer = std::make_shared<Answer>();
  std::future<Result<resp::Value>> reply = answer->get_future();
  const std::string command = words.front();
  loop_.post([link = link_, words = std::move(words), answer] { link->ask(words, answer); });
  if (reply.wait_for(within) != std::future_status::ready)
    return fail(Errc::timed_out, fmt::format("{} does not answer {}", name(), command));
  Result<resp::Value> result = reply.get();
  if (!result) return std::unexpected(std::move(result).error().in(name()));
  return result;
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

const std::string& field(const Fields& fields, const std::string& name) {
  static const std::string none;
  const auto found = fields.find(name);
  return found == fields.end() ? none : found->second;
}

std::int64_t number(const Fields& fields, const std::string& name) {
  return parse_int(field(fields, name)).value_or(0);
}

}  // namespace banyan::doctor
