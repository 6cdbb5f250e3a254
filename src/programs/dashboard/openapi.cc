// The description of the API in OpenAPI 3, made from its routes.
#include <fmt/format.h>

#include "json/writer.h"
#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

using json::array;
using json::object;

void write_type(json::Writer& out, Field::Type type) {
  constexpr Bytes kBytesSchema = "#/components/schemas/Bytes";
  switch (type) {
    case Field::Type::text:
      return out.object({{"$ref", kBytesSchema}});
    case Field::Type::number:
      return out.object({{"type", "integer"}});
    case Field::Type::number_or_null:
      return out.object({{"type", "integer"}, {"nullable", true}});
    case Field::Type::texts:
      return out.object({{"type", "array"}, {"items", object({{"$ref", kBytesSchema}})}});
  }
}

void write_properties(json::Writer& out, std::span<const Field> fields) {
  out.begin_object();
  for (const Field& field : fields) {
    const auto type = [&](json::Writer& to) { write_type(to, field.type); };
    out.member(field.name, object({{"description", field.summary}, {"allOf", array({type})}}));
  }
  out.end_object();
}

void write_body_schema(json::Writer& out, std::span<const Field> fields) {
  std::vector<Bytes> needed;
  for (const Field& field : fields)
    if (field.is_needed) needed.emplace_back(field.name);
  out.begin_object();
  out.members({{"type", "object"},
               {"additionalProperties", false},
               {"properties", [&](json::Writer& to) { write_properties(to, fields); }}});
  if (!needed.empty()) out.member("required", needed);
  out.end_object();
}

// Returns the member "content" of a request or a response.
json::Fragment content_with(const json::Item& schema) {
  return json::Fragment(object({{"application/json", object({{"schema", schema}})}}));
}

void write_operation(json::Writer& out, const Route& route) {
  out.begin_object();
  out.member("summary", route.summary);
  out.member("description", fmt::format("Needs the role {}.", name_of(route.role)));
  if (Bytes(route.method) == "POST") {
    const auto schema = [&](json::Writer& to) { write_body_schema(to, route.fields); };
    out.member("requestBody", object({{"required", true}, {"content", content_with(schema)}}));
  }
  out.member("responses",
             object({{"200", object({{"description", "Done."}})},
                     {"default", object({{"$ref", "#/components/responses/Error"}})}}));
  out.end_object();
}

void write_paths(json::Writer& out) {
  out.begin_object();
  for (const std::span<const Route> table : route_tables())
    for (const Route& route : table) {
      const auto operation = [&](json::Writer& to) { write_operation(to, route); };
      out.member(route.path, object({{lower(route.method), operation}}));
    }
  out.end_object();
}

void write_components(json::Writer& out) {
  const json::Fragment login(object({{"type", "http"}, {"scheme", "basic"}}));
  const json::Fragment text(object({{"type", "string"}}));
  const json::Fragment hex(object(
      {{"type", "object"}, {"required", array({"hex"})}, {"properties", object({{"hex", text}})}}));
  const json::Fragment bytes(
      object({{"description",
               "A text, or an object with the hexadecimal digits of bytes that are not UTF-8."},
              {"oneOf", array({text, hex})}}));
  const json::Fragment refusal(
      object({{"type", "object"}, {"properties", object({{"error", text}})}}));
  const json::Fragment error(object({{"description", "The request failed; `error` has the reason."},
                                     {"content", content_with(refusal)}}));
  out.object({{"securitySchemes", object({{"login", login}})},
              {"schemas", object({{"Bytes", bytes}})},
              {"responses", object({{"Error", error}})}});
}

}  // namespace

std::string describe_api() {
  return json::write_object({{"openapi", "3.0.3"},
                             {"info", object({{"title", "banyan-dashboard"}, {"version", "1"}})},
                             {"security", array({object({{"login", array({})}})})},
                             {"paths", &write_paths},
                             {"components", &write_components}});
}

}  // namespace banyan::dashboard
