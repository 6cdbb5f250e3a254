#include "programs/operator/inventory.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::kubernetes {

Result<> Inventory::read() {
  for (const Kind* kind : kListedKinds) TRY_DO(read(*kind));
  return {};
}

Result<> Inventory::read(const Kind& kind) {
  TRY(std::vector<Object> listed,
      api_.list(kind, fmt::format("labelSelector={}%3D{}", kResourceLabel, owner_.name())));
  if (&kind != &kPod && &kind != &kClaim)
    std::erase_if(listed,
                  [&](const Object& its) { return !owner_.owns(its) && !owner_.may_adopt(its); });
  objects_[kind.plural] = std::move(listed);
  return {};
}

std::vector<const Object*> Inventory::all(const Kind& kind, Bytes part) const {
  std::vector<const Object*> found;
  for (const Object& object : all(kind))
    if (at(object, "metadata.labels", kPartLabel).text == part) found.push_back(&object);
  return found;
}

const Object* Inventory::find(const Kind& kind, Bytes name) const {
  const std::vector<Object>& objects = all(kind);
  const auto found = std::ranges::find(objects, name, name_of);
  return found == objects.end() ? nullptr : &*found;
}

void Inventory::note(Bytes verb, const Kind& kind, Bytes name) {
  ++writes_;
  log_(fmt::format("{} the {} {}.", verb, kind.name, name));
}

Result<> Inventory::adopt(const Kind& kind, const Object& object) {
  if (owner_.owns(object) || is_deleted(object)) return {};
  return patch(kind, object, "the owner", owner_.adoption_of(object));
}

// A webhook may change what we write, so that the object never covers it. The write then has no
// effect, and does not count.
Result<> Inventory::ensure(const Wanted& wanted) {
  const Kind& kind = *wanted.kind;
  const Object* present = find(kind, wanted.name);
  Object unlisted;
  if (present == nullptr) {
    TRY(unlisted, api_.get(kind, wanted.name));
    if (!unlisted.is_null()) present = &unlisted;
  }
  if (present != nullptr) {
    TRY_DO(owner_.check_usable(kind, *present));
    TRY_DO(adopt(kind, *present));
    const Object ours = object_of(wanted.json);
    if (std::ranges::all_of(std::array{"spec", "data", "metadata.labels", "metadata.annotations"},
                            [&](Bytes path) { return covers(at(*present, path), at(ours, path)); }))
      return {};
  }
  TRY(const Object written, api_.apply(kind, wanted.name, wanted.json));
  if (present == nullptr ||
      at(written, "metadata.resourceVersion") != at(*present, "metadata.resourceVersion"))
    note(present == nullptr ? "Created" : "Changed", kind, wanted.name);
  return {};
}

Result<> Inventory::remove(const Kind& kind, const Object& object, Api::Dependents dependents) {
  if (is_deleted(object)) return {};
  TRY_DO(api_.remove(kind, object, dependents));
  note("Deleted", kind, name_of(object));
  return {};
}

Result<> Inventory::remove_others(const Kind& kind, std::span<const Wanted> wanted) {
  for (const Object& object : all(kind))
    if (std::ranges::none_of(wanted, [&](const Wanted& each) {
          return each.kind == &kind && each.name == name_of(object);
        }))
      TRY_DO(remove(kind, object));
  return {};
}

Result<> Inventory::patch(const Kind& kind, const Object& object, Bytes what, std::string body) {
  TRY_DO(api_.patch(kind, name_of(object), std::move(body)));
  note(fmt::format("Changed {} of", what), kind, name_of(object));
  return {};
}

Result<> Inventory::mark(const Kind& kind, const Object& object, Bytes map, Bytes key,
                         const json::Item& value) {
  if (json::member(at(object, "metadata", map), key) == object_of(json::write(value))) return {};
  return patch(
      kind, object, key,
      json::write_object({{"metadata", json::object({{"uid", uid_of(object)},
                                                     {map, json::object({{key, value}})}})}}));
}

}  // namespace banyan::kubernetes
