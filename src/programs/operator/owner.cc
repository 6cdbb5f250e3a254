#include "programs/operator/owner.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::kubernetes {
namespace {

constexpr Bytes kManagerLabel = "app.kubernetes.io/managed-by", kManager = "banyan-operator";

json::Fragment references_to(const Owner& owner) {
  return json::Fragment(json::array({json::object({{"apiVersion", kBanyan.version},
                                                   {"kind", kBanyan.name},
                                                   {"name", owner.name()},
                                                   {"uid", uid_of(owner.object)},
                                                   {"controller", true}})}));
}

}  // namespace

std::string Owner::name_for(Bytes suffix) const { return fmt::format("{}-{}", name(), suffix); }

Texts Owner::selector(Bytes part) const {
  Texts labels = {{std::string(kResourceLabel), name()}};
  if (!part.empty()) labels.emplace(kPartLabel, part);
  return labels;
}

json::Fragment Owner::metadata(Bytes object_name, Texts labels, const Texts& annotations) const {
  labels[std::string(kResourceLabel)] = name();
  labels[std::string(kManagerLabel)] = kManager;
  labels.emplace("app.kubernetes.io/name", "banyan");
  return json::Fragment(json::object({{"name", object_name},
                                      {"labels", fragment_of(labels)},
                                      {"annotations", fragment_of(annotations)},
                                      {"ownerReferences", references_to(*this)}}));
}

bool Owner::owns(const Object& other) const {
  return std::ranges::count(at(other, "metadata.ownerReferences").items, uid_of(object),
                            [](const Object& its) { return at(its, "uid").text; }) > 0;
}

bool Owner::may_adopt(const Object& other) const {
  return at(other, "metadata.labels", kResourceLabel).text == name() &&
         at(other, "metadata.labels", kManagerLabel).text == kManager &&
         at(other, "metadata.ownerReferences").items.empty();
}

// The objects of a deleted resource are not adopted, because its Secrets may be gone already.
Result<> Owner::check_usable(const Kind& kind, const Object& other) const {
  if (other.is_null() || (!is_deleted(other) && (owns(other) || may_adopt(other)))) return {};
  if (is_deleted(other) ||
      std::ranges::any_of(at(other, "metadata.ownerReferences").items, [&](const Object& its) {
        return at(its, "kind").text == kBanyan.name && at(its, "name").text == name();
      }))
    return fail(Errc::timed_out,
                fmt::format("Waiting for the {} {} to be deleted.", kind.name, name_of(other)));
  return fail(fmt::format("The {} {} exists, and does not belong to this resource.", kind.name,
                          name_of(other)));
}

std::string Owner::adoption_of(const Object& other) const {
  return json::write_object(
      {{"metadata", json::object({{"resourceVersion", at(other, "metadata.resourceVersion").text},
                                  {"ownerReferences", references_to(*this)}})}});
}

}  // namespace banyan::kubernetes
