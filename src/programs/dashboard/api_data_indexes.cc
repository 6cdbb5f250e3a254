// The routes that list the search indexes and query one of them.
#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <memory>

#include "programs/dashboard/api_data.h"
#include "programs/dashboard/index_calls.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;
using http::Status;
using resp::Value;

constexpr std::int64_t kIndexPageSize = 25;
constexpr std::size_t kShownFieldsMax = 16, kShownValueBytesMax = 200;

struct IndexRequest {
  Call call;
  IndexScope scope;
  std::int64_t offset;

  std::vector<std::string> unheard() const { return unheard_origins(call.context, scope); }
};

std::optional<IndexRequest> index_request_in(const Call& call) {
  const std::optional<Homes> homes = homes_for(call);
  if (!homes) return std::nullopt;
  const std::int64_t offset = call.number("offset", 0);
  if (offset >= 0) return IndexRequest{call, {homes->database, call.text("group")}, offset};
  call.refuse(Status::bad_request, "'offset' must not be negative");
  return std::nullopt;
}

// Returns whether the reply is an error, with which the call has then been answered.
bool refuse_failed_search(const Call& call, const Result<Value>& reply) {
  if (reply && !reply->is_error()) return false;
  if (!reply) {
    call.refuse(Status::bad_gateway, reply.error().describe());
  } else if (reply->text.starts_with("ERR unknown command")) {
    call.refuse(Status::bad_gateway,
                "A server has no search commands. Indexes require Banyan or Redis 8.");
  } else {
    call.refuse(Status::bad_gateway, reply->text);
  }
  return true;
}

// ---- The list.

// In RESP2, FT.INFO gives some numbers as text.
std::optional<double> figure_in_info(const Value& info, Bytes name) {
  const Value& value = member_of_pairs(info, name);
  if (value.kind == Value::Kind::integer) return static_cast<double>(value.integer);
  if (!value.is_text()) return std::nullopt;
  return std::strtod(value.text.c_str(), nullptr);
}

std::optional<std::int64_t> count_in_info(const Value& info, Bytes name, double unit = 1) {
  return figure_in_info(info, name).transform([unit](double figure) -> std::int64_t {
    return std::llround(figure * unit);
  });
}

void write_index_field(json::Writer& out, const Value& field) {
  out.object({{"name", json::bytes(member_of_pairs(field, "attribute").text)},
              {"path", json::bytes(member_of_pairs(field, "identifier").text)},
              {"type", member_of_pairs(field, "type").text}});
}

void write_index(json::Writer& out, Bytes name, const Value& info, const Value& aliases) {
  if (info.is_error()) return out.object({{"name", json::bytes(name)}, {"error", info.text}});
  const Value& rule = member_of_pairs(info, "index_definition");
  const Value& errors = member_of_pairs(info, "Index Errors");
  const std::optional<std::int64_t> failures = count_in_info(info, "hash_indexing_failures");
  const auto last = [&](Bytes what) {
    return failures.value_or(0) == 0 ? Bytes() : Bytes(member_of_pairs(errors, what).text);
  };
  const auto write_text = [](json::Writer& to, const Value& each) {
    to.value(json::bytes(each.text));
  };
  out.object({{"name", json::bytes(name)},
              {"aliases", json::list(aliases.items, write_text)},
              {"key_type", member_of_pairs(rule, "key_type").text},
              {"prefixes", json::list(member_of_pairs(rule, "prefixes").items, write_text)},
              {"fields", json::list(member_of_pairs(info, "attributes").items, write_index_field)},
              {"documents", count_in_info(info, "num_docs")},
              {"bytes", count_in_info(info, "total_index_memory_sz_mb", 1 << 20)},
              {"is_indexing", count_in_info(info, "indexing").value_or(0) != 0},
              {"percent", std::floor(100 * figure_in_info(info, "percent_indexed").value_or(1))},
              {"failures", failures},
              {"last_error", last("last indexing error")},
              {"last_error_key", json::bytes(last("last indexing error key"))}});
}

struct IndexListing {
  IndexRequest request;
  std::vector<std::string> unheard;
  std::size_t total = 0;
  std::vector<std::string> names = {};         // those of the page
  std::vector<json::Fragment> described = {};  // those that FT.INFO has answered for
};

// An error that concerns one index, such as a missing permission, does not hide the others.
void describe_next_index(const std::shared_ptr<IndexListing>& listing) {
  const IndexRequest& request = listing->request;
  const std::size_t done = listing->described.size();
  if (done == listing->names.size())
    return request.call.reply({{"db", request.scope.database},
                               {"total", listing->total},
                               {"page_size", kIndexPageSize},
                               {"unheard", listing->unheard},
                               {"indexes", listing->described}});
  const auto on_info = [listing, done](const Result<Value>& info) {
    if (!info || (info->is_error() && info->text.starts_with("TRYAGAIN")))
      return (void)refuse_failed_search(listing->request.call, info);
    // Redis before 8.10 refuses the command, and shows no aliases.
    call_indexes(listing->request.call.context, listing->request.scope,
                 {"FT.ALIASLIST", listing->names[done]},
                 [listing, done, info = *info](const Result<Value>& aliases) {
                   if (!aliases) return (void)refuse_failed_search(listing->request.call, aliases);
                   listing->described.emplace_back([&](json::Writer& out) {
                     write_index(out, listing->names[done], info, *aliases);
                   });
                   describe_next_index(listing);
                 });
  };
  call_indexes(request.call.context, request.scope, {"FT.INFO", listing->names[done]}, on_info);
}

void list_indexes(const Call& call) {
  const std::optional<IndexRequest> request = index_request_in(call);
  if (!request) return;
  const auto listing = std::make_shared<IndexListing>(IndexListing{*request, request->unheard()});
  call_indexes(call.context, request->scope, {"FT._LIST"}, [listing](const Result<Value>& reply) {
    if (refuse_failed_search(listing->request.call, reply)) return;
    std::vector<Bytes> all;
    for (const Value& name : reply->items) all.emplace_back(name.text);
    std::ranges::sort(all);
    const std::int64_t first = std::min(listing->request.offset, std::ssize(all));
    const std::int64_t end = std::min(first + kIndexPageSize, std::ssize(all));
    listing->total = all.size();
    listing->names = {all.begin() + first, all.begin() + end};
    describe_next_index(listing);
  });
}

// ---- Queries.

// A value is cut between two characters, so that a text remains one.
void write_hit_values(json::Writer& out, const Value& hit, const std::vector<std::string>& fields) {
  out.value(json::list(fields, [&](json::Writer& to, const std::string& field) {
    const Value& value = member_of_pairs(hit, field);
    if (!value.is_text()) return to.value(nullptr);
    std::size_t size = std::min(value.text.size(), kShownValueBytesMax);
    for (int i = 0; i < 3 && size < value.text.size() && (value.text[size] & 0xc0) == 0x80; ++i)
      --size;
    to.object({{"value", json::bytes(Bytes(value.text).substr(0, size))},
               {"is_cut", size < value.text.size()}});
  }));
}

void query_index(const Call& call) {
  const std::optional<IndexRequest> request = index_request_in(call);
  if (!request) return;
  std::vector<std::string> fields;
  if (const Value* const given = call.find("fields"))
    for (const Value& field : given->items) fields.push_back(field.text);
  if (fields.size() > kShownFieldsMax)
    return call.refuse(Status::bad_request,
                       fmt::format("'fields' may have at most {} names", kShownFieldsMax));
  const auto on_hits = [call, fields, unheard = request->unheard()](const Result<Value>& reply) {
    if (refuse_failed_search(call, reply)) return;
    if (reply->items.empty())
      return call.refuse(Status::bad_gateway, "the reply to FT.SEARCH has no total");
    std::vector<Bytes> keys;
    std::vector<json::Fragment> values;
    for (const Value& item : std::span(reply->items).subspan(1))
      if (item.is_text())
        keys.emplace_back(item.text);
      else
        values.emplace_back([&](json::Writer& out) { write_hit_values(out, item, fields); });
    call.reply({{"total", reply->items[0].integer},
                {"page_size", kIndexPageSize},
                {"unheard", unheard},
                {"keys", json::list_of_bytes(keys)},
                {"values", values}});
  };
  client::Words words{"FT.SEARCH",
                      call.text("index"),
                      call.text("query"),
                      "LIMIT",
                      std::to_string(request->offset),
                      std::to_string(kIndexPageSize),
                      "RETURN",
                      std::to_string(3 * fields.size())};
  // A field may itself be called AS.
  for (const std::string& field : fields) words.insert(words.end(), {field, "AS", field});
  call_indexes(call.context, request->scope, std::move(words), on_hits);
}

constexpr Field kIndexGroup = {
    "group", Type::text, false,
    "One of several groups without slots. The default is to combine all of them, as in a ring."};
constexpr Field kIndexOffset = {"offset", Type::number, false,
                                "The number of results that come before this page."};
constexpr Field kIndexList[] = {kDatabaseField, kIndexGroup, kIndexOffset};
constexpr Field kIndexQuery[] = {
    {"index", Type::text, true, "The name of the index."},
    {"query", Type::text, true, "The query, as for FT.SEARCH."},
    {"fields", Type::texts, false, "The fields whose first 200 bytes are returned for each key."},
    kDatabaseField,
    kIndexGroup,
    kIndexOffset};

constexpr Route kIndexRoutes[] = {
    {"POST", "/api/indexes", Role::read,
     "Returns one page of the search indexes, with their definitions and figures.", kIndexList,
     list_indexes},
    {"POST", "/api/indexes/query", Role::read,
     "Returns the number of keys that match a query, and one page of their names and values.",
     kIndexQuery, query_index},
};

}  // namespace

std::span<const Route> index_routes() { return kIndexRoutes; }

}  // namespace banyan::dashboard
