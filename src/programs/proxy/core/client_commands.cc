// CLIENT: what the proxy knows of its clients, on all workers.
#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/number.h"
#include "programs/proxy/core/session_table.h"
#include "programs/proxy/core/transaction.h"
#include "programs/proxy/core/worker.h"
#include "resp/request_writer.h"

namespace banyan::proxy {
namespace {

constexpr const char* kClientHelp[] = {
    "CLIENT <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
    "CACHING, DURABILITY, GETNAME, GETREDIR, ID, INFO, NO-EVICT, NO-TOUCH, POSITION, READ-AFTER,",
    "REPLY, SETINFO, SETNAME, TRACKING, TRACKINGINFO",
    "    As on a server; they concern the connection to the proxy.",
    "KILL, LIST, UNBLOCK",
    "    As on a server; they concern all clients of the proxy.",
    "HELP",
    "    Print this help.",
};

struct Filter {
  std::vector<std::int64_t> ids;
  std::string address, local_address, type, user;
  std::uint64_t spared = 0;        // SKIPME
  Instant since = Instant::max();  // MAXAGE

  bool matches(const Session& session) const {
    const ClientFacts& facts = session.facts();
    return (ids.empty() || std::ranges::count(ids, static_cast<std::int64_t>(facts.id)) > 0) &&
           (address.empty() || session.address() == address) &&
           (local_address.empty() || session.local_address() == local_address) &&
           (type.empty() || type == (session.is_subscriber() ? "pubsub" : "normal")) &&
           (user.empty() || user == session.user()) && facts.since <= since && facts.id != spared;
  }
};

}  // namespace

bool is_client_name(Bytes name) {
  return std::ranges::all_of(name, [](char c) { return c >= '!' && c <= '~'; });
}

void Session::reply_bad_name(Bytes what) {
  reply_error(fmt::format("ERR {} cannot contain spaces, newlines or special characters.", what));
}

std::string Session::address() const { return stream_ ? stream_->peer().to_string() : ""; }
std::string Session::local_address() const { return stream_ ? stream_->local().to_string() : ""; }

std::string Session::describe() const {
  if (!is_open()) return {};
  const Instant now = worker_.loop().now();
  const auto of_way = [this](Channels::Way way) {
    return std::ranges::count_if(channels_, [way](const auto& each) { return each.first == way; });
  };
  return fmt::format(
      "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} "
      "multi={} qbuf={} obl={} user={} redir={} resp={} lib-name={} lib-ver={}\n",
      facts_.id, address(), local_address(), stream_->descriptor(), facts_.name,
      (now - facts_.since) / 1s, (now - facts_.last_request) / 1s,
      is_blocked()            ? "b"
      : transaction_          ? "x"
      : is_subscriber()       ? "P"
      : access_.is_tracking() ? "t"
                              : "N",
      access_.database, of_way(Channels::Way::channel), of_way(Channels::Way::pattern),
      of_way(Channels::Way::shard),
      transaction_ ? static_cast<std::int64_t>(transaction_->count()) : -1, held_.size(), unsent(),
      user(), access_.is_tracking() ? 0 : -1, access_.protocol, facts_.library,
      facts_.library_version);
}

void Session::client(const Request& request) {
  const Words words = request.words;
  const std::string verb = lower(words[1]);
  const auto needs = [&](std::size_t count) {
    if (words.size() == count) return true;
    reply_arity("client|" + verb);
    return false;
  };
  if (verb == "id") {
    if (needs(2)) reply(fmt::format(":{}\r\n", facts_.id));
  } else if (verb == "getname") {
    if (needs(2)) facts_.name.empty() ? reply_null() : reply_bulk(facts_.name);
  } else if (verb == "setname" || verb == "setinfo") {
    if (needs(verb == "setname" ? 3 : 4)) set_client_fact(words);
  } else if (verb == "info") {
    if (needs(2)) reply(encode_text(describe(), access_.protocol));
  } else if (verb == "reply") {
    if (needs(3)) set_reply_mode(words[2]);
  } else if (verb == "no-evict" || verb == "no-touch") {
    if (!needs(3)) return;
    const bool is_known =
        equals_ignoring_case(words[2], "on") || equals_ignoring_case(words[2], "off");
    is_known ? reply_ok() : reply_error("ERR syntax error");
  } else if (verb == "capa") {
    reply_ok();
  } else if (verb == "help") {
    reply_help(kClientHelp);
  } else if (verb == "getredir") {
    if (needs(2)) reply(access_.is_tracking() ? ":0\r\n" : ":-1\r\n");
  } else if (verb == "tracking") {
    words.size() > 2 ? track(words) : reply_arity("client|tracking");
  } else if (verb == "caching") {
    if (needs(3)) cache_next(words);
  } else if (verb == "trackinginfo") {
    if (!needs(2)) return;
    client::Command command{.is_readonly = true, .timeout = request_timeout()};
    resp::append_command(command.bytes, words);
    backend_->router.start(std::move(command), begin(0));
  } else if (verb == "list") {
    list_clients(words);
  } else if (verb == "kill") {
    kill_clients(words);
  } else if (verb == "unblock") {
    unblock_client(words);
  } else if (verb == "durability") {
    set_durability(words);
  } else if (verb == "position") {
    forward(request);
  } else if (verb == "read-after") {
    read_after(request);
  } else if (verb == "pause" || verb == "unpause") {
    reply_error(
        fmt::format("ERR CLIENT {} needs a connection to a server, not to a proxy", upper(verb)));
  } else {
    reply_error(fmt::format("ERR unknown subcommand '{}'. Try CLIENT HELP.", words[1]));
  }
}

void Session::set_client_fact(Words words) {
  const bool is_name = words.size() == 3;
  const Bytes value = words[words.size() - 1];
  if (is_name) {
    if (!is_client_name(value)) return reply_bad_name("Client names");
    facts_.name = value;
  } else {
    const bool is_library = equals_ignoring_case(words[2], "lib-name");
    if (!is_library && !equals_ignoring_case(words[2], "lib-ver"))
      return reply_error(fmt::format("ERR Unrecognized option '{}'", words[2]));
    if (!is_client_name(value)) return reply_bad_name(lower(words[2]));
    (is_library ? facts_.library : facts_.library_version) = value;
  }
  reply_ok();
}

// The servers check the words.
void Session::set_durability(Words words) {
  const bool is_async = words.size() == 3 && equals_ignoring_case(words[2], "async");
  Access access = access_;
  access.writer = is_async ? 0 : facts_.id;
  access.durability = is_async ? client::Words() : client::Words(words.begin(), words.end());
  change_access(access, "+OK\r\n", false);
}

// It counts as a write of the client: see client/position.h.
void Session::read_after(const Request& request) {
  if (options(request).from != client::ReadFrom::primary && !pool_.pool().reads_own_writes)
    return reply_error("ERR CLIENT READ-AFTER needs --read-own-writes where replicas are read");
  forward(request);
}

void Session::set_reply_mode(Bytes mode) {
  if (equals_ignoring_case(mode, "on")) {
    replies_ = ReplyMode::on;
    reply_ok();
  } else if (equals_ignoring_case(mode, "off")) {
    replies_ = ReplyMode::off;
  } else if (equals_ignoring_case(mode, "skip")) {
    if (replies_ != ReplyMode::off) replies_ = ReplyMode::skip;
  } else {
    reply_error("ERR syntax error");
  }
}

namespace {

// Ids in a row, as LIST has them; KILL has one. Returns how many words they are.
std::size_t read_ids(std::span<const Bytes> words, std::vector<std::int64_t>& ids) {
  std::size_t count = 0;
  for (; count < words.size(); ++count) {
    const auto id = parse_int(words[count]);
    if (!id) break;
    ids.push_back(*id);
  }
  return count;
}

// An option of LIST or KILL. Returns an error's text.
std::string read_option(Bytes option, Bytes value, std::uint64_t own_id, Instant now,
                        Filter& filter) {
  if (equals_ignoring_case(option, "addr")) {
    filter.address = value;
  } else if (equals_ignoring_case(option, "laddr")) {
    filter.local_address = value;
  } else if (equals_ignoring_case(option, "user")) {
    filter.user = value;
  } else if (equals_ignoring_case(option, "skipme") &&
             (equals_ignoring_case(value, "yes") || equals_ignoring_case(value, "no"))) {
    filter.spared = equals_ignoring_case(value, "no") ? 0 : own_id;
  } else if (equals_ignoring_case(option, "maxage")) {
    const auto age = parse_int(value);
    if (!age || *age > INT32_MAX) return "ERR maxage is not an integer or out of range";
    if (*age <= 0) return "ERR maxage should be greater than 0";
    filter.since = now - *age * 1s;
  } else if (equals_ignoring_case(option, "type")) {
    filter.type = lower(value) == "slave" ? "replica" : lower(value);
    constexpr std::array<Bytes, 4> kTypes = {"normal", "master", "replica", "pubsub"};
    if (std::ranges::find(kTypes, filter.type) == kTypes.end())
      return fmt::format("ERR Unknown client type '{}'", value);
  } else {
    return "ERR syntax error";
  }
  return {};
}

}  // namespace

void Session::list_clients(Words words) {
  Filter filter;
  std::string wrong;
  if (words.size() > 3 && equals_ignoring_case(words[2], "id")) {
    if (read_ids(words.subspan(3), filter.ids) != words.size() - 3) wrong = "ERR Invalid client ID";
  } else if (words.size() == 4 && equals_ignoring_case(words[2], "type")) {
    wrong = read_option(words[2], words[3], 0, worker_.loop().now(), filter);
  } else if (words.size() > 2) {
    wrong = "ERR syntax error";
  }
  if (!wrong.empty()) return reply_error(wrong);
  PendingReply& pending = begin(0);
  worker_.ask_all(
      [filter](const Worker& worker) {
        std::string lines;
        for (const auto& session : worker.sessions())
          if (filter.matches(*session)) lines += session->describe();
        return lines;
      },
      [&pending, protocol = access_.protocol](std::span<const std::string> parts) {
        std::string lines;
        for (const std::string& part : parts) lines += part;
        pending.on_reply(encode_text(lines, protocol));
      });
}

void Session::kill_clients(Words words) {
  if (words.size() < 3) return reply_arity("client|kill");
  Filter filter;
  const bool is_old_form = words.size() == 3;
  if (is_old_form)
    filter.address = words[2];
  else
    filter.spared = facts_.id;
  if (!is_old_form && words.size() % 2 != 0) return reply_error("ERR syntax error");
  for (std::size_t i = 2; i + 1 < words.size(); i += 2) {
    std::string wrong;
    if (!equals_ignoring_case(words[i], "id"))
      wrong = read_option(words[i], words[i + 1], facts_.id, worker_.loop().now(), filter);
    else if (read_ids(words.subspan(i + 1, 1), filter.ids) == 0 || filter.ids.back() <= 0)
      wrong = "ERR client-id should be greater than 0";
    if (!wrong.empty()) return reply_error(wrong);
  }
  PendingReply& pending = begin(0);
  worker_.ask_all(
      [filter, own_id = facts_.id](const Worker& worker) {
        std::int64_t killed = 0;
        for (const auto& session : worker.sessions())
          if (session->is_open() && filter.matches(*session)) {
            session->facts().id == own_id ? session->end_later() : session->close();
            ++killed;
          }
        return std::to_string(killed);
      },
      [&pending, is_old_form](std::span<const std::string> counts) {
        std::int64_t killed = 0;
        for (const std::string& count : counts) killed += *parse_int(count);
        if (!is_old_form) return pending.on_reply(fmt::format(":{}\r\n", killed));
        pending.on_reply(killed > 0 ? "+OK\r\n" : "-ERR No such client\r\n");
      });
}

void Session::unblock_client(Words words) {
  const auto id = words.size() < 3 ? std::nullopt : parse_int(words[2]);
  const bool is_error = words.size() == 4 && equals_ignoring_case(words[3], "error");
  if (words.size() < 3 || words.size() > 4) return reply_arity("client|unblock");
  if (!id) return reply_error("ERR value is not an integer or out of range");
  if (words.size() == 4 && !is_error && !equals_ignoring_case(words[3], "timeout"))
    return reply_error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  PendingReply& pending = begin(0);
  worker_.ask_all(
      [id = static_cast<std::uint64_t>(*id), is_error](const Worker& worker) -> std::string {
        for (const auto& session : worker.sessions())
          if (session->facts().id == id && session->unblock(is_error)) return "1";
        return "";
      },
      [&pending](std::span<const std::string> found) {
        const bool any = std::ranges::any_of(found, [](const auto& each) { return !each.empty(); });
        pending.on_reply(any ? ":1\r\n" : ":0\r\n");
      });
}

// A command that waits at a server ends as if its time were over.
bool Session::unblock(bool is_error) {
  if (!is_blocked()) return false;
  backend_->router.cancel(first_->ticket);
  settle(*first_, is_error                ? "-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n"
                  : access_.protocol == 3 ? "_\r\n"
                                          : "*-1\r\n");
  return true;
}

}  // namespace banyan::proxy
