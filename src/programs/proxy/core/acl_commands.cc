// The users of --acl-file: logging in, ACL, and what a changed file means for clients. And what the
// users of the servers may do with the proxy itself.
#include <fmt/core.h>

#include "programs/proxy/core/ask_workers.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// For a command that shows or ends what other clients do: one that takes the same rights at a
// server, and does nothing there. Empty for all others.
std::vector<Bytes> harmless_form(Bytes name, Bytes verb) {
  constexpr Bytes kNoClient = "9223372036854775807";
  const auto is = [&](Bytes a, Bytes b) {
    return equals_ignoring_case(name, a) && equals_ignoring_case(verb, b);
  };
  if (is("client", "list")) return {"CLIENT", "LIST", "TYPE", "master"};
  if (is("client", "kill")) return {"CLIENT", "KILL", "ID", kNoClient};
  if (is("client", "unblock")) return {"CLIENT", "UNBLOCK", kNoClient};
  if (is("slowlog", "len")) return {"SLOWLOG", "LEN"};
  if (is("slowlog", "get") || is("slowlog", "reset") || is("proxy", "hotkeys"))
    return {"SLOWLOG", "GET", "0"};
  return {};
}

}  // namespace

// Runs a command of the proxy when a server has accepted its harmless form. Any error refuses it: a
// server says that it lacks a command before it asks for a password.
class Session::Permit final : public client::Answer {
 public:
  Permit(PendingReply& pending, OwnCommand run, const Request& request)
      : pending_(pending),
        run_(run),
        words_(request.words.begin(), request.words.end()),
        facts_(request.facts) {}

  void on_reply(Bytes reply) override {
    const std::unique_ptr<Permit> self(this);
    Session* const session = release();
    if (session == nullptr) return;
    if (reply.starts_with('-')) return session->reply(reply);
    const std::vector<Bytes> words(words_.begin(), words_.end());
    (session->*run_)({.words = words, .raw = {}, .facts = facts_});
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<Permit> self(this);
    if (Session* const session = release())
      session->reply_error("ERR no server has confirmed the right to this command: " +
                           failure.error.describe());
  }

 private:
  // The requests behind it go on at the end of the turn. Null: the client has gone.
  Session* release() {
    Session* const session = pending_.session;
    pending_.on_reply({});
    return session;
  }

  PendingReply& pending_;
  const OwnCommand run_;
  const std::vector<std::string> words_;
  const client::CommandFacts* const facts_;
};

void Session::run_if_permitted(OwnCommand own, const Request& request) {
  const bool knows_users = worker_.users() != nullptr || !pool_.pool().password.empty();
  const std::vector<Bytes> question = knows_users || request.words.size() < 2
                                          ? std::vector<Bytes>()
                                          : harmless_form(request.words[0], request.words[1]);
  if (question.empty()) return (this->*own)(request);
  client::Command command{.is_readonly = true, .timeout = request_timeout()};
  resp::append_command(command.bytes, question);
  PendingReply& pending = enqueue(0);
  pending.is_silent = is_alone_ = true;
  auto permit = std::make_unique<Permit>(pending, own, request);
  backend_->router.start(std::move(command), *permit.release());
}

Bytes Session::user() const {
  if (guard_ != nullptr && guard_->user() != nullptr) return guard_->user()->name;
  return access_.user.empty() ? "default" : Bytes(access_.user);
}

bool Session::needs_login() const {
  if (const SharedUsers& users = worker_.users()) return users->needs_password();
  return !pool_.pool().password.empty();
}

bool Session::log_in_as(Bytes name, Bytes password) {
  const auto user = worker_.users()->find(name.empty() ? users::kDefaultName : name);
  if (user == nullptr || !user->rights().is_on() || !user->rights().is_password(password))
    return false;
  guard_->set_user(user);
  guard_->set_user_name(user->name, worker_.loop().now());
  is_logged_in_ = true;
  update_way();
  return true;
}

// Of a user that has changed or gone, no client stays: it may wait, or listen, for what it must not
// see any more.
void Session::follow_users(const users::Users& users, std::uint64_t by) {
  if (!is_open()) return;
  const auto later = users.find(user());
  if (later == nullptr || !(later->rights() == guard_->user()->rights()))
    return facts_.id == by ? end_later() : close();
  guard_->set_user(later);
}

void Worker::change_users(SharedUsers users, std::uint64_t by) {
  users_ = std::move(users);
  for (const auto& session : sessions_) session->follow_users(*users_, by);
}

void Session::acl(const Request& request) {
  const SharedUsers& users = worker_.users();
  const std::string verb = lower(request.words[1]);
  if (users == nullptr || verb == "cat" || verb == "genpass") return forward(request);
  if (verb != "whoami" && verb != "list" && verb != "users" && verb != "load")
    return reply_error(fmt::format(
        "ERR ACL {} is not possible here: the users are those of {}, which ACL LOAD reads again",
        upper(verb), worker_.common().user_file->path()));
  if (request.words.size() != 2) return reply_arity("acl|" + verb);
  if (verb == "whoami") return reply_bulk(user());
  if (verb == "load") return load_users();
  std::string out = fmt::format("*{}\r\n", users->all().size());
  for (const auto& [name, user] : users->all()) {
    const std::string text = verb == "list" ? user->line() : name;
    out += fmt::format("${}\r\n{}\r\n", text.size(), text);
  }
  reply(out);
}

// The disk may be slow: clients go on meanwhile.
void Session::load_users() {
  PendingReply& pending = begin(0);
  const auto read = std::make_shared<Result<SharedUsers>>();
  worker_.loop().offload(
      [read, &file = *worker_.common().user_file] { *read = file.read(); },
      [read, &pending, &worker = worker_, by = facts_.id] {
        if (!*read)
          return pending.on_reply("-" + Error(Errc::err, read->error().describe()).reply_line() +
                                  "\r\n");
        worker.ask_all(
            [users = **read, by](Worker& each) {
              each.change_users(users, by);
              return std::string();
            },
            [&pending](std::span<const std::string>) { pending.on_reply("+OK\r\n"); });
      });
}

}  // namespace banyan::proxy
