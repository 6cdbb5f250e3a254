// The description of the API in OpenAPI 3, made from its routes.
#include <fmt/format.h>

#include <functional>
#include <map>

#include "programs/dashboard/api.h"
#include "programs/dashboard/core/json.h"

namespace banyan::dashboard {
namespace {

const char* schema_of(Field::Type type) {
  switch (type) {
    case Field::Type::text:
      return R"("$ref":"#/components/schemas/Bytes")";
    case Field::Type::number:
      return R"("type":"integer")";
    case Field::Type::texts:
      return R"("type":"array","items":{"$ref":"#/components/schemas/Bytes"})";
  }
  return "";
}

std::string write_body(std::span<const Field> fields) {
  std::vector<std::string> properties, needed;
  for (const Field& field : fields) {
    properties.push_back(fmt::format(R"({}:{{"description":{},"allOf":[{{{}}}]}})",
                                     json_text(field.name), json_text(field.summary),
                                     schema_of(field.type)));
    if (field.is_needed) needed.push_back(json_text(field.name));
  }
  const std::string members = json_list(properties, std::identity());
  return fmt::format(
      R"("requestBody":{{"required":true,"content":{{"application/json":{{"schema":)"
      R"({{"type":"object","additionalProperties":false,"properties":{{{}}}{}}}}}}}}},)",
      Bytes(members).substr(1, members.size() - 2),
      needed.empty() ? "" : R"(,"required":)" + json_list(needed, std::identity()));
}

std::string write_route(const Route& route) {
  const bool is_post = Bytes(route.method) == "POST";
  return fmt::format(R"("{}":{{"summary":{},"description":"Needs the role {}.",{}"responses":)"
                     R"({{"200":{{"description":"Done."}},)"
                     R"("default":{{"$ref":"#/components/responses/Error"}}}}}})",
                     is_post ? "post" : "get", json_text(route.summary), name_of(route.role),
                     is_post ? write_body(route.fields) : "");
}

}  // namespace

std::string describe_api() {
  std::string paths;
  for (const std::span<const Route> table : route_tables())
    for (const Route& route : table)
      paths += fmt::format("{}{}:{{{}}}", paths.empty() ? "" : ",", json_text(route.path),
                           write_route(route));
  return R"({"openapi":"3.0.3","info":{"title":"banyan-dashboard","version":"1"},)"
         R"("security":[{"login":[]}],"paths":{)" +
         paths +
         R"(},"components":{"securitySchemes":{"login":{"type":"http","scheme":"basic"}},)"
         R"("schemas":{"Bytes":{"description":"A text, or bytes that are none.",)"
         R"("oneOf":[{"type":"string"},{"type":"object","required":["hex"],)"
         R"("properties":{"hex":{"type":"string"}}}]}},)"
         R"("responses":{"Error":{"description":"What is wrong.","content":{"application/json":)"
         R"({"schema":{"type":"object","properties":{"error":{"type":"string"}}}}}}}}})";
}

}  // namespace banyan::dashboard
