#include "programs/operator/api.h"

#include <fmt/format.h>

#include "base/take_until.h"

namespace banyan::kubernetes {
namespace {

void write_value(json::Writer& out, const Object& value) {
  using Type = Object::Kind;
  if (value.kind == Type::map) {
    out.begin_object();
    for (std::size_t i = 0; i + 1 < value.items.size(); i += 2)
      out.member(value.items[i].text,
                 [&](json::Writer& inner) { write_value(inner, value.items[i + 1]); });
    return out.end_object();
  }
  if (value.kind == Type::array) return out.value(json::list(value.items, write_value));
  if (value.kind == Type::integer) return out.value(value.integer);
  if (value.kind == Type::boolean) return out.value(value.integer != 0);
  if (value.kind == Type::real) return out.value(value.real);
  return value.is_null() ? out.value(nullptr) : out.value(Bytes(value.text));
}

}  // namespace

const Object& at(const Object& object, Bytes path) {
  const Object* value = &object;
  while (!path.empty()) value = &json::member(*value, take_until(path, '.'));
  return *value;
}

const Object& at(const Object& object, Bytes path, Bytes key) {
  return json::member(at(object, path), key);
}

json::Fragment fragment_of(const Object& value) {
  return json::Fragment([&](json::Writer& out) { write_value(out, value); });
}

Result<Object> Api::request(Bytes method, const Kind& kind, Bytes rest, Bytes type,
                            std::string body) const {
  HttpRequest request{
      .method = std::string(method),
      .url = fmt::format("/{}/{}{}/{}{}", kind.version.contains('/') ? "apis" : "api", kind.version,
                         space_.empty() ? "" : "/namespaces/" + space_, kind.plural, rest),
      .headers = {{"Accept", "application/json"}},
      .body = std::move(body)};
  if (!type.empty()) request.headers.push_back({"Content-Type", std::string(type)});
  TRY_IN(const HttpResponse response, send_(std::move(request)),
         "The API server cannot be reached");
  if (response.status == 404 && method != "POST" && method != "PATCH" && rest.starts_with('/'))
    return Object();
  Result<Object> object = json::read_foreign(response.body);
  if (response.status / 100 == 2) return object;
  return fail(fmt::format("The API server refuses {} {} with status {}: {}", method, kind.plural,
                          response.status, object ? at(*object, "message").text : "no reason"));
}

Result<Object> Api::get(const Kind& kind, Bytes name) const {
  return request("GET", kind, fmt::format("/{}", name));
}

Result<std::vector<Object>> Api::list(const Kind& kind, Bytes label_selector) const {
  TRY(const Object all,
      request("GET", kind,
              label_selector.empty() ? "" : fmt::format("?labelSelector={}", label_selector)));
  return at(all, "items").items;
}

Result<> Api::create(const Kind& kind, std::string body) const {
  TRY_DO(request("POST", kind, "", "application/json", std::move(body)));
  return {};
}

Result<> Api::apply(const Kind& kind, Bytes name, std::string body) const {
  TRY_DO(request("PATCH", kind, fmt::format("/{}?fieldManager=banyan-operator&force=true", name),
                 "application/apply-patch+yaml", std::move(body)));
  return {};
}

Result<> Api::patch(const Kind& kind, Bytes name, std::string body) const {
  TRY_DO(request("PATCH", kind, fmt::format("/{}", name), "application/merge-patch+json",
                 std::move(body)));
  return {};
}

Result<> Api::remove(const Kind& kind, const Object& object) const {
  TRY_DO(request("DELETE", kind, "/" + name_of(object), "application/json",
                 json::write_object(
                     {{"preconditions", json::object({{"uid", at(object, "metadata.uid").text}})},
                      {"propagationPolicy", "Background"}})));
  return {};
}

}  // namespace banyan::kubernetes
