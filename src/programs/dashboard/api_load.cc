// The load of the whole deployment: its history, its latency, its slow commands and its hot keys.
#include <fmt/format.h>

#include <algorithm>

#include "json/reply.h"
#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

using resp::Value;
using RepliesByAddress = std::map<std::string, Value>;

constexpr std::size_t kSlowShown = 128, kHotKeysShown = 20, kLinesMax = 32;
constexpr std::chrono::seconds kHotKeysTime = 3s;

// Sends all orders at once, so that a silent node does not delay the others. A failure to reach a
// node becomes an error reply.
void ask_together(Caller& caller, const std::vector<Order>& orders,
                  std::function<void(const RepliesByAddress& replies)> on_replies) {
  if (orders.empty()) return on_replies({});
  struct Gathering {
    std::size_t missing;
    std::function<void(const RepliesByAddress&)> on_replies;
    RepliesByAddress replies = {};
  };
  const auto all = std::make_shared<Gathering>(orders.size(), std::move(on_replies));
  for (const Order& order : orders)
    caller.call(order.address, {order.words},
                [all, address = order.address](const Result<std::vector<Value>>& replies) {
                  all->replies[address] =
                      replies ? replies->front()
                              : Value::of_text(Value::Kind::error, replies.error().describe());
                  if (--all->missing == 0) all->on_replies(all->replies);
                });
}

std::vector<Order> to_all_servers(const Survey& survey, const client::Words& words) {
  std::vector<Order> orders;
  for (const auto& [address, node] : survey.nodes())
    if (node.is_up() && !node.is_sentinel) orders.push_back({address, words});
  return orders;
}

std::vector<std::string> errors_among(const RepliesByAddress& replies) {
  std::vector<std::string> errors;
  for (const auto& [address, reply] : replies)
    if (reply.is_error()) errors.push_back(address + ": " + reply.text);
  return errors;
}

void show_history(const Call& call) {
  const std::int64_t range_s = call.number("range_s", 3600);
  if (range_s < 1 || range_s > History::kRangeMax / 1000)
    return call.refuse(http::Status::bad_request,
                       fmt::format("'range_s' must be from 1 to {}", History::kRangeMax / 1000));
  std::optional<UnixMs> end;
  if (call.find("end") != nullptr) end = call.number("end", 0);
  if (end && *end < range_s * 1000)
    return call.refuse(http::Status::bad_request, "'end' must be a Unix time in milliseconds");
  History::Names others;
  if (const Value* const nodes = call.find("nodes"))
    for (const Value& each : nodes->items) others.push_back(each.text);
  if (others.size() > kLinesMax)
    return call.refuse(http::Status::bad_request,
                       fmt::format("'nodes' can have at most {} addresses", kLinesMax));
  call.reply_document(
      call.context.board.history().write(call.text("node"), range_s * 1000, end, others));
}

void show_recent_latency(const Call& call) {
  const std::string node = call.text("node");
  if (!node.empty() && !call.context.board.survey().nodes().contains(node))
    return call.refuse(http::Status::conflict, "there is no node " + node);
  call.reply_document(call.context.board.latencies().write(node));
}

void reply_with_slow_logs(const Call& call, const RepliesByAddress& replies) {
  struct Entry {
    Bytes node;
    std::span<const Value> fields;  // number, time, microseconds, words, client
  };
  std::vector<Entry> entries;
  for (const auto& [address, reply] : replies)
    for (const Value& entry : reply.items)
      if (entry.items.size() > 4) entries.push_back({address, entry.items});
  std::ranges::stable_sort(entries, std::greater(),
                           [](const Entry& entry) { return entry.fields[1].integer; });
  entries.resize(std::min(entries.size(), kSlowShown));
  const auto write_entry = [](json::Writer& out, const Entry& entry) {
    out.object({{"node", entry.node},
                {"time", entry.fields[1].integer * 1000},
                {"us", entry.fields[2].integer},
                {"words", json::reply(entry.fields[3])},
                {"client", json::bytes(entry.fields[4].text)}});
  };
  call.reply({{"entries", json::list(entries, write_entry)}, {"errors", errors_among(replies)}});
}

// An entry takes up to 4 KB, so each server of a large deployment is asked for few.
void show_all_slow(const Call& call) {
  const Survey& survey = call.context.board.survey();
  const std::size_t count =
      std::max<std::size_t>(kSlowShown / std::max<std::size_t>(survey.groups().size(), 1), 8);
  ask_together(call.context.caller,
               to_all_servers(survey, {"SLOWLOG", "GET", std::to_string(count)}),
               [call](const RepliesByAddress& replies) { reply_with_slow_logs(call, replies); });
}

// The work that was measured for each key, by its name and its node.
using WorkByKey = std::map<std::pair<std::string, std::string>, double>;

void reply_with_hot_keys(const Call& call, Bytes source, const WorkByKey& work, double whole,
                         const std::vector<std::string>& errors) {
  std::vector<const WorkByKey::value_type*> keys;
  double listed = 0;
  for (const auto& each : work) {
    keys.push_back(&each);
    listed += each.second;
  }
  std::ranges::stable_sort(keys, std::greater(), [](const auto* each) { return each->second; });
  keys.resize(std::min(keys.size(), kHotKeysShown));
  // The work of the keys is estimated from samples, so their sum can exceed the whole.
  const auto write_key = [all = std::max({whole, listed, 1.0})](json::Writer& out,
                                                                const auto* key) {
    out.object({{"key", json::bytes(key->first.first)},
                {"node", key->first.second},
                {"share_percent", rounded(100 * key->second / all)}});
  };
  call.reply({{"source", source}, {"keys", json::list(keys, write_key)}, {"errors", errors}});
}

// If the servers lack the command HOTKEYS, the only source is the samples that proxies always take.
void ask_proxies_for_hot_keys(const Call& call, const std::vector<std::string>& server_errors) {
  std::vector<Order> orders;
  double whole = 0;
  for (const ProxyView& proxy : call.context.proxies.views()) {
    if (!proxy.requests_per_s) continue;
    orders.push_back({proxy.address, {"PROXY", "HOTKEYS", std::to_string(kHotKeysShown)}});
    whole += static_cast<double>(*proxy.requests_per_s);
  }
  if (orders.empty())
    return call.refuse(http::Status::bad_gateway,
                       "Hot keys need servers that allow the command HOTKEYS, or a proxy. " +
                           (server_errors.empty() ? "No server answers." : server_errors[0]));
  ask_together(call.context.proxies.caller(), orders,
               [call, whole](const RepliesByAddress& replies) {
                 WorkByKey work;
                 for (const auto& [address, reply] : replies)
                   for (const Value& key : reply.items)
                     if (key.items.size() == 2)
                       work[{key.items[0].text, ""}] += static_cast<double>(key.items[1].integer);
                 reply_with_hot_keys(call, "proxies", work, whole, errors_among(replies));
               });
}

const Value& field_in(const Value& pairs, Bytes name) {
  static const Value nothing;
  for (std::size_t i = 0; i + 1 < pairs.items.size(); i += 2)
    if (pairs.items[i].text == name) return pairs.items[i + 1];
  return nothing;
}

void collect_hot_keys(const Call& call, const std::vector<Order>& orders,
                      const std::vector<std::string>& start_errors) {
  ask_together(call.context.caller, orders, [call, start_errors](const RepliesByAddress& replies) {
    WorkByKey work;
    double whole = 0;
    for (const auto& [address, reply] : replies) {
      if (reply.items.empty()) continue;
      const Value& report = reply.items[0];
      const auto ratio = static_cast<double>(field_in(report, "sample-ratio").integer);
      const std::vector<Value>& keys = field_in(report, "by-cpu-time-us").items;
      whole += static_cast<double>(field_in(report, "all-commands-all-slots-us").integer);
      for (std::size_t i = 0; i + 1 < keys.size(); i += 2)
        work[{keys[i].text, address}] = static_cast<double>(keys[i + 1].integer) * ratio;
    }
    std::vector<std::string> errors = errors_among(replies);
    errors.insert(errors.end(), start_errors.begin(), start_errors.end());
    reply_with_hot_keys(call, "servers", work, whole, errors);
  });
}

// A busy server samples about 10,000 commands a second. Its session ends by itself.
void measure_hot_keys(const Call& call) {
  const Survey& survey = call.context.board.survey();
  std::vector<Order> orders = to_all_servers(
      survey, {"HOTKEYS", "START", "METRICS", "1", "CPU", "COUNT", std::to_string(kHotKeysShown),
               "DURATION", std::to_string(kHotKeysTime.count()), "SAMPLE"});
  for (Order& order : orders) {
    const std::int64_t requests = survey.nodes().at(order.address).facts.requests;
    order.words.push_back(std::to_string(std::max<std::int64_t>(requests / 10'000, 1)));
  }
  ask_together(call.context.caller, orders, [call](const RepliesByAddress& replies) {
    std::vector<Order> readings;
    std::vector<std::string> errors;
    for (const auto& each : replies) {
      // If another client has already started a session, that session is read instead.
      if (each.second.is_error() && !each.second.text.contains("already in progress"))
        errors.push_back(each.first + ": " + each.second.text);
      else
        readings.push_back({each.first, {"HOTKEYS", "GET"}});
    }
    if (readings.empty()) return ask_proxies_for_hot_keys(call, errors);
    call.context.env.main_loop().call_after(
        kHotKeysTime, [call, readings, errors] { collect_hot_keys(call, readings, errors); });
  });
}

constexpr Field kOneOrAll = {"node", Field::Type::text, false,
                             "The address of a node. The default is all nodes."};
constexpr Field kLatencyFields[] = {kOneOrAll};
constexpr Field kHistoryFields[] = {
    kOneOrAll,
    {"range_s", Field::Type::number, false, "Up to seven days. The default is an hour."},
    {"end", Field::Type::number, false, "Unix time in milliseconds. The default is now."},
    {"nodes", Field::Type::texts, false, "Up to 32 addresses, whose own samples are added."}};

constexpr Route kLoadRoutes[] = {
    {"POST", "/api/history", Role::look, "Returns the load during a time range.", kHistoryFields,
     show_history},
    {"POST", "/api/latency", Role::look,
     "Returns the latency of commands in the last five seconds.", kLatencyFields,
     show_recent_latency},
    {"GET",
     "/api/slow",
     Role::read,
     "Returns the newest slow log entries of all servers.",
     {},
     show_all_slow},
    {"POST",
     "/api/hot-keys",
     Role::read,
     "Measures for three seconds which keys cost most.",
     {},
     measure_hot_keys},
};

}  // namespace

std::span<const Route> load_routes() { return kLoadRoutes; }

}  // namespace banyan::dashboard
