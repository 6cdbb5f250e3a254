#include "programs/proxy/commands/client_list_commands.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/number.h"
#include "programs/proxy/commands/blocking_commands.h"

namespace banyan::proxy {
namespace {

struct Filter {
  std::vector<std::int64_t> ids;
  std::string address, local_address, type, user;
  std::uint64_t spared = 0;        // SKIPME
  Instant since = Instant::max();  // MAXAGE

  bool matches(Client& client) const {
    const Connection& connection = client.connection();
    const ClientFacts& facts = connection.facts();
    return (ids.empty() || std::ranges::count(ids, static_cast<std::int64_t>(facts.id)) > 0) &&
           (address.empty() || connection.address() == address) &&
           (local_address.empty() || connection.local_address() == local_address) &&
           (type.empty() || type == (client.is_subscriber() ? "pubsub" : "normal")) &&
           (user.empty() || user == client.login().user()) && facts.since <= since &&
           facts.id != spared;
  }
};

// Reads consecutive ids, of which LIST takes several and KILL one. Returns how many it has read.
std::size_t read_ids(std::span<const Bytes> words, std::vector<std::int64_t>& ids) {
  std::size_t count = 0;
  for (; count < words.size(); ++count) {
    const auto id = parse_int(words[count]);
    if (!id) break;
    ids.push_back(*id);
  }
  return count;
}

// Reads one option of LIST or KILL. Returns the text of an error, or an empty text.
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

// Returns the client's line of CLIENT LIST, or an empty text if its connection has ended.
std::string describe_client(Client& client) {
  const Connection& connection = client.connection();
  if (!connection.is_open()) return {};
  const ClientFacts& facts = connection.facts();
  const Access& access = client.login().access();
  TransactionState& transaction = client.transaction();
  const Instant now = client.worker().loop().now();
  const auto of_way = [&client](Channels::Way way) {
    return std::ranges::count_if(client.channels(),
                                 [way](const auto& each) { return each.first == way; });
  };
  return fmt::format(
      "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} "
      "multi={} qbuf={} obl={} user={} redir={} resp={} lib-name={} lib-ver={}\n",
      facts.id, connection.address(), connection.local_address(), connection.stream().descriptor(),
      facts.name, (now - facts.since) / 1s, (now - facts.last_request) / 1s,
      client.replies().is_blocked() ? "b"
      : transaction.is_in_multi()   ? "x"
      : client.is_subscriber()      ? "P"
      : access.is_tracking()        ? "t"
                                    : "N",
      access.database, of_way(Channels::Way::channel), of_way(Channels::Way::pattern),
      of_way(Channels::Way::shard),
      transaction.is_in_multi() ? static_cast<std::int64_t>(transaction.queued().count()) : -1,
      client.input().held().size(), client.replies().unsent(), client.login().user(),
      access.is_tracking() ? 0 : -1, access.protocol, facts.library, facts.library_version);
}

}  // namespace

void run_client_info(const Call& call) {
  call.reply(encode_text(describe_client(call.client), call.protocol()));
}

void run_client_list(const Call& call) {
  const Words words = call.words();
  Filter filter;
  std::string wrong;
  if (words.size() > 3 && equals_ignoring_case(words[2], "id")) {
    if (read_ids(words.subspan(3), filter.ids) != words.size() - 3) wrong = "ERR Invalid client ID";
  } else if (words.size() == 4 && equals_ignoring_case(words[2], "type")) {
    wrong = read_option(words[2], words[3], 0, call.client.worker().loop().now(), filter);
  } else if (words.size() > 2) {
    wrong = "ERR syntax error";
  }
  if (!wrong.empty()) return call.reply_error(wrong);
  PendingReply& pending = call.client.replies().begin();
  call.client.worker().ask_all(
      [filter](WorkerContext& worker) {
        std::string lines;
        worker.contents().for_each_client([&](Client& each) {
          if (filter.matches(each)) lines += describe_client(each);
        });
        return lines;
      },
      [&pending, protocol = call.protocol()](std::span<const std::string> parts) {
        std::string lines;
        for (const std::string& part : parts) lines += part;
        pending.on_reply(encode_text(lines, protocol));
      });
}

void run_client_kill(const Call& call) {
  const Words words = call.words();
  if (words.size() < 3) return call.reply_arity("client|kill");
  Filter filter;
  const bool is_old_form = words.size() == 3;
  if (is_old_form)
    filter.address = words[2];
  else
    filter.spared = call.client.id();
  if (!is_old_form && words.size() % 2 != 0) return call.reply_error("ERR syntax error");
  for (std::size_t i = 2; i + 1 < words.size(); i += 2) {
    std::string wrong;
    if (!equals_ignoring_case(words[i], "id"))
      wrong = read_option(words[i], words[i + 1], call.client.id(),
                          call.client.worker().loop().now(), filter);
    else if (read_ids(words.subspan(i + 1, 1), filter.ids) == 0 || filter.ids.back() <= 0)
      wrong = "ERR client-id should be greater than 0";
    if (!wrong.empty()) return call.reply_error(wrong);
  }
  PendingReply& pending = call.client.replies().begin();
  call.client.worker().ask_all(
      [filter, own_id = call.client.id()](WorkerContext& worker) {
        std::int64_t killed = 0;
        worker.contents().for_each_client([&](Client& each) {
          if (!each.connection().is_open() || !filter.matches(each)) return;
          each.id() == own_id ? each.connection().end_later() : each.close();
          ++killed;
        });
        return std::to_string(killed);
      },
      [&pending, is_old_form](std::span<const std::string> counts) {
        std::int64_t killed = 0;
        for (const std::string& count : counts) killed += *parse_int(count);
        if (!is_old_form) return pending.on_reply(fmt::format(":{}\r\n", killed));
        pending.on_reply(killed > 0 ? "+OK\r\n" : "-ERR No such client\r\n");
      });
}

void run_client_unblock(const Call& call) {
  const Words words = call.words();
  const auto id = words.size() < 3 ? std::nullopt : parse_int(words[2]);
  const bool is_error = words.size() == 4 && equals_ignoring_case(words[3], "error");
  if (words.size() < 3 || words.size() > 4) return call.reply_arity("client|unblock");
  if (!id) return call.reply_error("ERR value is not an integer or out of range");
  if (words.size() == 4 && !is_error && !equals_ignoring_case(words[3], "timeout"))
    return call.reply_error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
  PendingReply& pending = call.client.replies().begin();
  call.client.worker().ask_all(
      [id = static_cast<std::uint64_t>(*id), is_error](WorkerContext& worker) -> std::string {
        bool is_found = false;
        worker.contents().for_each_client([&](Client& each) {
          if (!is_found && each.id() == id) is_found = unblock(each, is_error);
        });
        return is_found ? "1" : "";
      },
      [&pending](std::span<const std::string> found) {
        const bool any = std::ranges::any_of(found, [](const auto& each) { return !each.empty(); });
        pending.on_reply(any ? ":1\r\n" : ":0\r\n");
      });
}

}  // namespace banyan::proxy
