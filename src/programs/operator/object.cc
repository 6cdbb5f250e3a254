#include "programs/operator/object.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "base/take_until.h"
#include "deploy/quantity.h"
#include "deploy/tree.h"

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

template <class Map>
json::Fragment fragment_of_map(const Map& map) {
  return json::Fragment([&](json::Writer& out) {
    out.begin_object();
    for (const auto& [name, value] : map) out.member(name, value);
    out.end_object();
  });
}

bool covers_in(const Object& present, const Object& wanted, bool has_quantities) {
  if (wanted.kind == Object::Kind::array)
    return std::ranges::equal(present.items, wanted.items, [&](const Object& a, const Object& b) {
      return covers_in(a, b, has_quantities);
    });
  if (wanted.kind != Object::Kind::map) {
    if (has_quantities && bytes_in(wanted) != 0) return bytes_in(present) == bytes_in(wanted);
    return present.text == wanted.text && present.integer == wanted.integer &&
           present.real == wanted.real && present.items.empty();
  }
  for (std::size_t i = 0; i + 1 < wanted.items.size(); i += 2) {
    const std::string& key = wanted.items[i].text;
    const Object &its = json::member(present, key), &ours = wanted.items[i + 1];
    if (!covers_in(its, ours, has_quantities || key == "resources") ||
        (key == "selector" && its.items.size() != ours.items.size()))
      return false;
  }
  return true;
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

const Object& condition_in(const Object& object, Bytes type) {
  static const Object none;
  for (const Object& condition : at(object, "status.conditions").items)
    if (at(condition, "type").text == type) return condition;
  return none;
}

Texts texts_of(const Object& map) {
  Texts texts;
  for (std::size_t i = 0; i + 1 < map.items.size(); i += 2)
    texts[map.items[i].text] = map.items[i + 1].text;
  return texts;
}

json::Fragment fragment_of(const Object& value) {
  return json::Fragment([&](json::Writer& out) { write_value(out, value); });
}

json::Fragment fragment_of(const Texts& texts) { return fragment_of_map(texts); }

json::Fragment fragment_of(const std::map<std::string, json::Fragment>& members) {
  return fragment_of_map(members);
}

Object object_of(Bytes own_json) {
  Result<Object> object = json::read_foreign(own_json);
  CHECK(object.has_value());
  return *std::move(object);
}

bool covers(const Object& present, const Object& wanted) {
  return covers_in(present, wanted, false);
}

double bytes_in(Bytes quantity) { return deploy::parse_quantity(quantity).value_or(0); }

double bytes_in(const Object& quantity) { return bytes_in(deploy::tree_of(quantity).text); }

std::string timestamp_of(UnixMs time) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(time / 1000)));
}

}  // namespace banyan::kubernetes
