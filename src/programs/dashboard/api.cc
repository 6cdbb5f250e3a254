#include "programs/dashboard/api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "json/reader.h"

namespace banyan::dashboard {
namespace {

using http::Status;
using resp::Value;

const Route* find_route(Bytes method, Bytes path) {
  for (const std::span<const Route> table : route_tables())
    for (const Route& each : table)
      if (path == each.path && method == each.method) return &each;
  return nullptr;
}

bool has_type(const Value& value, Field::Type type) {
  switch (type) {
    case Field::Type::text:
      return value.kind == Value::Kind::bulk;
    case Field::Type::number:
      return value.kind == Value::Kind::integer;
    case Field::Type::number_or_null:
      return value.kind == Value::Kind::integer || value.is_null();
    case Field::Type::texts:
      return value.kind == Value::Kind::array &&
             std::ranges::all_of(value.items,
                                 [](const Value& each) { return each.kind == Value::Kind::bulk; });
  }
  return false;
}

Result<Value> read_body(Bytes text, std::span<const Field> fields) {
  Value body = Value::of_items(Value::Kind::map, {});
  if (!text.empty()) {
    TRY_IN(body, json::read(text), "the request body");
  }
  if (body.kind != Value::Kind::map) return fail("the request body must be a JSON object");
  for (std::size_t i = 0; i < body.items.size(); i += 2) {
    const auto field = std::ranges::find_if(
        fields, [&](const Field& each) { return body.items[i].text == each.name; });
    if (field == fields.end()) return fail(fmt::format("unknown field '{}'", body.items[i].text));
    if (!has_type(body.items[i + 1], field->type))
      return fail(fmt::format("the field '{}' has the wrong type", field->name));
  }
  for (const Field& field : fields) {
    const bool is_given =
        std::ranges::any_of(body.items, [&](const Value& each) { return each.text == field.name; });
    if (field.is_needed && !is_given)
      return fail(fmt::format("the field '{}' is required", field.name));
  }
  return body;
}

}  // namespace

std::span<const std::span<const Route>> route_tables() {
  static const std::array tables = {
      state_routes(), operation_routes(), slot_routes(), data_routes(),    node_routes(),
      proxy_routes(), group_routes(),     load_routes(), program_routes(), action_routes()};
  return tables;
}

const Value* Call::find(Bytes name) const {
  for (std::size_t i = 0; i < body.items.size(); i += 2)
    if (body.items[i].text == name) return &body.items[i + 1];
  return nullptr;
}

std::string Call::text(Bytes name) const {
  const Value* value = find(name);
  return value == nullptr ? std::string() : value->text;
}

std::int64_t Call::number(Bytes name, std::int64_t otherwise) const {
  const Value* value = find(name);
  return value == nullptr ? otherwise : value->integer;
}

void Call::reply(json::Members members) const { reply_document(json::write_object(members)); }

void Call::reply_document(std::string document, Status status) const {
  answer({.status = status, .body = std::move(document), .type = "application/json"});
}

void Call::refuse(Status status, Bytes why, json::Members more) const {
  const auto refusal = [&](json::Writer& out) {
    out.begin_object();
    out.member("error", why);
    out.members(more);
    out.end_object();
  };
  reply_document(json::write(refusal) + '\n', status);
}

void Call::finish(const Result<>& kept) const {
  if (kept) return reply({});
  const bool is_known = kept.error().code() != Errc::timed_out;
  const std::string outcome = is_known ? "cannot record the change in the store: "
                                       : "The store did not confirm the change, so the operation "
                                         "may still start; check the Activity page. Cause: ";
  refuse(Status::unavailable, outcome + kept.error().describe());
}

bool Call::record(Bytes action, json::Members more) const {
  const Result<> written = context.audit.write(user.name, from, action, more);
  if (!written)
    refuse(Status::unavailable, "cannot write the audit log: " + written.error().describe());
  return written.has_value();
}

bool run_api(ApiContext& context, const User& user, const http::Request& request,
             const Address& from, const http::Server::Answer& answer) {
  if (!request.path.starts_with("/api/")) return false;
  Call call{.context = context,
            .user = user,
            .from = from.host,
            .body = {},
            .answer = answer,
            .login = std::string(request.authorization)};
  const Bytes method = request.method == "HEAD" ? Bytes("GET") : request.method;
  const Route* route = find_route(method, request.path);
  if (route == nullptr) {
    call.refuse(Status::not_found, fmt::format("unknown route {} {}", method, request.path));
  } else if (user.role < route->role) {
    call.refuse(Status::forbidden,
                fmt::format("this request requires the role {}", name_of(route->role)));
  } else if (Result<Value> body = read_body(request.body, route->fields); !body) {
    call.refuse(Status::bad_request, body.error().describe());
  } else {
    call.body = *std::move(body);
    if (route->answerer == Answerer::leader && !context.store.leads()) {
      pass_on(call, *route, request);
    } else {
      route->run(call);
    }
  }
  return true;
}

}  // namespace banyan::dashboard
