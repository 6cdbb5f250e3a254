// The routes that read and change one key.
#include "programs/dashboard/api_data.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <limits>

#include "json/reply.h"
#include "json/utf8.h"
#include "programs/dashboard/core/watched_change.h"
#include "programs/dashboard/user_actions.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using http::Status;
using resp::Value;

constexpr std::size_t kEntryWordsMax = 2000, kConsumerGroupsShown = 50;

// Sends one command, and passes its reply to `next` unless it is an error.
void ask_home(const Call& call, const Home& home, client::Words words,
              std::function<void(const Call& call, const Value& reply)> next) {
  call.context.caller.call_at(
      home.server, {std::move(words)},
      [call, next = std::move(next)](const Result<std::vector<Value>>& replies) {
        if (!replies) return refuse_for_server(call, replies.error());
        if (const Result<> checked = check_reply((*replies)[0]); !checked)
          return refuse_for_server(call, checked.error());
        next(call, (*replies)[0]);
      });
}

// ---- Reading.

// Returns at most `bytes` of the data. If the data are text, no character is cut in two.
Bytes beginning_of(Bytes data, std::int64_t bytes) {
  const Bytes cut = data.substr(0, static_cast<std::size_t>(bytes));
  for (std::size_t less = 0; less < 4 && less < cut.size(); ++less)
    if (json::is_utf8(cut.substr(0, cut.size() - less))) return cut.substr(0, cut.size() - less);
  return cut;
}

// The fields of a stream entry share `shown_max`, so that a long one does not hide the others.
std::vector<Bytes> shown_fields(const Element& entry, std::int64_t shown_max) {
  std::vector<Bytes> words(entry.fields.begin(), entry.fields.end());
  words.resize(std::min(words.size(), kEntryWordsMax));
  if (entry.length <= shown_max) return words;
  const std::int64_t share = 2 * shown_max / std::ssize(words);
  for (Bytes& word : words)
    if (std::ssize(word) > share) word = beginning_of(word, share);
  return words;
}

// Writes an object with the members `first`, followed by those of the element.
void write_element(json::Writer& out, json::Members first, const Element& element,
                   std::int64_t shown_max) {
  const bool is_name_cut = std::ssize(element.name) > kComparedBytesMax;
  bool is_cut = element.length > std::min(shown_max, std::ssize(element.value));
  out.begin_object();
  out.members(first);
  out.member("name",
             json::bytes(is_name_cut ? beginning_of(element.name, shown_max) : element.name));
  if (element.fields.empty()) {
    out.member("value",
               json::bytes(is_cut ? beginning_of(element.value, shown_max) : element.value));
  } else {
    const std::vector<Bytes> words = shown_fields(element, shown_max);
    is_cut = !std::ranges::equal(words, element.fields);
    out.member("value", json::list_of_bytes(words));
  }
  out.members({{"length", is_name_cut ? std::ssize(element.name) : element.length},
               {"is_cut", is_cut || is_name_cut},
               {"version", element.version}});
  out.end_object();
}

void read_key(const Call& call) {
  const std::optional<Home> home = home_for(call);
  if (!home) return;
  const Result<std::string> path = simple_path(call.text("path"));
  if (!path) return call.refuse(Status::bad_request, path.error().describe());
  PageRequest request{.home = *home,
                      .key = call.text("key"),
                      .from = call.text("from"),
                      .path = *path,
                      .is_careful = is_careful(call),
                      .is_confirmed = call.number("confirmed", 0) != 0};
  if (call.find("field") != nullptr) request.field = call.text("field");
  read_page(call.context.caller, std::move(request), [call](const Result<Page>& page) {
    if (!page) return refuse_for_server(call, page.error());
    const bool is_single =
        page->type == "string" || page->type == kDocumentType || call.find("field") != nullptr;
    const std::int64_t shown_max =
        is_single && page->elements.size() == 1 ? kStringBytesMax : kShownBytesMax;
    const auto write_row = [shown_max](json::Writer& out, const Element& element) {
      write_element(out, {}, element, shown_max);
    };
    call.reply({{"type", page->type},
                {"ttl_ms", page->ttl_ms},
                {"size", page->is_size_known ? std::optional(page->size) : std::nullopt},
                {"bytes", page->memory},
                {"next", page->next},
                {"elements", json::list(page->elements, write_row)},
                {"version", page->version},
                {"needs_confirmation", page->needs_confirmation}});
  });
}

// ---- Changes.

void refuse_with_element(const Call& call, const Element& theirs) {
  const auto refusal = [&](json::Writer& out) {
    write_element(out, {{"error", kKeyChanged}}, theirs, kStringBytesMax);
  };
  call.reply_document(json::write(refusal), Status::conflict);
}

void refuse_as_missing(const Call& call) {
  call.refuse(Status::conflict, kKeyChanged,
              {{"value", nullptr}, {"length", 0}, {"is_cut", false}, {"version", ""}});
}

// A script would need about 5 ms for each megabyte that it receives or reads.
void edit_long_string(const Call& call, const Home& home, const Edit& change) {
  const auto is_as_seen = [version = change.version](const Page& page) {
    if (page.type == "none") return version.empty();
    return page.type == "string" && !version.empty() && page.elements[0].version == version;
  };
  const auto on_end = [call](const Result<std::optional<Page>>& outcome) {
    if (!outcome) return refuse_for_server(call, outcome.error());
    const std::optional<Page>& theirs = *outcome;
    if (!theirs) return call.reply({});
    if (theirs->type == "string") return refuse_with_element(call, theirs->elements[0]);
    if (theirs->type == "none") return refuse_as_missing(call);
    call.refuse(Status::conflict, kKeyChanged, {{"type", theirs->type}});
  };
  const client::Words words = change.removes
                                  ? delete_key(home, {.key = change.key, .type = "string"})
                                  : client::Words{"SET", change.key, change.value, "KEEPTTL"};
  run_watched(call.context.caller, {.home = home,
                                    .key = change.key,
                                    .is_as_seen = is_as_seen,
                                    .change = words,
                                    .needs_guard = !change.removes,
                                    .frees_memory = change.removes,
                                    .on_end = on_end});
}

void on_edited(const Call& call, const Home& home, const Edit& change, const Value& reply) {
  if (reply.kind == Value::Kind::integer) return call.reply({});
  if (reply.kind == Value::Kind::simple) return call.refuse(Status::conflict, reply.text);
  if (reply.items.size() != 3)
    return call.refuse(Status::conflict, kKeyChanged, {{"type", reply.text}});
  if (reply.items[0].is_null()) return refuse_as_missing(call);
  const Element theirs{.name = change.name,
                       .value = reply.items[0].text,
                       .length = reply.items[1].integer,
                       .version = reply.items[2].text};
  if (change.type == "string" && theirs.length > kComparedBytesMax)
    return edit_long_string(call, home, change);
  refuse_with_element(call, theirs);
}

Result<Edit> edit_in(const Call& call) {
  const Value* const fields = call.find("fields");
  Edit change{.key = call.text("key"),
              .type = call.text("type"),
              .name = call.text("name"),
              .version = call.text("version"),
              .value = call.text("value"),
              .removes = call.find("value") == nullptr && fields == nullptr,
              .is_careful = is_careful(call),
              .is_confirmed = call.number("confirmed", 0) != 0};
  if (fields != nullptr)
    for (const Value& each : fields->items) change.fields.push_back(each.text);
  const std::size_t words = change.fields.size();
  if (change.type == "stream"
          ? !change.removes && (words == 0 || words % 2 != 0 || words > kEntryWordsMax)
          : fields != nullptr)
    return fail(
        "'fields' is only for a new stream entry, and must hold 1 to 1000 fields, each followed by "
        "its value");
  if (change.type == kDocumentType) {
    TRY(change.name, simple_path(change.name));
  } else if (size_command_of(change.type).empty()) {
    return fail("values of this type cannot be edited here");
  }
  std::int64_t bytes = std::ssize(change.name) + std::ssize(change.value);
  for (const std::string& word : change.fields) bytes += std::ssize(word);
  if (change.is_careful &&
      bytes > (change.type == "string" ? kStringBytesMax : 2 * kComparedBytesMax))
    return fail("the dashboard accepts at most 1 MB for a string and 256 KB for any other element");
  return change;
}

// Returns a call that reports in Activity what has been done to the key that it names.
Call reporting_for_key(const Call& call, const Home& home, Bytes deed) {
  return reporting_success(call,
                           {.text = fmt::format("{} in database {}", deed, home.server.database),
                            .pattern = pattern_of_key(call.text("key"))});
}

void edit(const Call& request) {
  const Result<Edit> change = edit_in(request);
  if (!change) return request.refuse(Status::bad_request, change.error().describe());
  const std::optional<Home> home = home_for(request);
  if (!home || !request.record("edit", {{"key", json::bytes(change->key)},
                                        {"type", change->type},
                                        {"db", home->server.database}}))
    return;
  const bool is_addition = !change->removes && change->version.empty();
  const Bytes deed = change->removes ? "removed a value" : "overwrote a value";
  const Call call = is_addition ? request : reporting_for_key(request, *home, deed);
  if (change->type == "string" && std::ssize(change->value) > kComparedBytesMax)
    return edit_long_string(call, *home, *change);
  ask_home(call, *home, change_element(*home, *change),
           [home = *home, change = *change](const Call& asked, const Value& reply) {
             on_edited(asked, home, change, reply);
           });
}

void refuse_unless_done(const Call& call, const Value& reply) {
  if (reply.integer == 0) return call.refuse(Status::conflict, kKeyChanged);
  call.reply({});
}

// Returns the home of the key once the change is in the audit log.
std::optional<Home> record_change(const Call& call, Bytes action) {
  std::optional<Home> home = home_for(call);
  if (!home ||
      !call.record(action, {{"key", json::bytes(call.text("key"))}, {"db", home->server.database}}))
    return std::nullopt;
  return home;
}

SeenKey seen_key_in(const Call& call) {
  SeenKey seen{.key = call.text("key"), .type = call.text("type")};
  if (const Value* const size = call.find("size"); size != nullptr && !size->is_null())
    seen.size = size->integer;
  return seen;
}

void delete_one_key(const Call& request) {
  const std::optional<Home> home = record_change(request, "delete");
  if (!home) return;
  const Call call = reporting_for_key(request, *home, "deleted a key");
  client::Words change = delete_key(*home, seen_key_in(call));
  const std::string version = call.text("version");
  if (version.empty()) return ask_home(call, *home, std::move(change), refuse_unless_done);
  const auto on_end = [call](const Result<std::optional<Page>>& different) {
    if (!different) return refuse_for_server(call, different.error());
    different->has_value() ? call.refuse(Status::conflict, kKeyChanged) : call.reply({});
  };
  run_watched(call.context.caller,
              {.home = *home,
               .key = call.text("key"),
               .is_as_seen = [version](const Page& page) { return page.version == version; },
               .change = std::move(change),
               .frees_memory = true,
               .is_careful = is_careful(call),
               .on_end = on_end});
}

void set_expiry(const Call& call) {
  const std::int64_t ttl_ms = call.number("ttl_ms", -1);
  if (ttl_ms < -1 || ttl_ms == 0)
    return call.refuse(Status::bad_request, "'ttl_ms' must be positive, or -1 for none");
  if (const std::optional<Home> home = record_change(call, "expire"))
    ask_home(ttl_ms < 0 ? call : reporting_for_key(call, *home, "set a key to expire"), *home,
             expire_key(*home, seen_key_in(call), ttl_ms), refuse_unless_done);
}

// ---- Consumer groups.

void write_pending_entry(json::Writer& out, const Value& entry) {
  if (entry.items.size() < 4) return;
  out.object({{"id", json::reply(entry.items[0])},
              {"consumer", json::reply(entry.items[1])},
              {"idle_ms", entry.items[2].integer},
              {"deliveries", entry.items[3].integer}});
}

// Asks for the pending entries of one group at a time. `shown` has the groups that are already
// done.
void add_consumer_groups(const Call& call, const Home& home, const std::vector<Value>& groups,
                         const std::vector<json::Fragment>& shown) {
  if (shown.size() == groups.size()) return call.reply_document(json::write(shown));
  const std::string name = member_of_pairs(groups[shown.size()], "name").text;
  ask_home(call, home, {"XPENDING", call.text("key"), name, "-", "+", "50"},
           [home, groups, shown, name](const Call& asked, const Value& pending) {
             const Value& group = groups[shown.size()];
             std::vector<json::Fragment> more = shown;
             more.emplace_back(
                 json::object({{"name", json::bytes(name)},
                               {"consumers", member_of_pairs(group, "consumers").integer},
                               {"pending", member_of_pairs(group, "pending").integer},
                               {"lag", json::reply(member_of_pairs(group, "lag"))},
                               {"oldest", json::list(pending.items, write_pending_entry)}}));
             add_consumer_groups(asked, home, groups, more);
           });
}

void show_consumers(const Call& call) {
  const std::optional<Home> home = home_for(call);
  if (!home) return;
  const auto on_groups = [home = *home](const Call& asked, const Value& reply) {
    std::vector<Value> groups = reply.items;
    groups.resize(std::min(groups.size(), kConsumerGroupsShown));
    add_consumer_groups(asked, home, groups, {});
  };
  ask_home(call, *home, {"TYPE", call.text("key")},
           [home = *home, on_groups](const Call& asked, const Value& type) {
             if (type.text != "stream") return asked.reply_document("[]");
             ask_home(asked, home, {"XINFO", "GROUPS", asked.text("key")}, on_groups);
           });
}

void settle_entry(const Call& call, Bytes action) {
  const Pending entry{.group = call.text("consumer_group"),
                      .id = call.text("id"),
                      .consumer = call.text("consumer")};
  if (call.find("to") != nullptr && call.text("to").empty())
    return call.refuse(Status::bad_request, "'to' must name a consumer");
  const std::optional<Home> home = home_for(call);
  if (home && call.record(action, {{"key", json::bytes(call.text("key"))},
                                   {"consumer_group", json::bytes(entry.group)},
                                   {"id", entry.id},
                                   {"db", home->server.database}}))
    ask_home(call, *home, settle_pending(*home, call.text("key"), entry, call.text("to")),
             refuse_unless_done);
}

constexpr Field kType = {"type", Type::text, true,
                         "The type as TYPE reports it. Only string, hash, set, zset, list, stream "
                         "and ReJSON-RL, which is a JSON document, can be edited."};
constexpr Field kSize = {"size", Type::number_or_null, false,
                         "If this is a number, the key must have this size."};
constexpr Field kConfirmed = {"confirmed", Type::number, false,
                              "With `careful`, 1 reads elements even if they may be huge."};
constexpr Field kRead[] = {
    kKeyField,
    kKeyGroupField,
    kDatabaseField,
    kCarefulField,
    kConfirmed,
    {"from", Type::text, false, "The `next` of the previous page."},
    {"field", Type::text, false, "Reads only this field of a hash."},
    {"path", Type::text, false,
     "Reads this value of a JSON document, such as $.users[3]. A small value is one element with "
     "JSON text. A large one has an element for each child."}};
constexpr Field kEdit[] = {
    kKeyField,
    kKeyGroupField,
    kDatabaseField,
    kType,
    kCarefulField,
    kConfirmed,
    {"name", Type::text, false,
     "A field, a member, an index, an entry ID or a path in a document. Omit it to append."},
    {"version", Type::text, false,
     "The version that was read. If it is omitted, the element must not exist."},
    {"value", Type::text, false,
     "The new value; empty for a set, and JSON text for a document. If it is omitted, the element "
     "is removed."},
    {"fields", Type::texts, false,
     "Instead of `value`, for a new stream entry: field, value, ..."}};
constexpr Field kDelete[] = {
    kKeyField,
    kKeyGroupField,
    kDatabaseField,
    kCarefulField,
    kType,
    kSize,
    {"version", Type::text, false, "If given, the key must have this version."}};
constexpr Field kWhole[] = {kKeyField, kKeyGroupField, kDatabaseField};
constexpr Field kConsumers = {"consumer_group", Type::text, true,
                              "The name of the consumer group."};
constexpr Field kEntry = {"id", Type::text, true, "The ID of a pending entry."};
constexpr Field kConsumer = {"consumer", Type::text, true,
                             "The consumer that must still own the entry."};
constexpr Field kAcknowledge[] = {kKeyField,  kKeyGroupField, kDatabaseField,
                                  kConsumers, kEntry,         kConsumer};
constexpr Field kClaim[] = {kKeyField,
                            kKeyGroupField,
                            kDatabaseField,
                            kConsumers,
                            kEntry,
                            kConsumer,
                            {"to", Type::text, true, "The consumer that receives the entry."}};
constexpr Field kExpire[] = {
    kKeyField,
    kKeyGroupField,
    kDatabaseField,
    kType,
    kSize,
    {"ttl_ms", Type::number, true, "The time to live in milliseconds, or -1 for no expiry."}};

constexpr Route kValueRoutes[] = {
    {"POST", "/api/data/read", Role::read, "Returns a key with one page of its elements.", kRead,
     read_key},
    {"POST", "/api/data/edit", Role::edit,
     "Changes an element unless it has changed since it was read.", kEdit, edit},
    {"POST", "/api/data/delete", Role::edit, "Deletes a key.", kDelete, delete_one_key},
    {"POST", "/api/data/expire", Role::edit, "Sets when a key expires.", kExpire, set_expiry},
    {"POST", "/api/stream/groups", Role::read, "Returns the consumer groups of a stream.", kWhole,
     show_consumers},
    {"POST", "/api/stream/acknowledge", Role::edit, "Acknowledges a pending entry.", kAcknowledge,
     [](const Call& call) { settle_entry(call, "acknowledge"); }},
    {"POST", "/api/stream/claim", Role::edit, "Gives a pending entry to another consumer.", kClaim,
     [](const Call& call) { settle_entry(call, "claim"); }},
};

}  // namespace

std::optional<Homes> homes_for(const Call& call) {
  const ApiContext& context = call.context;
  const std::int64_t database = call.number("db", context.caller.database());
  if (database < 0 || database > std::numeric_limits<std::int32_t>::max()) {
    call.refuse(Status::bad_request, "'db' must be the number of a database");
    return std::nullopt;
  }
  if (context.maps != nullptr && database != 0) {
    call.refuse(Status::bad_request, "sharded groups have only database 0");
    return std::nullopt;
  }
  return Homes{.survey = context.board.survey(),
               .map = context.maps == nullptr ? nullptr : &context.maps->map(),
               .database = database};
}

std::optional<Home> home_for(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return std::nullopt;
  Result<Home> home = homes->of_key(call.text("key"), call.text("group"));
  if (home) return *std::move(home);
  call.refuse(Status::conflict, home.error().describe());
  return std::nullopt;
}

void refuse_for_server(const Call& call, const Error& error) {
  const bool is_conflict = error.text() == kSlotMoves || error.text() == kKeyChanged;
  call.refuse(is_conflict ? Status::conflict : Status::bad_gateway, error.describe());
}

const Value& member_of_pairs(const Value& pairs, Bytes name) {
  static const Value none;
  for (std::size_t i = 0; i + 1 < pairs.items.size(); i += 2)
    if (pairs.items[i].text == name) return pairs.items[i + 1];
  return none;
}

std::span<const Route> data_routes() {
  static const std::vector<Route> routes = [] {
    std::vector<Route> all;
    for (const auto table : {key_list_routes(), std::span<const Route>(kValueRoutes),
                             export_routes(), index_routes(), series_routes()})
      all.insert(all.end(), table.begin(), table.end());
    return all;
  }();
  return routes;
}

}  // namespace banyan::dashboard
