// HELLO, AUTH, SELECT, RESET: which server connections a session uses.
#include <fmt/core.h>

#include <memory>

#include "base/number.h"
#include "base/version.h"
#include "programs/proxy/core/transaction.h"
#include "programs/proxy/core/worker.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr Duration kEntranceTime = 10s;

// Takes as long for every wrong password of one length.
bool is_same_secret(Bytes a, Bytes b) {
  if (a.size() != b.size()) return false;
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i)
    difference |= static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]);
  return difference == 0;
}

// What the server has said to the login, of "10.0.0.7:6379: AUTH: WRONGPASS invalid ...".
std::string reason_of(const Error& refusal) {
  const std::string text = refusal.describe();
  for (const Bytes verb : {"HELLO: ", "AUTH: ", "SELECT: ", "CLIENT: "})
    if (const std::size_t at = text.find(verb); at != Bytes::npos)
      return text.substr(at + verb.size());
  return "ERR " + text;
}

}  // namespace

// A command with another access: only a server knows whether it is allowed.
class Session::Entrance final : public client::Answer {
 public:
  Entrance(PendingReply& pending, Backend& backend, Access access, std::string text)
      : pending_(pending), backend_(backend), access_(std::move(access)), text_(std::move(text)) {}

  // A connection whose user gives a wrong password stays his.
  void start() {
    client::Command command{.is_readonly = true, .timeout = kEntranceTime};
    if (access_.password.empty())
      resp::append_command(command.bytes, {"PING"});
    else
      resp::append_command(command.bytes, {"AUTH", access_.user.empty() ? "default" : access_.user,
                                           access_.password});
    backend_.router.start(std::move(command), *this);
  }

  void on_reply(Bytes reply) override {
    const std::unique_ptr<Entrance> self(this);
    if (!access_.password.empty() && reply[0] == '-') return pending_.on_reply(reply);
    backend_.is_proven = true;
    if (pending_.session != nullptr) pending_.session->enter(access_);
    pending_.on_reply(text_);
  }
  void on_failure(const client::Failure& failure) override {
    const std::unique_ptr<Entrance> self(this);
    pending_.on_reply("-" + Error(Errc::custom, reason_of(failure.error)).reply_line() + "\r\n");
  }

 private:
  PendingReply& pending_;
  Backend& backend_;
  const Access access_;
  const std::string text_;
};

void Session::change_access(const Access& access, std::string text, bool is_login) {
  Backend& backend = pool_.begin(access);
  if (!is_login && (backend.is_proven || access == access_)) {
    enter(access);
    return reply(text);
  }
  is_alone_ = true;
  auto entrance = std::make_unique<Entrance>(begin(0), backend, access, std::move(text));
  entrance.release()->start();
}

void Session::enter(const Access& access) {
  if (is_watching()) {
    if (access == access_) return;
    forget_watch();
    has_lost_watch_ = true;
  }
  if (access.user != access_.user || access.password != access_.password) forget_channels();
  const bool has_tracked = access_.is_tracking();
  if (has_tracked) backend_->router.set_tracker(nullptr);
  --backend_->sessions;
  access_ = access;
  backend_ = &pool_.find(access_);
  ++backend_->sessions;
  if (access_.is_tracking()) {
    backend_->router.set_tracker(this);
    if (has_tracked) on_forgotten();  // it has read over other connections
  }
  if (guard_ != nullptr) guard_->set_user_name(user(), worker_.loop().now());
  update_way();
}

std::set<Channels::Channel> Session::leave_servers() {
  std::set<Channels::Channel> channels = channels_;
  forget_channels();
  return channels;
}

void Session::join_servers(std::int64_t database_before, std::set<Channels::Channel> channels) {
  if (!is_open()) return;
  if (access_.database == database_before) access_.database = pool_.first_access().database;
  channels_ = std::move(channels);
  for (const Channels::Channel& channel : channels_) pool_.channels(access_).add(*this, channel);
  update_way();
  follow_pool();
}

// What is under way, and what belongs together, ends where it has begun.
void Session::follow_pool() {
  if (is_open() && backend_->is_replaced && pending_ == 0 && transaction_ == nullptr &&
      !is_watching())
    enter(access_);
}

void Session::select(const Request& request) {
  const auto database = parse_int(request.words[1]);
  if (!database) return reply_error("ERR value is not an integer or out of range");
  if (*database < INT32_MIN || *database > INT32_MAX)
    return reply_error("ERR value is out of range, value must between -2147483648 and 2147483647");
  if (*database < 0 || (*database > 0 && backend_->router.deployment().slots != 0))
    return reply_error("ERR DB index is out of range");
  Access access = access_;
  access.database = *database;
  change_access(access, "+OK\r\n", false);
}

// Without a password of the pool or a file of users, the servers know the users. Returns an error's
// text.
std::string Session::log_in(Bytes user, Bytes password, Access& access) {
  constexpr const char* kWrong = "WRONGPASS invalid username-password pair or user is disabled.";
  if (worker_.users() != nullptr) return log_in_as(user, password) ? "" : kWrong;
  const std::string& expected = pool_.pool().password;
  if (expected.empty()) {
    // Of an Access, no password means the login of the pool: what every client begins with.
    if (password.empty() && !user.empty() && user != "default") return kWrong;
    access.user = user;
    access.password = password;
    return {};
  }
  if ((!user.empty() && user != "default") || !is_same_secret(password, expected)) return kWrong;
  is_logged_in_ = true;
  update_way();
  return {};
}

void Session::auth(const Request& request) {
  const Words words = request.words;
  if (words.size() > 3) return reply_error("ERR syntax error");
  Access access = access_;
  const std::string wrong =
      log_in(words.size() == 3 ? words[1] : Bytes(), words[words.size() - 1], access);
  if (!wrong.empty()) return reply_error(wrong);
  change_access(access, "+OK\r\n", !access.password.empty());
}

// HELLO [protocol [AUTH user password] [SETNAME name]]
void Session::hello(const Request& request) {
  const Words words = request.words;
  Access access = access_;
  if (words.size() > 1) {
    const auto protocol = parse_int(words[1]);
    if (!protocol) return reply_error("ERR Protocol version is not an integer or out of range");
    if (*protocol < 2 || *protocol > 3) return reply_error("NOPROTO unsupported protocol version");
    access.protocol = static_cast<int>(*protocol);
    if (access.protocol == 2) access.stop_tracking();  // which has no place for invalidations
  }
  std::optional<std::string> name;
  bool is_login = false;
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (equals_ignoring_case(words[i], "auth") && i + 2 < words.size()) {
      const std::string wrong = log_in(words[i + 1], words[i + 2], access);
      if (!wrong.empty()) return reply_error(wrong);
      is_login = !access.password.empty();
      i += 2;
    } else if (equals_ignoring_case(words[i], "setname") && i + 1 < words.size()) {
      name = words[++i];
      if (!is_client_name(*name)) return reply_bad_name("Client names");
    } else {
      return reply_error(fmt::format("ERR Syntax error in HELLO option '{}'", words[i]));
    }
  }
  if (!is_logged_in_)
    return reply_error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "<proto> AUTH <user> <pass> option can be used to authenticate the client and select the "
        "RESP protocol version at the same time");
  if (name) facts_.name = *name;
  change_access(access, hello_text(access.protocol), is_login);
}

std::string Session::hello_text(int protocol) const {
  return fmt::format(
      "{}\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n${}\r\n{}\r\n$5\r\nproto\r\n:{}\r\n"
      "$2\r\nid\r\n:{}\r\n$4\r\nmode\r\n$10\r\nstandalone\r\n$4\r\nrole\r\n$6\r\nmaster\r\n"
      "$7\r\nmodules\r\n*0\r\n",
      protocol == 3 ? "%7" : "*14", kRedisVersion.size(), kRedisVersion, protocol, facts_.id);
}

void Session::reset(const Request&) {
  transaction_.reset();
  forget_watch();
  forget_channels();
  facts_.name.clear();
  replies_ = ReplyMode::on;
  is_logged_in_ = !needs_login();
  if (const SharedUsers& users = worker_.users()) guard_->set_user(users->default_user());
  enter(pool_.first_access());
  reply("+RESET\r\n");
}

}  // namespace banyan::proxy
