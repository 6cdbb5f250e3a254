// The routes that work on many keys: counting, searching, describing, and deleting by prefix.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <memory>

#include "programs/dashboard/api_data.h"
#include "programs/dashboard/user_actions.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using http::Status;
using resp::Value;

constexpr std::size_t kChildrenShown = 200, kDescribedKeysMax = 100;

// ---- The tree of prefixes.

std::optional<std::int64_t> if_measured(std::int64_t bytes) {
  return bytes == 0 ? std::nullopt : std::optional(bytes);
}

std::string trouble_of(const KeyWalks::Walk* walk) {
  if (walk == nullptr) return "";
  if (!walk->error.empty() || walk->memory_error.empty()) return walk->error;
  return "the memory of some keys could not be measured: " + walk->memory_error;
}

// Returns the number of keys in each database that has any, as the primaries last reported it.
std::map<std::int64_t, std::int64_t> keys_by_database(const Survey& survey) {
  std::map<std::int64_t, std::int64_t> sums;
  for (const auto& [number, group] : survey.groups())
    if (const auto node = survey.nodes().find(group.primary); node != survey.nodes().end())
      for (const auto& [database, keys] : node->second.facts.keys_by_database)
        sums[database] += keys;
  return sums;
}

void show_tree(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return;
  const std::string prefix = call.text("prefix"), order = call.text("order");
  if (!order.empty() && order != "name" && order != "size")
    return call.refuse(Status::bad_request, "'order' must be 'name' or 'size'");
  const Census::Count& count = call.context.census.count_of(homes->database);
  const KeyWalks::Walk* walk = count.walk.get();
  const KeyTree::Branch none, *found = count.tree.find(prefix);
  const KeyTree::Branch& branch = found == nullptr ? none : *found;
  std::vector<std::tuple<std::int64_t, std::int64_t, Bytes>> children;
  children.reserve(branch.children.size());
  for (const auto& [name, child] : branch.children)
    children.emplace_back(child.bytes, child.keys, name);
  if (order != "name") std::ranges::sort(children, std::greater());
  children.resize(std::min(children.size(), kChildrenShown));
  const auto write_child = [&](json::Writer& out, const auto& child) {
    const auto& [bytes, keys, name] = child;
    out.object({{"prefix", json::bytes(prefix + std::string(name))},
                {"keys", keys},
                {"bytes", if_measured(bytes)}});
  };
  const auto write_big = [](json::Writer& out, const auto& key) {
    out.object({{"name", json::bytes(key.second)}, {"bytes", key.first}});
  };
  const auto write_database = [](json::Writer& out, const auto& database) {
    out.object({{"db", database.first}, {"keys", database.second}});
  };
  std::vector biggest(count.tree.biggest().rbegin(), count.tree.biggest().rend());
  if (!prefix.empty()) biggest.clear();
  call.reply({{"started", walk == nullptr ? 0 : walk->started},
              {"is_running", walk != nullptr && walk->is_running()},
              {"percent", walk == nullptr ? 0 : walk->percent()},
              {"error", trouble_of(walk)},
              {"keys", branch.keys},
              {"bytes", if_measured(branch.bytes)},
              {"prefixes", json::list(children, write_child)},
              {"names", json::list_of_bytes(branch.names)},
              {"biggest", json::list(biggest, write_big)},
              {"db", homes->database},
              {"databases", json::list(keys_by_database(homes->survey), write_database)}});
}

void start_count(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return;
  call.context.census.start(homes->database, call.number("memory", 0) != 0);
  call.reply({});
}

// ---- Searches.

void search_keys(const Call& call) {
  if (const std::optional<Homes> homes = homes_for(call))
    call.reply({{"search", call.context.searches.start(call.text("pattern"), homes->database)}});
}

void show_found(const Call& call) {
  if (const Search* search = search_for(call))
    call.reply({{"is_running", search->walk->is_running()},
                {"percent", search->walk->percent()},
                {"error", search->walk->error},
                {"names", json::list_of_bytes(search->names)}});
}

void stop_search(const Call& call) {
  call.context.searches.stop(static_cast<std::uint64_t>(call.number("search", 0)));
  call.reply({});
}

// ---- The types and sizes of listed keys.

struct KeyDescription {
  std::optional<std::string> type;  // none: the key's server has not answered
  std::optional<std::int64_t> ttl_ms, bytes;
  std::string group;
};

struct Describing {
  Call call;
  std::vector<KeyDescription> keys;
  std::size_t awaited = 0;  // servers that have not replied yet
  std::string error = {};

  void answer() const {
    const auto write_key = [](json::Writer& out, const KeyDescription& key) {
      out.object(
          {{"type", key.type}, {"ttl_ms", key.ttl_ms}, {"bytes", key.bytes}, {"group", key.group}});
    };
    call.reply({{"keys", json::list(keys, write_key)}, {"error", error}});
  }

  // `replies` are those to TYPE, PTTL and MEMORY USAGE.
  void add(std::size_t index, const std::string& group, std::span<const Value> replies) {
    KeyDescription& key = keys[index];
    if (replies[0].is_error()) {
      error = replies[0].text;
    } else if (key.type.value_or("none") == "none") {
      key = {replies[0].text, replies[1].integer, if_measured(replies[2].integer), group};
      if (replies[1].is_error()) key.ttl_ms.reset();
    }
  }
};

void describe_keys(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return;
  const std::vector<Value>& names = call.find("keys")->items;
  if (names.size() > kDescribedKeysMax)
    return call.refuse(Status::bad_request, "'keys' can have at most 100 names");
  const auto state =
      std::make_shared<Describing>(Describing{call, std::vector<KeyDescription>(names.size())});
  for (const auto& [number, group] : homes->survey.groups()) {
    // Without slots, any group may have a key.
    std::vector<std::size_t> asked;
    std::vector<client::Words> commands;
    for (std::size_t i = 0; i < names.size(); ++i) {
      const std::string& name = names[i].text;
      const Result<Home> home = homes->of_key(name, group.name);
      if (!home) state->error = home.error().describe();
      if (!home || home->server.address != group.primary) continue;
      asked.push_back(i);
      commands.insert(commands.end(), {{"TYPE", name}, {"PTTL", name}, {"MEMORY", "USAGE", name}});
    }
    if (asked.empty()) continue;
    ++state->awaited;
    call.context.caller.call_at(
        {group.primary, homes->database}, commands,
        [state, asked, name = group.name](const Result<std::vector<Value>>& replies) {
          if (!replies) state->error = replies.error().describe();
          for (std::size_t i = 0; replies && i < asked.size(); ++i)
            state->add(asked[i], name, std::span(*replies).subspan(3 * i, 3));
          if (--state->awaited == 0) state->answer();
        });
  }
  if (state->awaited == 0) state->answer();
}

// ---- Deleting by prefix.

void reply_with_deletion(const Call& call, const PrefixDeletion::Status& status) {
  call.reply({{"deletion", status.number},
              {"prefix", json::bytes(status.prefix)},
              {"db", status.database},
              {"state", name_of(status.state)},
              {"percent", status.percent},
              {"keys", status.keys},
              {"bytes", status.bytes},
              {"is_partial", status.is_partial},
              {"examples", json::list_of_bytes(status.examples)},
              {"deleted", status.deleted},
              {"missing", status.missing},
              {"error", status.error}});
}

void preview_deletion(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return;
  if (call.text("prefix").empty())
    return call.refuse(Status::bad_request, "'prefix' must not be empty");
  const std::int64_t keys_max = call.number("keys_max", std::numeric_limits<std::int64_t>::max());
  if (keys_max < 1) return call.refuse(Status::bad_request, "'keys_max' must be positive");
  ApiContext& context = call.context;
  Loop& loop = context.env.main_loop();
  // The number is the current time, so that a confirmation from before a restart cannot match a
  // newer preview.
  std::int64_t number = loop.unix_ms();
  if (context.deletion != nullptr) {
    if (context.deletion->status().state == PrefixDeletion::State::deleting)
      return call.refuse(Status::conflict, "Another deletion is running. Wait for it, or stop it.");
    context.deletion->stop();
    number = std::max(number, context.deletion->status().number + 1);
  }
  context.deletion = std::make_shared<PrefixDeletion>(
      PrefixDeletion::Tools{loop, context.walks, context.caller, *homes}, number,
      call.text("prefix"));
  context.deletion->count(keys_max);
  reply_with_deletion(call, context.deletion->status());
}

// Returns the deletion that the call names, or answers the call and returns null.
PrefixDeletion* deletion_for(const Call& call) {
  PrefixDeletion* const deletion = call.context.deletion.get();
  if (deletion != nullptr && deletion->status().number == call.number("deletion", 0))
    return deletion;
  call.refuse(Status::conflict,
              "This deletion is unknown. A newer preview has replaced it, or the dashboard has "
              "been restarted.");
  return nullptr;
}

void show_deletion(const Call& call) {
  if (call.find("deletion") == nullptr) {
    if (call.context.deletion == nullptr) return call.reply({{"deletion", nullptr}});
    return reply_with_deletion(call, call.context.deletion->status());
  }
  if (const PrefixDeletion* deletion = deletion_for(call))
    reply_with_deletion(call, deletion->status());
}

void confirm_deletion(const Call& call) {
  PrefixDeletion* const deletion = deletion_for(call);
  if (deletion == nullptr) return;
  const PrefixDeletion::Status& status = deletion->status();
  if (status.state != PrefixDeletion::State::ready)
    return call.refuse(Status::conflict, fmt::format("The deletion cannot start in the state '{}'.",
                                                     name_of(status.state)));
  if (call.number("keys", 0) != status.keys)
    return call.refuse(Status::conflict, "'keys' must be the number of keys in the preview");
  if (!call.record("delete prefix", {{"prefix", json::bytes(status.prefix)},
                                     {"db", status.database},
                                     {"deletion", status.number},
                                     {"keys", status.keys},
                                     {"bytes", status.bytes}}))
    return;
  // It is reported at once, because the dashboard may not live to see its end.
  const std::string keys = fmt::format("{} key{}", status.keys, status.keys == 1 ? "" : "s");
  report_action(call, {.text = fmt::format("began to delete {} by prefix in database {}", keys,
                                           status.database),
                       .pattern = pattern_of_prefix(status.prefix)});
  deletion->start([call, keys](const PrefixDeletion::Status& ended) {
    if (ended.state != PrefixDeletion::State::done)
      report_action(call, {.text = fmt::format("deleted only {} of {}, because the deletion {}",
                                               ended.deleted, keys, name_of(ended.state)),
                           .changes_data = false});
    (void)call.context.audit.write(call.user.name, call.from, "deletion ended",
                                   {{"deletion", ended.number},
                                    {"state", name_of(ended.state)},
                                    {"deleted", ended.deleted},
                                    {"missing", ended.missing},
                                    {"error", ended.error}});
  });
  reply_with_deletion(call, status);
}

void stop_deletion(const Call& call) {
  PrefixDeletion* const deletion = deletion_for(call);
  if (deletion == nullptr) return;
  // A deletion must be stoppable even if the audit log cannot be written.
  if (deletion->status().state == PrefixDeletion::State::deleting)
    (void)call.context.audit.write(call.user.name, call.from, "stop deletion",
                                   {{"deletion", deletion->status().number}});
  deletion->stop();
  reply_with_deletion(call, deletion->status());
}

constexpr Field kCount[] = {
    kDatabaseField,
    {"memory", Type::number, false, "If 1, each key is also measured with MEMORY USAGE."}};
constexpr Field kTree[] = {
    kDatabaseField,
    {"prefix", Type::text, false, "A prefix such as 'user:'. The default is all keys."},
    {"order", Type::text, false, "Sorts the prefixes by 'size', the default, or by 'name'."}};
constexpr Field kPattern[] = {
    kDatabaseField, {"pattern", Type::text, true, "A pattern as for SCAN, such as 'user:*'."}};
constexpr Field kSearch[] = {kSearchField};
constexpr Field kDescribe[] = {kDatabaseField,
                               {"keys", Type::texts, true, "The names of up to 100 keys."}};
constexpr Field kDeletionPreview[] = {
    kDatabaseField,
    {"prefix", Type::text, true, "The beginning of the names; not a pattern."},
    {"keys_max", Type::number, false, "Ends the preview after this many keys."}};
constexpr Field kDeletionNumber = {"deletion", Type::number, true, "The number of the preview."};
constexpr Field kDeletionStatus[] = {
    {"deletion", Type::number, false, "The number of the preview. The default is the latest."}};
constexpr Field kDeletionStart[] = {
    kDeletionNumber, {"keys", Type::number, true, "The number of keys in the preview."}};
constexpr Field kDeletionStop[] = {kDeletionNumber};

constexpr Route kKeyListRoutes[] = {
    {"POST", "/api/data/count", Role::read, "Counts all keys by prefix, with SCAN.", kCount,
     start_count},
    {"POST", "/api/data/tree", Role::read, "Returns the counts under a prefix.", kTree, show_tree},
    {"POST", "/api/data/search", Role::read, "Looks for keys by a pattern.", kPattern, search_keys},
    {"POST", "/api/data/found", Role::read, "Returns the keys that a search has found so far.",
     kSearch, show_found},
    {"POST", "/api/data/stop", Role::read, "Stops a search and keeps its results.", kSearch,
     stop_search},
    {"POST", "/api/data/describe", Role::read, "Returns the type, expiry and memory of keys.",
     kDescribe, describe_keys},
    {"POST", "/api/data/deletion/preview", Role::edit, "Counts the keys with a prefix.",
     kDeletionPreview, preview_deletion},
    {"POST", "/api/data/deletion/status", Role::read, "Returns the progress of a deletion.",
     kDeletionStatus, show_deletion},
    {"POST", "/api/data/deletion/start", Role::edit, "Deletes the keys that a preview has counted.",
     kDeletionStart, confirm_deletion},
    {"POST", "/api/data/deletion/stop", Role::edit, "Stops a deletion, or discards its preview.",
     kDeletionStop, stop_deletion},
};

}  // namespace

const Search* search_for(const Call& call) {
  const Search* search =
      call.context.searches.find(static_cast<std::uint64_t>(call.number("search", 0)));
  if (search == nullptr)
    call.refuse(Status::conflict, "this search is no longer available; start it again");
  return search;
}

std::span<const Route> key_list_routes() { return kKeyListRoutes; }

}  // namespace banyan::dashboard
