#include "client/link.h"

#include "base/check.h"
#include "base/host_port.h"
#include "resp/info_text.h"
#include "resp/request_writer.h"
#include "topology/slot_map.h"

namespace banyan::client {
namespace {

constexpr std::size_t kScriptsMax = 10'000;  // the most scripts that a link remembers
constexpr Duration kLateTimer = 100ms;
constexpr Bytes kTooManyClients = "ERR max number of clients";
constexpr Bytes kAsking = "*1\r\n$6\r\nASKING\r\n";
constexpr Bytes kCaching = "*3\r\n$6\r\nCLIENT\r\n$7\r\nCACHING\r\n";
constexpr Bytes kReadOnly = "*1\r\n$8\r\nREADONLY\r\n", kReadWrite = "*1\r\n$9\r\nREADWRITE\r\n";

// Returns whether a retry would get the same error.
bool is_refusal(Bytes error) {
  if (error.starts_with(kTooManyClients)) return false;
  const Bytes code = error.substr(0, error.find(' '));
  return code == "ERR" || code == "WRONGPASS" || code == "NOAUTH" || code == "NOPERM" ||
         code == "NOPROTO" || code == "DENIED";
}

}  // namespace

std::vector<Words> Login::greeting() const {
  std::vector<Words> lines;
  const bool logs_in = !password.empty() || has_empty_password;
  if (protocol == 3 || asks_for_zone) {
    lines.push_back({"HELLO", std::to_string(protocol)});
    if (logs_in)
      lines[0].insert(lines[0].end(), {"AUTH", user.empty() ? "default" : user, password});
  } else if (logs_in) {
    lines.push_back(user.empty() ? Words{"AUTH", password} : Words{"AUTH", user, password});
  }
  if (!client_name.empty()) lines.push_back({"CLIENT", "SETNAME", client_name});
  if (database != 0) lines.push_back({"SELECT", std::to_string(database)});
  return lines;
}

Link::Link(Loop& loop, const Address& to, const Login& login, Owner& owner, std::vector<Words> more)
    : loop_(loop), owner_(owner), greeting_(login.greeting()) {
  greeting_.insert(greeting_.end(), std::make_move_iterator(more.begin()),
                   std::make_move_iterator(more.end()));
  if (!login.tool_name.empty() && login.client_name.empty())
    naming_ = {"HELLO", std::to_string(login.protocol), "SETNAME", login.tool_name};
  limit_connecting(login.connect_timeout);
  connection_ = std::make_unique<Connection>(
      loop, to, static_cast<ConnectionHandler&>(*this),
      ConnectionSettings{.connect = {.is_encrypted = login.is_encrypted},
                         .keep_alive = 30s,
                         .bound = login.reply_bound});
}

// The event loop of the client library does not run between calls. If this timer fires late, the
// connection attempt may not have had its full time, so the timeout starts again.
void Link::limit_connecting(Duration timeout) {
  deadline_ = loop_.call_after(timeout, [this, timeout, due = loop_.now() + timeout] {
    deadline_ = TimerId::none;
    if (loop_.now() > due + kLateTimer) return limit_connecting(timeout);
    end(Error(Errc::timed_out, "timed out while connecting"));
  });
}

Link::~Link() {
  loop_.cancel(deadline_);
  if (was_open_) owner_.on_gone();
}

void Link::send(Request& request) {
  DCHECK(!request.is_parked && (request.link == nullptr || request.link == this));
  request.link = this;
  ++live;
  if (!is_open_) {
    waiting_.push_back(&request);
    return;
  }
  if (request.reads_replica != reads_replica_) set_mode(request.reads_replica);
  Bytes commands = request.command.bytes;
  if (const std::uint32_t size = request.command.preface_bytes; size > 0) [[unlikely]] {
    connection_->send_encoded(std::string(commands.substr(0, size)),
                              request.command.preface_replies, [](auto&&) {});
    commands.remove_prefix(size);
  }
  if (request.command.runs_script) [[unlikely]]
    load(request.answer->script());
  if (request.command.is_resumable) [[unlikely]] {
    if (!client_id_) ask_for_id();
    ask_for_receipt(request.answer->receipt());
  }
  if (request.command.has_cursor && !run_id_) [[unlikely]]
    ask_for_run_id();
  // CLIENT CACHING and ASKING each apply only to the next command, so ASKING cancels the effect of
  // CLIENT CACHING. RequestDispatcher::on_replies() handles that case.
  if (request.command.caching != Caching::as_usual) [[unlikely]]
    set_caching(request.command.caching);
  if (request.target != nullptr) connection_->send_encoded(std::string(kAsking), 1, [](auto&&) {});
  if (request.checks_map) [[unlikely]] {
    const std::string check = resp::encode_command({"HGET", topology::SlotMap::kKey, "version"});
    return connection_->send_raw(std::string(commands) + check, request.command.replies + 1,
                                 request);
  }
  connection_->send_raw(commands, request.command.replies, request);
}

// Without READONLY, a node that has lost the slot sends a redirection instead of stale data.
void Link::set_mode(bool reads_replica) {
  reads_replica_ = reads_replica;
  connection_->send_encoded(std::string(reads_replica ? kReadOnly : kReadWrite), 1, [](auto&&) {});
}

void Link::set_caching(Caching caching) {
  std::string command(kCaching);
  command += caching == Caching::yes ? "$3\r\nYES\r\n" : "$2\r\nNO\r\n";
  connection_->send_encoded(std::move(command), 1, [this](const resp::Value& reply) {
    if (reply.is_error()) end(Error(Errc::custom, reply.text));
  });
}

void Link::load(const Script* script) {
  if (scripts_.size() == kScriptsMax) forget_scripts();
  if (script == nullptr || !scripts_.insert(script->id).second) return;
  connection_->send({"SCRIPT", "LOAD", script->text}, [this, id = script->id](const auto& reply) {
    if (reply.is_error()) scripts_.erase(id);
  });
}

void Link::ask_for_id() {
  client_id_ = 0;
  connection_->send({"CLIENT", "ID"}, [this](const auto& reply) {
    client_id_ = reply.integer;
    if (reply.text.starts_with(kTooManyClients)) end(Error(Errc::closed, reply.text));
  });
}

void Link::ask_for_run_id() {
  run_id_.emplace();
  connection_->send({"INFO", "server"}, [this](const resp::Value& reply) {
    if (reply.is_error() && !is_refusal(reply.text)) return run_id_.reset();  // retry later
    run_id_ = resp::info_field(reply.text, "run_id");
  });
}

// Redis and Valkey do not have CLIENT RECEIPT, and a user may lack the permission to run it.
void Link::ask_for_receipt(Bytes command) {
  if (command.empty() || refuses_receipts_) return;
  connection_->send_encoded(std::string(command), 1, [this](const resp::Value& reply) {
    refuses_receipts_ = reply.is_error() && is_refusal(reply.text);
  });
}

bool Link::withdraw(const Request& request) {
  if (std::erase(waiting_, &request) == 0) return false;
  --live;
  return true;
}

void Link::send_quietly(const Words& words) {
  std::string bytes;
  resp::append_command(bytes, std::vector<Bytes>(words.begin(), words.end()));
  connection_->send_encoded(std::move(bytes), 0, nullptr);
}

bool Link::is_silent(Duration length) const {
  return (!is_open_ || connection_->awaited() > 0 || connection_->unsent() > 0) &&
         connection_->silent_since() + length <= loop_.now();
}

std::vector<Link::Lost> Link::take_requests() {
  std::vector<Lost> lost;
  for (const Connection::Unanswered& each : connection_->take_unanswered())
    lost.push_back({static_cast<Request*>(each.request), each.was_sent});
  for (Request* request : waiting_) lost.push_back({request, false});
  waiting_.clear();
  live = 0;
  for (const Lost& each : lost) each.request->link = nullptr;
  return lost;
}

void Link::on_connected() {
  unanswered_ = greeting_.size();
  if (unanswered_ == 0) return open();
  for (const Words& words : greeting_)
    connection_->send(
        std::vector<Bytes>(words.begin(), words.end()),
        [this, name = words[0]](const resp::Value& reply) { on_greeted(name, reply); });
  connection_->flush();
}

void Link::on_greeted(const std::string& name, const resp::Value& reply) {
  // A user may lack the permission for READWRITE, which changes nothing on a new connection. PING
  // is sent only to check that a server responds.
  const bool may_fail = (name == "READWRITE" || name == "PING") &&
                        !reply.text.starts_with(kTooManyClients) &&
                        !reply.text.starts_with("DENIED");
  if (reply.is_error() && !may_fail)
    return end(
        Error(is_refusal(reply.text) ? Errc::custom : Errc::closed, name + ": " + reply.text));
  for (std::size_t i = 0; name == "HELLO" && i + 1 < reply.items.size(); i += 2)
    if (reply.items[i].text == "availability_zone") zone_ = reply.items[i + 1].text;
  if (--unanswered_ == 0) open();
}

// A server that turns the connection away says so in its first reply, which may be this one.
void Link::give_tool_name() {
  connection_->send(std::vector<Bytes>(naming_.begin(), naming_.end()), [this](const auto& reply) {
    if (reply.text.starts_with(kTooManyClients) || reply.text.starts_with("DENIED"))
      end(Error(is_refusal(reply.text) ? Errc::custom : Errc::closed, reply.text));
  });
}

void Link::open() {
  DCHECK(!was_open_ && live == waiting_.size());
  loop_.cancel(std::exchange(deadline_, TimerId::none));
  is_open_ = was_open_ = true;
  if (!naming_.empty()) give_tool_name();
  std::vector<Request*> waiting;
  waiting.swap(waiting_);
  live -= waiting.size();
  for (Request* request : waiting) send(*request);
  connection_->flush();
  owner_.on_open(*this);
}

void Link::end(const Error& cause) {
  is_open_ = false;
  owner_.on_ended(*this, cause);
}

std::optional<Address> parse_endpoint(Bytes text, const Address& from) {
  const auto parts = split_host_port(text);
  if (!parts || parts->port == 0) return std::nullopt;
  return Address{.host = parts->host.empty() ? from.host : std::string(parts->host),
                 .port = parts->port,
                 .path = {}};
}

}  // namespace banyan::client
