#include "programs/proxy/commands/access_commands.h"

#include <fmt/core.h>

#include <memory>

#include "base/check.h"
#include "base/number.h"
#include "base/version.h"
#include "programs/proxy/core/failure_text.h"
#include "programs/proxy/links/any_server.h"
#include "resp/modules.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr Duration kLoginTimeout = 10s;
constexpr Bytes kWrongPassword = "WRONGPASS invalid username-password pair or user is disabled.";

// Returns the server's own error if the failure has one, as "10.0.0.7:6379: AUTH: WRONGPASS ..."
// does, and otherwise an empty text.
std::string error_of_server(const Error& error) {
  const std::string text = error.describe();
  for (const Bytes verb : {"HELLO: ", "AUTH: ", "SELECT: ", "CLIENT: "})
    if (const std::size_t at = text.find(verb); at != Bytes::npos)
      return text.substr(at + verb.size());
  if (const std::size_t at = text.find(": NOPERM "); at != Bytes::npos) return text.substr(at + 2);
  return demand_for_login(error);
}

void adopt(Client& client, const Access& access, Change change) {
  client.enter(access);
  if (change == Change::database) client.login().set_selected(true);
}

// Tries a new access at a server, because only a server knows whether it is allowed. The client
// moves to that access if the server accepts it.
class LoginRequest final : public client::Answer {
 public:
  LoginRequest(Client& client, PendingReply& pending, Backend& backend, Access access, Bytes text,
               Change change)
      : client_(client),
        pool_(client.login().pool()),
        pending_(pending),
        backend_(backend),
        access_(std::move(access)),
        text_(text),
        change_(change) {}

  // A failed AUTH keeps the current user.
  void start() {
    client::Command command{.is_readonly = true, .timeout = kLoginTimeout};
    if (!access_.has_own_login())
      resp::append_command(command.bytes, {"PING"});
    else
      resp::append_command(command.bytes, {"AUTH", access_.user.empty() ? "default" : access_.user,
                                           access_.password});
    ask_any_server(client_.worker().loop(), backend_.router, std::move(command), *this);
  }

  void on_reply(Bytes reply) override {
    const std::unique_ptr<LoginRequest> self(this);
    if (access_.has_own_login() && reply[0] == '-') return refuse(reply, change_ == Change::login);
    backend_.is_accepted = true;
    if (pending_.is_awaited()) adopt(client_, access_, change_);
    pending_.on_reply(text_);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<LoginRequest> self(this);
    const std::string said = error_of_server(failure.error);
    // A wrong password that this command has not given is an obstacle, and no answer to it.
    const bool is_final = !said.empty() && failure.error.code() == Errc::custom &&
                          (change_ == Change::login || !said.starts_with("WRONGPASS"));
    refuse(said.empty() ? encode_failure(pool_.pool(), {failure.error, false}) : encode_error(said),
           is_final);
  }

 private:
  void refuse(Bytes error, bool is_final) {
    if (!is_final && pending_.is_awaited()) client_.dismiss();
    pool_.on_refused(access_);
    pending_.on_reply(error);
  }

  Client& client_;  // valid only while pending_ is awaited
  Backends& pool_;
  PendingReply& pending_;
  Backend& backend_;
  const Access access_;
  const std::string text_;
  const Change change_;
};

// If the proxy checks the password itself, the new user takes effect at once, and so must that
// user's pin.
bool log_in(Client& client, Bytes user, Bytes password, Access& access) {
  Login& login = client.login();
  if (!login.log_in(user, password, access)) return false;
  if (access.pin == login.access().pin) return true;
  // The client sees other keys and channels from now on.
  if (access.is_tracking() || client.is_subscriber()) client.dismiss();
  access.stop_tracking();
  if (login.is_checked_by_servers()) return true;
  Access pinned = login.access();
  pinned.pin = access.pin;
  pinned.stop_tracking();
  client.enter(pinned);
  return true;
}

std::string hello_text(int protocol, std::uint64_t id) {
  return fmt::format(
      "{}\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n${}\r\n{}\r\n$5\r\nproto\r\n:{}\r\n"
      "$2\r\nid\r\n:{}\r\n$4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
      "$7\r\nmodules\r\n{}",
      protocol == 3 ? "%7" : "*14", kRedisVersion.size(), kRedisVersion, protocol, id,
      resp::encode_modules(protocol == 3));
}

}  // namespace

void change_access(Client& client, const Access& access, Bytes encoded, Change change) {
  ReplyQueue& replies = client.replies();
  CHECK(replies.is_empty());
  Backend& backend = client.login().pool().begin(access);
  if (change != Change::login && (backend.is_accepted || access == client.login().access())) {
    adopt(client, access, change);
    return replies.add(encoded);
  }
  auto login_request =
      std::make_unique<LoginRequest>(client, replies.begin(), backend, access, encoded, change);
  replies.hold_up_later_requests();
  login_request.release()->start();
}

void run_select(const Call& call) {
  const auto database = parse_int(call.words()[1]);
  if (!database) return call.reply_error("ERR value is not an integer or out of range");
  if (*database < INT32_MIN || *database > INT32_MAX)
    return call.reply_error(
        "ERR value is out of range, value must between -2147483648 and 2147483647");
  if (*database < 0 || (*database > 0 && call.client.login().router().deployment().slots != 0))
    return call.reply_error("ERR DB index is out of range");
  Access access = call.client.login().access();
  access.database = *database;
  change_access(call.client, access, kOkReply, Change::database);
}

void run_auth(const Call& call) {
  const Words words = call.words();
  if (words.size() > 3) return call.reply_error("ERR syntax error");
  Access access = call.client.login().access();
  if (!log_in(call.client, words.size() == 3 ? words[1] : Bytes(), words.back(), access))
    return call.reply_error(kWrongPassword);
  change_access(call.client, access, kOkReply,
                access.has_own_login() ? Change::login : Change::other);
}

// HELLO [protocol [AUTH user password] [SETNAME name]]
void run_hello(const Call& call) {
  const Words words = call.words();
  Access access = call.client.login().access();
  if (words.size() > 1) {
    const auto protocol = parse_int(words[1]);
    if (!protocol)
      return call.reply_error("ERR Protocol version is not an integer or out of range");
    if (*protocol < 2 || *protocol > 3)
      return call.reply_error("NOPROTO unsupported protocol version");
    access.protocol = static_cast<int>(*protocol);
    if (access.protocol == 2) access.stop_tracking();  // RESP2 cannot carry invalidations
  }
  std::optional<std::string> name;
  Change change = Change::other;
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], "auth") && i + 2 < words.size()) {
      if (!log_in(call.client, words[i + 1], words[i + 2], access))
        return call.reply_error(kWrongPassword);
      if (access.has_own_login()) change = Change::login;
      i += 2;
    } else if (equals_ignoring_case(words[i], "setname") && i + 1 < words.size()) {
      name = words[++i];
      if (!is_client_name(*name)) return call.reply_bad_name("Client names");
    } else {
      return call.reply_error(fmt::format("ERR Syntax error in HELLO option '{}'", words[i]));
    }
  }
  if (!call.client.login().is_logged_in())
    return call.reply_error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the "
        "RESP protocol version at the same time");
  if (name) call.client.connection().facts().name = *name;
  change_access(call.client, access, hello_text(access.protocol, call.client.id()), change);
}

void run_reset(const Call& call) {
  Client& client = call.client;
  client.transaction().end_multi();
  client.transaction().forget_watch(client.login().router());
  client.unsubscribe_all();
  client.fieldsets = {};
  client.notice = {};
  client.connection().facts().name.clear();
  client.replies().set_mode(ReplyMode::on);
  client.login().log_out();
  client.login().set_selected(false);
  client.enter(client.login().pool().first_access());
  call.reply("+RESET\r\n");
}

}  // namespace banyan::proxy
