// Keys and values: the tree of prefixes, one key's elements, their changes, and exports.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <optional>
#include <span>

#include "json/reply.h"
#include "programs/dashboard/api.h"
#include "programs/dashboard/core/csv.h"
#include "programs/dashboard/core/element.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using http::Status;
using resp::Value;

constexpr std::size_t kChildrenShown = 200;
constexpr std::size_t kEntryWordsMax = 2000, kExportBytesMax = std::size_t{16} << 20U;
constexpr Bytes kTooMuch = "an export has at most 16 MB";
constexpr Bytes kMoves = "The slot of this key moves. Try again.";
constexpr Bytes kChanged = "It has changed meanwhile.";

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

// Writes an object that has `first`, followed by the three `parts` of an element: its value, length
// and version. Where a value is cut, the end of a character may be missing.
void write_element(json::Writer& out, json::Members first, std::span<const Value> parts) {
  const bool is_cut = parts[0].text.size() < static_cast<std::size_t>(parts[1].integer);
  const auto value = [&](json::Writer& to) {
    is_cut ? to.value(parts[0].text) : json::write_reply(to, parts[0]);
  };
  out.begin_object();
  out.members(first);
  out.members({{"value", value},
               {"length", parts[1].integer},
               {"is_cut", is_cut},
               {"version", parts[2].text}});
  out.end_object();
}

void write_row(json::Writer& out, const Value& row) {
  write_element(out, {{"name", json::reply(row.items[0])}}, std::span(row.items).subspan(1));
}

void read_key(const Call& call) {
  ask_home(call, read_elements(call.text("key"), call.text("from")),
           [](const Call& asked, const Value& reply) {
             const std::vector<Value>& parts = reply.items;
             asked.reply({{"type", parts[0].text},
                          {"ttl_ms", parts[1].integer},
                          {"size", parts[2].integer},
                          {"next", parts[3].text},
                          {"elements", json::list(parts[4].items, write_row)},
                          {"version", parts[5].text}});
           });
}

void edit(const Call& call) {
  constexpr std::array kTypes = {"string", "hash", "set", "zset", "list", "stream"};
  const Value* const fields = call.find("fields");
  Edit change{.key = call.text("key"),
              .type = call.text("type"),
              .name = call.text("name"),
              .version = call.text("version"),
              .value = call.text("value"),
              .removes = call.find("value") == nullptr && fields == nullptr};
  if (fields != nullptr)
    for (const Value& each : fields->items) change.fields.push_back(each.text);
  const std::size_t words = change.fields.size();
  if (change.type == "stream"
          ? !change.removes && (words == 0 || words % 2 != 0 || words > kEntryWordsMax)
          : fields != nullptr)
    return call.refuse(
        Status::bad_request,
        "'fields' has up to 1000 fields and their values, for a new entry of a stream");
  if (std::ranges::find(kTypes, change.type) == kTypes.end())
    return call.refuse(Status::bad_request, "values of this type cannot be edited here");
  if (!call.record("edit", {{"key", json::bytes(change.key)}, {"type", change.type}})) return;
  ask_home(call, change_element(change), [](const Call& asked, const Value& reply) {
    if (reply.kind == Value::Kind::integer) return asked.reply({});
    if (reply.items.empty())
      return asked.refuse(Status::conflict, kChanged, {{"type", reply.text}});
    const auto refusal = [&](json::Writer& out) {
      write_element(out, {{"error", kChanged}}, reply.items);
    };
    asked.reply_document(json::write(refusal), Status::conflict);
  });
}

void refuse_unless_done(const Call& call, const Value& reply) {
  if (reply.integer == 0) return call.refuse(Status::conflict, kChanged);
  call.reply({});
}

void write_pending_entry(json::Writer& out, const Value& entry) {
  out.object({{"id", json::reply(entry.items[0])},
              {"consumer", json::reply(entry.items[1])},
              {"idle_ms", entry.items[2].integer},
              {"deliveries", entry.items[3].integer}});
}

void write_consumer_group(json::Writer& out, const Value& group) {
  const std::vector<Value>& parts = group.items;
  out.object({{"name", json::reply(parts[0])},
              {"consumers", parts[1].integer},
              {"pending", parts[2].integer},
              {"lag", json::reply(parts[3])},
              {"oldest", json::list(parts[4].items, write_pending_entry)}});
}

void show_consumers(const Call& call) {
  ask_home(call, read_consumer_groups(call.text("key")), [](const Call& asked, const Value& reply) {
    asked.reply_document(json::write(json::list(reply.items, write_consumer_group)));
  });
}

void settle_entry(const Call& call, Bytes action) {
  const Pending entry{.group = call.text("consumer_group"),
                      .id = call.text("id"),
                      .consumer = call.text("consumer")};
  if (call.find("to") != nullptr && call.text("to").empty())
    return call.refuse(Status::bad_request, "'to' must name a consumer");
  if (call.record(action, {{"key", json::bytes(call.text("key"))},
                           {"consumer_group", json::bytes(entry.group)},
                           {"id", entry.id}}))
    ask_home(call, settle_pending(call.text("key"), entry, call.text("to")), refuse_unless_done);
}

void change_whole(const Call& call, const std::string& order) {
  const std::int64_t ttl_ms = call.number("ttl_ms", -1);
  if (ttl_ms < -1 || ttl_ms == 0)
    return call.refuse(Status::bad_request, "'ttl_ms' must be positive, or -1 for none");
  if (!call.record(order, {{"key", json::bytes(call.text("key"))}})) return;
  const SeenKey seen{.key = call.text("key"),
                     .type = call.text("type"),
                     .size = call.number("size", 0),
                     .version = call.text("version")};
  ask_home(call, change_key(seen, order, ttl_ms), refuse_unless_done);
}

void show_tree(const Call& call) {
  const Census& census = call.desk.census;
  const KeyWalks::Walk* walk = census.walk();
  const std::string prefix = call.text("prefix");
  const KeyTree::Branch none, *found = census.tree().find(prefix);
  const KeyTree::Branch& branch = found == nullptr ? none : *found;
  std::vector<std::tuple<std::int64_t, std::int64_t, Bytes>> children;
  children.reserve(branch.children.size());
  for (const auto& [name, child] : branch.children)
    children.emplace_back(child.bytes, child.keys, name);
  std::ranges::sort(children, std::greater());
  children.resize(std::min(children.size(), kChildrenShown));
  const auto if_measured = [](std::int64_t bytes) {
    return bytes == 0 ? std::nullopt : std::optional(bytes);
  };
  const auto write_child = [&](json::Writer& out, const auto& child) {
    const auto& [bytes, keys, name] = child;
    out.object({{"prefix", json::bytes(prefix + std::string(name))},
                {"keys", keys},
                {"bytes", if_measured(bytes)}});
  };
  const auto write_big = [](json::Writer& out, const auto& key) {
    out.object({{"name", json::bytes(key.second)}, {"bytes", key.first}});
  };
  std::vector biggest(census.tree().biggest().rbegin(), census.tree().biggest().rend());
  if (!prefix.empty()) biggest.clear();
  call.reply({{"started", walk == nullptr ? 0 : walk->started},
              {"is_running", walk != nullptr && walk->is_running()},
              {"percent", walk == nullptr ? 0 : walk->percent()},
              {"error", walk == nullptr ? "" : walk->error},
              {"keys", branch.keys},
              {"bytes", if_measured(branch.bytes)},
              {"prefixes", json::list(children, write_child)},
              {"names", json::list_of_bytes(branch.names)},
              {"biggest", json::list(biggest, write_big)}});
}

void start_count(const Call& call) {
  call.desk.census.start(call.number("memory", 0) != 0);
  call.reply({});
}

void search_keys(const Call& call) {
  call.reply({{"search", call.desk.searches.start(call.text("pattern"))}});
}

void show_found(const Call& call) {
  const Search* search =
      call.desk.searches.find(static_cast<std::uint64_t>(call.number("search", 0)));
  if (search == nullptr) return call.refuse(Status::conflict, "this search is forgotten");
  call.reply({{"is_running", search->walk->is_running()},
              {"percent", search->walk->percent()},
              {"error", search->walk->error},
              {"names", json::list_of_bytes(search->names)}});
}

void stop_search(const Call& call) {
  call.desk.searches.stop(static_cast<std::uint64_t>(call.number("search", 0)));
  call.reply({});
}

// ---- Exports.

void send_table(const Call& call, std::string table) {
  call.answer({.body = std::move(table),
               .type = "text/csv; charset=utf-8",
               .headers = "Content-Disposition: attachment\r\n"});
}

void export_tree(const Call& call) {
  const KeyWalks::Walk* walk = call.desk.census.walk();
  if (walk == nullptr || walk->is_running() || !walk->error.empty())
    return call.refuse(Status::conflict, "there is no complete count of the keys");
  if (!call.record("export", {{"of", "prefixes"}})) return;
  std::string table = "prefix,keys,bytes\r\n";
  std::vector<std::pair<std::string, const KeyTree::Branch*>> left = {
      {"", call.desk.census.tree().find("")}};
  while (!left.empty()) {
    const auto [prefix, branch] = std::move(left.back());
    left.pop_back();
    table += fmt::format("{},{},{}\r\n", csv_cell(prefix), branch->keys,
                         walk->weighs ? std::to_string(branch->bytes) : "");
    if (table.size() > kExportBytesMax) return call.refuse(Status::conflict, kTooMuch);
    for (auto child = branch->children.rbegin(); child != branch->children.rend(); ++child)
      left.emplace_back(prefix + child->first, &child->second);
  }
  send_table(call, std::move(table));
}

void export_found(const Call& call) {
  const Search* search =
      call.desk.searches.find(static_cast<std::uint64_t>(call.number("search", 0)));
  if (search == nullptr) return call.refuse(Status::conflict, "this search is forgotten");
  if (!call.record("export", {{"of", "search"}, {"pattern", json::bytes(search->walk->pattern)}}))
    return;
  std::string table = "key\r\n";
  for (const std::string& name : search->names) table += csv_cell(name) + "\r\n";
  send_table(call, std::move(table));
}

// An entry of a stream has a line for each field.
void export_pages(const Call& call, const std::string& from,
                  const std::shared_ptr<std::string>& table) {
  ask_home(call, read_elements(call.text("key"), from),
           [table](const Call& asked, const Value& reply) {
             if (reply.items[0].text == "none")
               return asked.refuse(Status::conflict, "there is no such key");
             if (table->empty())
               *table = reply.items[0].text == "stream" ? "id,field,value\r\n" : "name,value\r\n";
             for (const Value& row : reply.items[4].items) {
               const std::string name = csv_cell(row.items[0].text);
               const Value& value = row.items[1];
               if (std::ssize(value.text) < row.items[2].integer)
                 return asked.refuse(Status::conflict, "a value is too long to be exported here");
               if (value.items.empty())
                 *table += fmt::format("{},{}\r\n", name, csv_cell(value.text));
               for (std::size_t i = 0; i + 1 < value.items.size(); i += 2)
                 *table += fmt::format("{},{},{}\r\n", name, csv_cell(value.items[i].text),
                                       csv_cell(value.items[i + 1].text));
             }
             if (table->size() > kExportBytesMax) return asked.refuse(Status::conflict, kTooMuch);
             if (reply.items[3].text.empty()) return send_table(asked, std::move(*table));
             export_pages(asked, reply.items[3].text, table);
           });
}

void export_key(const Call& call) {
  if (call.record("export", {{"key", json::bytes(call.text("key"))}}))
    export_pages(call, "", std::make_shared<std::string>());
}

constexpr Field kCount[] = {{"memory", Type::number, false, "1: also their MEMORY USAGE."}};
constexpr Field kPattern[] = {{"pattern", Type::text, true, "As of SCAN: 'user:*'."}};
constexpr Field kSearch[] = {{"search", Type::number, true, "Its number."}};
constexpr Field kGroup = {"group", Type::text, false,
                          "Its group; needed if there are several without slots."};
constexpr Field kKey = {"key", Type::text, true, "The name of the key."};
constexpr Field kType = {"type", Type::text, true, "string, hash, set, zset, list or stream."};
constexpr Field kSize = {"size", Type::number, true, "As it was read: the key must still have it."};
constexpr Field kTree[] = {{"prefix", Type::text, false, "As in 'user:'; without it, the whole."}};
constexpr Field kRead[] = {
    kKey, kGroup, {"from", Type::text, false, "The `next` of the page before."}};
constexpr Field kEdit[] = {
    kKey,
    kGroup,
    kType,
    {"name", Type::text, false, "A field, a member, an index, an id; none for the end."},
    {"version", Type::text, false, "As it was read; none: there must be no such element."},
    {"value", Type::text, false, "Without it, the element is removed. Empty for a set."},
    {"fields", Type::texts, false, "In its place, for a new entry of a stream: field, value, ..."}};
constexpr Field kDelete[] = {
    kKey,
    kGroup,
    kType,
    kSize,
    {"version", Type::text, false, "Of the key, as it was read: it must still have it."}};
constexpr Field kWhole[] = {kKey, kGroup};
constexpr Field kConsumers = {"consumer_group", Type::text, true, "Its name."};
constexpr Field kEntry = {"id", Type::text, true, "Of a pending entry."};
constexpr Field kConsumer = {"consumer", Type::text, true,
                             "As it was read: it must still have it."};
constexpr Field kAcknowledge[] = {kKey, kGroup, kConsumers, kEntry, kConsumer};
constexpr Field kClaim[] = {kKey,       kGroup,
                            kConsumers, kEntry,
                            kConsumer,  {"to", Type::text, true, "The consumer that gets it."}};
constexpr Field kExpire[] = {
    kKey, kGroup, kType, kSize, {"ttl_ms", Type::number, true, "-1: it does not expire."}};

constexpr Route kDataRoutes[] = {
    {"POST", "/api/data/count", Role::read, "Counts all keys by prefix, with SCAN.", kCount,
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
    {"POST", "/api/stream/groups", Role::read, "The consumer groups of a stream.", kWhole,
     show_consumers},
    {"POST", "/api/stream/acknowledge", Role::edit, "Acknowledges a pending entry.", kAcknowledge,
     [](const Call& call) { settle_entry(call, "acknowledge"); }},
    {"POST", "/api/stream/claim", Role::edit, "Gives a pending entry to another consumer.", kClaim,
     [](const Call& call) { settle_entry(call, "claim"); }},
    {"POST",
     "/api/export/tree",
     Role::read,
     "All prefixes of the last count, as CSV.",
     {},
     export_tree},
    {"POST", "/api/export/found", Role::read, "What a search has found, as CSV.", kSearch,
     export_found},
    {"POST", "/api/export/key", Role::read, "All elements of a key, as CSV.", kWhole, export_key},
};

}  // namespace

std::span<const Route> data_routes() { return kDataRoutes; }

}  // namespace banyan::dashboard
