// The routes that query one node for its slow commands, latency, clients and settings, and the
// route of the console.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>

#include "client/facts/command_facts.h"
#include "json/reply.h"
#include "programs/dashboard/api.h"
#include "programs/dashboard/core/element.h"
#include "programs/dashboard/user_actions.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using http::Status;
using resp::Value;

constexpr std::size_t kClientsShown = 1000;

// Sends the command to the node that the call names. `write` converts the reply to JSON.
void ask_node(const Call& call, const client::Words& words,
              std::function<void(json::Writer& out, const Value& reply)> write) {
  const std::string address = call.text("node");
  if (!call.context.board.survey().nodes().contains(address))
    return call.refuse(Status::conflict, "there is no node " + address);
  call.context.caller.call(
      address, {words},
      [call, write = std::move(write)](const Result<std::vector<Value>>& replies) {
        if (!replies) return call.refuse(Status::bad_gateway, replies.error().describe());
        const Value& reply = (*replies)[0];
        if (reply.is_error()) return call.refuse(Status::bad_gateway, reply.text);
        call.reply_document(json::write([&](json::Writer& out) { write(out, reply); }));
      });
}

void write_slow_entry(json::Writer& out, const Value& entry) {
  const bool has_client = entry.items.size() > 4;  // since Redis 4
  out.object({{"time", entry.items[1].integer * 1000},
              {"us", entry.items[2].integer},
              {"words", json::reply(entry.items[3])},
              {"client", json::bytes(has_client ? entry.items[4].text : "")}});
}

void show_slow(const Call& call) {
  ask_node(call, {"SLOWLOG", "GET", "128"}, [](json::Writer& out, const Value& reply) {
    out.value(json::list(reply.items, write_slow_entry));
  });
}

void write_command_stats(json::Writer& out, const CommandStats& stats) {
  out.object({{"name", stats.name},
              {"calls", stats.calls},
              {"us", stats.us},
              {"p99_us", stats.p99_us},
              {"tool", is_for_tools(stats.name)}});
}

void show_latency(const Call& call) {
  ask_node(call, {"INFO", "commandstats", "latencystats"},
           [](json::Writer& out, const Value& reply) {
             out.value(json::list(read_command_stats(reply.text), write_command_stats));
           });
}

// `line` is one line of CLIENT LIST.
void write_client(json::Writer& out, Bytes line) {
  out.begin_object();
  while (!line.empty()) {
    Bytes value = take_until(line, ' ');
    const Bytes name = take_until(value, '=');
    out.member(name, value);
  }
  out.end_object();
}

void show_clients(const Call& call) {
  ask_node(call, {"CLIENT", "LIST"}, [](json::Writer& out, const Value& reply) {
    std::vector<Bytes> lines;
    for (Bytes text = reply.text; !text.empty() && lines.size() < kClientsShown;)
      if (const Bytes line = take_until(text, '\n'); !line.empty()) lines.push_back(line);
    out.value(json::list(lines, write_client));
  });
}

// Returns whether a setting is specific to a node, and is therefore expected to differ.
bool is_own(Bytes name) {
  constexpr Bytes kOwn[] = {"port",
                            "tls-port",
                            "bind",
                            "pidfile",
                            "logfile",
                            "dir",
                            "replicaof",
                            "slaveof",
                            "unixsocket",
                            "dbfilename",
                            "aclfile",
                            "metrics-port",
                            "cluster-config-file"};
  return name.find("-announce-") != Bytes::npos || std::ranges::find(kOwn, name) != std::end(kOwn);
}

// The values of each setting, in the order of the nodes.
using ValuesBySetting = std::map<std::string, std::vector<std::string>>;

// Writes nothing for a setting that is the same on all nodes, or that is expected to differ.
void write_if_different(json::Writer& out, const ValuesBySetting::value_type& setting) {
  const auto& [name, values] = setting;
  if (is_own(name) || std::ranges::adjacent_find(values, std::not_equal_to()) == values.end())
    return;
  const bool is_secret = name.find("pass") != Bytes::npos || name.find("auth") != Bytes::npos;
  const auto write_value = [is_secret](json::Writer& to, Bytes value) {
    to.value(is_secret && !value.empty() ? "(secret)" : value);
  };
  out.object({{"name", name}, {"values", json::list(values, write_value)}});
}

void compare_settings(const Call& call) {
  const Survey& survey = call.context.board.survey();
  const auto group = std::ranges::find_if(survey.groups(), [&](const auto& entry) {
    return std::ranges::find(entry.second.nodes, call.text("node")) != entry.second.nodes.end();
  });
  if (group == survey.groups().end()) return call.refuse(Status::conflict, "there is no such node");
  std::vector<std::string> nodes = group->second.nodes;
  std::erase_if(nodes, [&](const std::string& each) { return !survey.nodes().at(each).is_up(); });
  std::vector<Order> orders;
  for (const std::string& address : nodes) orders.push_back({address, {"CONFIG", "GET", "*"}});
  call.context.caller.call_each(orders, false, [call, nodes](const std::vector<Value>& replies) {
    ValuesBySetting all;
    std::vector<std::string> errors;
    for (std::size_t node = 0; node < replies.size(); ++node) {
      const std::vector<Value>& items = replies[node].items;
      if (replies[node].is_error()) errors.push_back(nodes[node] + ": " + replies[node].text);
      for (std::size_t i = 0; i + 1 < items.size(); i += 2) {
        all[items[i].text].resize(nodes.size());
        all[items[i].text][node] = items[i + 1].text;
      }
    }
    call.reply(
        {{"nodes", nodes}, {"settings", json::list(all, write_if_different)}, {"errors", errors}});
  });
}

// The role `edit` is enough for commands that only read and change particular keys.
Role role_for(const client::CommandFacts& facts, std::span<const Bytes> words) {
  constexpr Bytes kPowerful[] = {"eval", "evalsha", "fcall", "migrate"};
  const bool is_powerful =
      std::ranges::any_of(kPowerful, [&](Bytes name) { return facts.name.starts_with(name); });
  return is_powerful || find_first_key(facts, words) == 0 ? Role::operate : Role::edit;
}

// The values of the field `allow`, from the least to the most permissive.
constexpr std::array<Bytes, 3> kWeights = {"read", "write", "all"};

std::size_t weight_of(const client::CommandFacts& facts, Role role) {
  constexpr Bytes kLooking =
      " info ping echo role time lastsave config|get client|list slowlog|get slowlog|len"
      " latency|latest latency|history latency|doctor memory|stats memory|doctor cluster|info"
      " cluster|nodes cluster|shards cluster|slots cluster|keyslot command|docs command|info ";
  if (facts.name == "keys") return 2;
  if (facts.is_readonly || kLooking.find(fmt::format(" {} ", facts.name)) != Bytes::npos) return 0;
  return role == Role::edit ? 1 : 2;
}

// If the command is not allowed, answers the call with an error and returns false.
bool is_allowed(const Call& call, const client::CommandFacts& facts, Role role) {
  if (call.find("allow") == nullptr) return true;
  const auto* const allowed = std::ranges::find(kWeights, call.text("allow"));
  const std::size_t weight = weight_of(facts, role);
  if (allowed == kWeights.end()) {
    call.refuse(Status::bad_request, "'allow' must be read, write or all");
    return false;
  }
  if (allowed >= &kWeights.at(weight)) return true;
  const char* const why = weight == 1            ? "changes data"
                          : facts.name == "keys" ? "blocks the server while it runs"
                                                 : "may change the server or all of its data";
  call.refuse(Status::conflict, fmt::format("This command {}.", why),
              {{"needs", kWeights.at(weight)}});
  return false;
}

// The console bypasses the proxies, so it must check the slot map itself.
Result<> check_slots(const Call& call, const client::CommandFacts& facts,
                     std::span<const Bytes> words) {
  if (call.context.maps == nullptr || facts.is_readonly || !has_right_arity(facts, words.size()))
    return {};
  const topology::SlotMap& map = call.context.maps->map();
  const Group* const group = call.context.board.survey().find_group(call.text("node"));
  std::vector<std::size_t> keys;
  find_keys(facts, words, keys);
  for (const std::size_t at : keys) {
    if (call.user.role == Role::operate && is_own_key(words[at])) continue;
    if (is_own_key(words[at])) return fail("this key belongs to the dashboard");
    if (map.version == 0 || group == nullptr) return fail("no slots are assigned yet");
    const std::uint32_t slot = topology::slot_of(words[at], map.slots());
    if (std::ranges::any_of(
            map.groups, [slot](const auto& each) { return !each.left.empty() && each.left[slot]; }))
      return fail(fmt::format("slot {} is being moved; try again later", slot));
    // DEL is allowed on any group, because a slot move asks the user to delete misplaced keys.
    const std::string& owner = map.groups[map.owners[slot]].name;
    if (owner != group->name && facts.name != "del")
      return fail(
          fmt::format("slot {} belongs to {}, so clients would not see this write", slot, owner));
  }
  return {};
}

// Writes the command and its first key to the audit log. If that fails, answers the call with an
// error and returns false.
bool record_command(const Call& call, const client::CommandFacts& facts,
                    std::span<const Bytes> words) {
  const std::string node = call.text("node");
  const std::size_t key = find_first_key(facts, words);
  if (key == 0 || key >= words.size())
    return call.record("command", {{"node", node}, {"command", facts.name}});
  return call.record("command",
                     {{"node", node}, {"command", facts.name}, {"key", json::bytes(words[key])}});
}

// Returns a call that reports the command in Activity, unless it changes nothing.
Call reporting_command(const Call& call, const client::CommandFacts& facts, Role role,
                       std::span<const Bytes> words) {
  if (facts.is_readonly || weight_of(facts, role) == 0) return call;
  std::vector<std::size_t> keys;
  if (has_right_arity(facts, words.size())) find_keys(facts, words, keys);
  constexpr Bytes kOnAllKeys[] = {"flush", "swapdb", "eval", "fcall"};
  const bool is_broad =
      std::ranges::any_of(kOnAllKeys, [&](Bytes name) { return facts.name.starts_with(name); });
  std::string name = upper(facts.name);
  std::ranges::replace(name, '|', ' ');
  return reporting_success(
      call, {.text = fmt::format("ran {} on {} in the console", name, call.text("node")),
             .pattern = keys.size() == 1 && !is_broad ? pattern_of_key(words[keys[0]]) : "",
             .changes_data = is_broad || !keys.empty()});
}

void run_command(const Call& call) {
  client::Words words;
  for (const Value& word : call.find("words")->items) words.push_back(word.text);
  const std::vector<Bytes> views(words.begin(), words.end());
  const client::CommandFacts* facts = views.empty() ? nullptr : client::find_command(views);
  if (facts == nullptr) return call.refuse(Status::bad_request, "this command is not known");
  if (facts->changes_connection || client::will_block(*facts, views))
    return call.refuse(Status::bad_request,
                       "this command needs a connection of its own; use redis-cli");
  const Role role = role_for(*facts, views);
  if (call.user.role < role)
    return call.refuse(Status::forbidden,
                       fmt::format("this command requires the role {}", name_of(role)));
  if (!is_allowed(call, *facts, role)) return;
  if (const Result<> placed = check_slots(call, *facts, views); !placed)
    return call.refuse(Status::conflict, placed.error().describe());
  if (!facts->is_readonly && !record_command(call, *facts, views)) return;
  ask_node(
      reporting_command(call, *facts, role, views), words,
      [](json::Writer& out, const Value& reply) { out.object({{"reply", resp::to_text(reply)}}); });
}

constexpr Field kNode[] = {{"node", Type::text, true, "The address of the node."}};
constexpr Field kCommand[] = {
    {"node", Type::text, true, "The address of the node that runs it."},
    {"words", Type::texts, true, "The command, word by word."},
    {"allow", Type::text, false,
     "What the command may do: read, write (change keys), or all, the default."}};

constexpr Route kNodeRoutes[] = {
    {"POST", "/api/node/load", Role::look, "Returns the load of a node in the last hour.", kNode,
     [](const Call& call) {
       call.reply_document(call.context.board.history().write_last_hour(call.text("node")));
     }},
    {"POST", "/api/node/slow", Role::read, "SLOWLOG GET.", kNode, show_slow},
    {"POST", "/api/node/latency", Role::look,
     "Returns the time that each command has taken since the node started.", kNode, show_latency},
    {"POST", "/api/node/clients", Role::look, "Returns CLIENT LIST, for at most 1000 clients.",
     kNode, show_clients},
    {"POST", "/api/node/commands", Role::look, "Returns the names of a node's commands.", kNode,
     [](const Call& call) { ask_node(call, {"COMMAND", "LIST"}, json::write_reply); }},
    {"POST", "/api/node/settings", Role::look,
     "Returns the settings that differ within the group of a node.", kNode, compare_settings},
    {"POST", "/api/command", Role::edit,
     "Runs a command. Commands that do more than access keys require the role `operate`.", kCommand,
     run_command},
};

}  // namespace

std::span<const Route> node_routes() { return kNodeRoutes; }

}  // namespace banyan::dashboard
