#include "programs/proxy/commands/acl_commands.h"

#include <fmt/core.h>

#include <memory>

#include "programs/proxy/core/failure_text.h"
#include "programs/proxy/core/forwarding.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

// If a command shows or affects other clients, returns a command that needs the same permissions on
// a server but has no effect there. Returns no words for any other command.
std::vector<Bytes> probe_command(Bytes name, Bytes verb) {
  constexpr Bytes kNoClient = "9223372036854775807";
  const auto is = [&](Bytes a, Bytes b) {
    return equals_ignoring_case(name, a) && equals_ignoring_case(verb, b);
  };
  if (is("client", "list")) return {"CLIENT", "LIST", "TYPE", "master"};
  if (is("client", "kill") || is("proxy", "drain") || is("proxy", "resume"))
    return {"CLIENT", "KILL", "ID", kNoClient};
  if (is("client", "unblock")) return {"CLIENT", "UNBLOCK", kNoClient};
  if (is("slowlog", "len")) return {"SLOWLOG", "LEN"};
  if (is("slowlog", "get") || is("slowlog", "reset") || is("proxy", "hotkeys"))
    return {"SLOWLOG", "GET", "0"};
  return {};
}

// Runs a command of the proxy after a server has accepted its probe command. Any error counts as a
// refusal, because a server reports an unknown command before it asks for a password.
class PermissionCheck final : public client::Answer {
 public:
  PermissionCheck(PendingReply& pending, Handler handler, const Call& call)
      : client_(call.client),
        pending_(pending),
        handler_(handler),
        words_(call.words().begin(), call.words().end()),
        facts_(call.request.facts) {}

  void on_reply(Bytes reply) override {
    const std::unique_ptr<PermissionCheck> self(this);
    if (!release()) return;
    if (reply.starts_with('-')) return client_.replies().add(reply);
    const std::vector<Bytes> words(words_.begin(), words_.end());
    handler_({client_, {.words = words, .raw = {}, .facts = facts_}});
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<PermissionCheck> self(this);
    if (!release()) return;
    const Error error =
        Error(failure.error).in("cannot check the permission for this command with a server");
    client_.replies().add(encode_failure(client_.login().pool().pool(), {error, false}));
  }

 private:
  // Lets the later requests proceed at the end of the turn. Returns false if the client has gone.
  bool release() {
    const bool is_awaited = pending_.is_awaited();
    pending_.on_reply({});
    return is_awaited;
  }

  Client& client_;  // valid only while pending_ is awaited
  PendingReply& pending_;
  const Handler handler_;
  const std::vector<std::string> words_;
  const client::CommandFacts* const facts_;
};

// A client whose user has changed or gone is disconnected, because it may be waiting or listening
// for something that it must no longer see. The client `by` sent ACL LOAD and first gets its reply.
void change_users(WorkerContext& worker, const SharedUsers& users, std::uint64_t by) {
  worker.set_users(users);
  worker.contents().for_each_client([&](Client& client) {
    if (!client.connection().is_open() || client.login().follow_users(*users)) return;
    client.id() == by ? client.connection().end_later() : client.close();
  });
}

// The file is read on another thread, so that a slow disk does not delay the clients.
void load_users(Client& client) {
  PendingReply& pending = client.replies().begin();
  const auto read = std::make_shared<Result<SharedUsers>>();
  client.worker().loop().offload(
      [read, &file = *client.worker().common().user_file] { *read = file.read(); },
      [read, &pending, &worker = client.worker(), by = client.id()] {
        if (!*read)
          return pending.on_reply("-" + Error(Errc::err, read->error().describe()).reply_line() +
                                  "\r\n");
        worker.ask_all(
            [users = **read, by](WorkerContext& each) {
              change_users(each, users, by);
              return std::string();
            },
            [&pending](std::span<const std::string>) { pending.on_reply("+OK\r\n"); });
      });
}

}  // namespace

void run_if_permitted(Handler handler, const Call& call) {
  const Login& login = call.client.login();
  const Words words = call.words();
  const std::vector<Bytes> question = login.is_checked_by_servers() && words.size() >= 2
                                          ? probe_command(words[0], words[1])
                                          : std::vector<Bytes>();
  if (question.empty()) return handler(call);
  client::Command command{.is_readonly = true, .timeout = request_timeout(login)};
  resp::append_command(command.bytes, question);
  PendingReply& pending = call.client.replies().begin_internal();
  call.client.replies().hold_up_later_requests();
  auto permission_check = std::make_unique<PermissionCheck>(pending, handler, call);
  login.router().start(std::move(command), *permission_check.release());
}

void run_acl(const Call& call) {
  const SharedUsers& users = call.client.worker().users();
  const std::string verb = lower(call.words()[1]);
  if (users == nullptr || verb == "cat" || verb == "genpass")
    return forward(call.client, call.request);
  if (verb != "whoami" && verb != "list" && verb != "users" && verb != "roles" && verb != "load")
    return call.reply_error(
        fmt::format("ERR ACL {} is not supported by this proxy. Its users come from {}; edit that "
                    "file and run ACL LOAD",
                    upper(verb), call.client.worker().common().user_file->path()));
  if (call.words().size() != 2) return call.reply_arity("acl|" + verb);
  if (verb == "whoami") return call.reply_bulk(call.client.login().user());
  if (verb == "load") return load_users(call.client);
  std::vector<std::string> texts;
  if (verb == "list") {
    texts = users->lines();
  } else if (verb == "roles") {
    for (const auto& [name, role] : users->roles()) texts.push_back(name);
  } else {
    for (const auto& [name, user] : users->all()) texts.push_back(name);
  }
  std::string out = fmt::format("*{}\r\n", texts.size());
  for (const std::string& text : texts) append_bulk(out, text);
  call.reply(out);
}

}  // namespace banyan::proxy
