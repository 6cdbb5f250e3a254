#include "sim/worlds/operator/fake_api.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/take_until.h"

namespace banyan::sim {
namespace {

using kubernetes::at;
using kubernetes::fragment_of;
using kubernetes::name_of;
using kubernetes::Object;
using kubernetes::object_of;
using kubernetes::uid_of;

HttpResponse reply_with(const Object& object) {
  return {200, {}, json::write(fragment_of(object))};
}

HttpResponse refusal(int status, Bytes message) {
  return {status, {}, json::write_object({{"message", message}})};
}

std::string owner_of(const Object& object) {
  const std::vector<Object>& owners = at(object, "metadata.ownerReferences").items;
  return owners.empty() ? "" : at(owners.front(), "uid").text;
}

bool violates(const Object& preconditions, const Object& object) {
  return std::ranges::any_of(std::array{"uid", "resourceVersion"}, [&](Bytes key) {
    return !at(preconditions, key).text.empty() &&
           at(preconditions, key) != at(object, "metadata", key);
  });
}

}  // namespace

void merge_into(Object& into, const Object& patch) {
  if (patch.kind != Object::Kind::map) {
    into = patch;
    return;
  }
  if (into.kind != Object::Kind::map) into = Object::of_items(Object::Kind::map, {});
  for (std::size_t i = 0; i + 1 < patch.items.size(); i += 2) {
    std::size_t place = 0;
    while (place < into.items.size() && into.items[place] != patch.items[i]) place += 2;
    if (place == into.items.size()) into.items.insert(into.items.end(), {patch.items[i], {}});
    merge_into(into.items[place + 1], patch.items[i + 1]);
    const auto entry = into.items.begin() + static_cast<std::ptrdiff_t>(place);
    if (entry[1].is_null()) into.items.erase(entry, entry + 2);
  }
}

void merge_into(Object& into, Bytes key, json::Members members) {
  merge_into(into, object_of(json::write_object({{key, json::object(members)}})));
}

const Object* FakeApi::find(const kubernetes::Kind& kind, const std::string& name) {
  const auto found = all(kind).find(name);
  return found == all(kind).end() ? nullptr : &found->second;
}

Object FakeApi::write(Bytes plural, Object object) {
  const std::string name = name_of(object);
  Object& stored = objects_[std::string(plural)][name];
  if (kubernetes::covers(stored, object) && kubernetes::covers(object, stored)) return stored;
  const bool has_changed = !kubernetes::covers(at(stored, "spec"), at(object, "spec")) ||
                           !kubernetes::covers(at(object, "spec"), at(stored, "spec"));
  const std::string number = std::to_string(++last_number_);
  merge_into(object, "metadata",
             {{"namespace", "space"},
              {"uid", stored.is_null() ? number : uid_of(stored)},
              {"resourceVersion", number},
              {"generation", at(stored, "metadata.generation").integer + (has_changed ? 1 : 0)}});
  stored = std::move(object);
  on_change(plural, name);
  return stored;
}

void FakeApi::change(const kubernetes::Kind& kind, const std::string& name, Bytes key,
                     json::Members members) {
  Object object = all(kind).at(name);
  merge_into(object, key, members);
  write(kind.plural, std::move(object));
}

void FakeApi::erase(Bytes plural, const std::string& name) {
  on_change(plural, name);
  objects_[std::string(plural)].erase(name);
}

void FakeApi::remove(Bytes plural, const std::string& name) {
  for (const kubernetes::Kind* kind : {&kubernetes::kPod, &kubernetes::kClaim})
    if (kind->plural == plural)
      return change(*kind, name, "metadata", {{"deletionTimestamp", "now"}});
  erase(plural, name);
}

void FakeApi::orphan_dependents_of(const std::string& uid) {
  for (auto& [plural, objects] : objects_)
    for (auto [name, object] : objects)
      if (owner_of(object) == uid) {
        merge_into(object, "metadata", {{"ownerReferences", nullptr}});
        write(plural, std::move(object));
      }
}

void FakeApi::collect_garbage() {
  std::set<std::string> uids = {""};
  for (const auto& [plural, objects] : objects_)
    for (const auto& [name, object] : objects) uids.insert(uid_of(object));
  std::vector<std::pair<Bytes, std::string>> garbage;
  for (const auto& [plural, objects] : objects_)
    for (const auto& [name, object] : objects)
      if (!uids.contains(owner_of(object)) && !kubernetes::is_deleted(object))
        garbage.emplace_back(plural, name);
  for (const auto& [plural, name] : garbage) remove(plural, name);
}

// The body replaces all that the controllers have not set.
HttpResponse FakeApi::apply(Bytes plural, Object body) {
  const Objects& objects = objects_[std::string(plural)];
  if (const auto found = objects.find(name_of(body)); found != objects.end()) {
    const Object& stored = found->second;
    if (at(stored, "spec.volumeClaimTemplates") != at(body, "spec.volumeClaimTemplates"))
      return refusal(422, "the claim templates cannot be changed");
    merge_into(body,
               object_of(json::write_object({{"status", fragment_of(at(stored, "status"))}})));
    for (const Bytes key : {"namespace", "uid", "resourceVersion", "generation"})
      merge_into(body, "metadata", {{key, fragment_of(at(stored, "metadata", key))}});
    if (!at(stored, "spec.clusterIP").is_null())
      merge_into(body, "spec", {{"clusterIP", at(stored, "spec.clusterIP").text}});
  }
  return reply_with(write(plural, std::move(body)));
}

HttpResponse FakeApi::answer(const HttpRequest& request) {
  constexpr Bytes kSpace = "/namespaces/space/";
  Bytes rest = Bytes(request.url).substr(request.url.find(kSpace) + kSpace.size());
  rest = rest.substr(0, rest.find('?'));
  const Bytes plural = take_until(rest, '/');
  const std::string name(take_until(rest, '/'));
  const Objects& objects = objects_[std::string(plural)];
  if (request.method == "GET" && name.empty())
    return {200, {}, json::write_object({{"items", json::list(objects, [](auto& out, auto& entry) {
                                            out.value(fragment_of(entry.second));
                                          })}})};
  if (plural == "events") return reply_with({});
  const Object body = request.body.empty() ? Object() : object_of(request.body);
  if (request.method == "POST")
    return objects.contains(name_of(body)) ? refusal(409, "it exists")
                                           : reply_with(write(plural, body));
  if (request.url.contains("fieldManager")) return apply(plural, body);
  const auto found = objects.find(name);
  if (found == objects.end()) return refusal(404, "it does not exist");
  Object object = found->second;
  if (violates(at(body, "metadata"), object) || violates(at(body, "preconditions"), object))
    return refusal(409, "it has changed");
  if (request.method == "PATCH") {
    merge_into(object, body);
    return reply_with(write(plural, std::move(object)));
  }
  if (at(body, "propagationPolicy").text == "Orphan") orphan_dependents_of(uid_of(object));
  if (request.method == "DELETE") remove(plural, name);
  return reply_with(object);
}

}  // namespace banyan::sim
