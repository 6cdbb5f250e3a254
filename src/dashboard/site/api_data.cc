// Keys and values: the tree of prefixes, one key's elements, and their changes.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <span>

#include "dashboard/element.h"
#include "dashboard/json.h"
#include "dashboard/site/api.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using http::Status;
using resp::Value;

constexpr std::size_t kChildrenShown = 200;
constexpr Bytes kMoves = "The slot of this key moves. Try again.";

// Sends the command to the home of the key in the call's body; `show` makes the answer.
void ask_home(const Call& call, client::Words words,
              std::function<void(const Call& call, const Value& reply)> show) {
  const Result<std::string> home =
      find_home(call.desk.board.survey(), call.text("key"), call.text("group"));
  if (!home) return call.refuse(Status::conflict, home.error().describe());
  if (call.desk.maps != nullptr) {
    const topology::SlotMap& map = call.desk.maps->map();
    if (is_own_key(call.text("key")))
      return call.refuse(Status::conflict, "This key belongs to the dashboard.");
    if (map.closed[topology::slot_of(call.text("key"), map.slots())])
      return call.refuse(Status::conflict, kMoves);
    words = guard_by_map(std::move(words), map.version);
  }
  call.desk.caller.call(*home, {words},
                        [call, show = std::move(show)](const Result<std::vector<Value>>& replies) {
                          if (!replies)
                            return call.refuse(Status::bad_gateway, replies.error().describe());
                          const Value& reply = (*replies)[0];
                          if (reply.text.starts_with("MOVED ") || reply.text.starts_with("ASK "))
                            return call.refuse(Status::conflict, kMoves);
                          if (reply.is_error()) return call.refuse(Status::bad_gateway, reply.text);
                          show(call, reply);
                        });
}

// Value, length, version. Where a value is cut, the end of a character may be missing.
std::string write_element(std::span<const Value> parts) {
  const bool is_cut = parts[0].text.size() < static_cast<std::size_t>(parts[1].integer);
  return fmt::format(R"("value":{},"length":{},"is_cut":{},"version":{})",
                     is_cut ? json_text(parts[0].text) : json_value(parts[0]), parts[1].integer,
                     is_cut, json_text(parts[2].text));
}

void read_key(const Call& call) {
  ask_home(
      call, read_elements(call.text("key"), call.text("from")),
      [](const Call& asked, const Value& reply) {
        const auto write_row = [](const Value& row) {
          return fmt::format(R"({{"name":{},{}}})", json_value(row.items[0]),
                             write_element(std::span(row.items).subspan(1)));
        };
        const std::vector<Value>& parts = reply.items;
        asked.reply(fmt::format(R"({{"type":{},"ttl_ms":{},"size":{},"next":{},"elements":{}}})",
                                json_text(parts[0].text), parts[1].integer, parts[2].integer,
                                json_text(parts[3].text), json_list(parts[4].items, write_row)));
      });
}

void refuse_change(const Call& call, const std::string& more) {
  call.answer({.status = Status::conflict,
               .body = fmt::format(R"({{"error":"It has changed meanwhile."{}}})", more),
               .type = "application/json"});
}

void edit(const Call& call) {
  constexpr std::array kTypes = {"string", "hash", "set", "zset", "list"};
  const Edit change{.key = call.text("key"),
                    .type = call.text("type"),
                    .name = call.text("name"),
                    .version = call.text("version"),
                    .value = call.text("value"),
                    .removes = call.find("value") == nullptr};
  if (std::ranges::find(kTypes, change.type) == kTypes.end())
    return call.refuse(Status::bad_request, "values of this type cannot be edited here");
  if (!call.record("edit", fmt::format(R"("key":{},"type":{})", json_bytes(change.key),
                                       json_text(change.type))))
    return;
  ask_home(call, change_element(change), [](const Call& asked, const Value& reply) {
    if (reply.kind == Value::Kind::integer) return asked.reply("{}");
    if (reply.items.empty())
      return refuse_change(asked, fmt::format(R"(,"type":{})", json_text(reply.text)));
    refuse_change(asked, "," + write_element(reply.items));
  });
}

void change_whole(const Call& call, const std::string& order) {
  const std::int64_t ttl_ms = call.number("ttl_ms", -1);
  if (ttl_ms < -1 || ttl_ms == 0)
    return call.refuse(Status::bad_request, "'ttl_ms' must be positive, or -1 for none");
  if (!call.record(order, fmt::format(R"("key":{})", json_bytes(call.text("key"))))) return;
  ask_home(call,
           change_key(call.text("key"), call.text("type"), call.number("size", 0), order, ttl_ms),
           [](const Call& asked, const Value& reply) {
             if (reply.integer == 0) return refuse_change(asked, "");
             asked.reply("{}");
           });
}

void show_tree(const Call& call) {
  const Census& census = call.desk.census;
  const KeyWalks::Walk* walk = census.walk();
  const std::string prefix = call.text("prefix");
  const KeyTree::Branch* branch = census.tree().find(prefix);
  std::vector<std::pair<std::int64_t, Bytes>> children;
  if (branch != nullptr)
    for (const auto& [name, child] : branch->children) children.emplace_back(child.keys, name);
  const std::size_t shown = std::min(children.size(), kChildrenShown);
  std::ranges::partial_sort(children, children.begin() + static_cast<std::ptrdiff_t>(shown),
                            std::greater());
  children.resize(shown);
  const auto write_child = [&](const auto& child) {
    return fmt::format(R"({{"prefix":{},"keys":{}}})",
                       json_bytes(prefix + std::string(child.second)), child.first);
  };
  call.reply(fmt::format(
      R"({{"started":{},"is_running":{},"percent":{},"error":{},"keys":{},"prefixes":{},)"
      R"("names":{}}})",
      walk == nullptr ? 0 : walk->started, walk != nullptr && walk->is_running(),
      walk == nullptr ? 0 : walk->percent(), json_text(walk == nullptr ? "" : walk->error),
      branch == nullptr ? 0 : branch->keys, json_list(children, write_child),
      branch == nullptr ? "[]" : json_list(branch->names, json_bytes)));
}

void start_count(const Call& call) {
  call.desk.census.start();
  call.reply("{}");
}

void search_keys(const Call& call) {
  call.reply(fmt::format(R"({{"search":{}}})", call.desk.searches.start(call.text("pattern"))));
}

void show_found(const Call& call) {
  const Search* search =
      call.desk.searches.find(static_cast<std::uint64_t>(call.number("search", 0)));
  if (search == nullptr) return call.refuse(Status::conflict, "this search is forgotten");
  call.reply(fmt::format(R"({{"is_running":{},"percent":{},"error":{},"names":{}}})",
                         search->walk->is_running(), search->walk->percent(),
                         json_text(search->walk->error), json_list(search->names, json_bytes)));
}

void stop_search(const Call& call) {
  call.desk.searches.stop(static_cast<std::uint64_t>(call.number("search", 0)));
  call.reply("{}");
}

constexpr Field kPattern[] = {{"pattern", Type::text, true, "As of SCAN: 'user:*'."}};
constexpr Field kSearch[] = {{"search", Type::number, true, "Its number."}};
constexpr Field kGroup = {"group", Type::text, false,
                          "Its group; needed if there are several without slots."};
constexpr Field kKey = {"key", Type::text, true, "The name of the key."};
constexpr Field kType = {"type", Type::text, true, "string, hash, set, zset or list."};
constexpr Field kSize = {"size", Type::number, true, "As it was read: the key must still have it."};
constexpr Field kTree[] = {{"prefix", Type::text, false, "As in 'user:'; without it, the whole."}};
constexpr Field kRead[] = {
    kKey, kGroup, {"from", Type::text, false, "The `next` of the page before."}};
constexpr Field kEdit[] = {
    kKey,
    kGroup,
    kType,
    {"name", Type::text, false, "A field, a member, an index; none for the end of a list."},
    {"version", Type::text, false, "As it was read; none: there must be no such element."},
    {"value", Type::text, false, "Without it, the element is removed. Empty for a set."}};
constexpr Field kDelete[] = {kKey, kGroup, kType, kSize};
constexpr Field kExpire[] = {
    kKey, kGroup, kType, kSize, {"ttl_ms", Type::number, true, "-1: it does not expire."}};

constexpr Route kDataRoutes[] = {
    {"POST",
     "/api/data/count",
     Role::read,
     "Counts all keys by prefix, with SCAN.",
     {},
     start_count},
    {"POST", "/api/data/tree", Role::read, "What was counted below a prefix.", kTree, show_tree},
    {"POST", "/api/data/search", Role::read, "Looks for keys by a pattern.", kPattern, search_keys},
    {"POST", "/api/data/found", Role::read, "What a search has found so far.", kSearch, show_found},
    {"POST", "/api/data/stop", Role::read, "Ends a search; what it has found stays.", kSearch,
     stop_search},
    {"POST", "/api/data/read", Role::read, "A key with a page of its elements.", kRead, read_key},
    {"POST", "/api/data/edit", Role::edit, "Changes an element if it is as it was read.", kEdit,
     edit},
    {"POST", "/api/data/delete", Role::edit, "Deletes a key.", kDelete,
     [](const Call& call) { change_whole(call, "delete"); }},
    {"POST", "/api/data/expire", Role::edit, "Sets when a key expires.", kExpire,
     [](const Call& call) { change_whole(call, "expire"); }},
};

}  // namespace

std::span<const Route> data_routes() { return kDataRoutes; }

}  // namespace banyan::dashboard
