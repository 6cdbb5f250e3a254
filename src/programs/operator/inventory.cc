#include "programs/operator/inventory.h"

#include <fmt/format.h>

#include <algorithm>

#include "operations/answers.h"

namespace banyan::kubernetes {
namespace {

// Returns why the process of a pod does not run, if that will not change by itself.
std::string trouble_of(const Object& pod) {
  for (const Object& condition : at(pod, "status.conditions").items)
    if (at(condition, "reason").text == "Unschedulable")
      return "its pod cannot be scheduled: " + at(condition, "message").text;
  for (const Object& container : at(pod, "status.containerStatuses").items) {
    const std::string& reason = at(container, "state.waiting.reason").text;
    if (!reason.empty() && reason != "ContainerCreating")
      return fmt::format("its pod is in the state {}.", reason);
  }
  return "";
}

}  // namespace

bool is_observed(const Object& object) {
  return at(object, "status.observedGeneration").integer >=
         at(object, "metadata.generation").integer;
}

Result<> Inventory::read() {
  const std::string selector = fmt::format("{}%3D{}", kResourceLabel, resource_.name());
  // The sets come before the pods, so that the pods are at least as new as their status.
  for (const Kind* kind :
       {&kStatefulSet, &kDeployment, &kJob, &kService, &kConfigMap, &kBudget, &kPod, &kClaim}) {
    TRY(std::vector<Object> listed, api_.list(*kind, selector));
    if (kind != &kPod && kind != &kClaim)
      std::erase_if(listed, [&](const Object& object) { return !resource_.owns(object); });
    objects_[kind->plural] = std::move(listed);
  }
  return {};
}

const Object* Inventory::find(const Kind& kind, Bytes name) const {
  const std::vector<Object>& objects = all(kind);
  const auto found = std::ranges::find(objects, name, name_of);
  return found == objects.end() ? nullptr : &*found;
}

std::vector<deploy::Member> Inventory::members(const std::vector<Set>& sets, Bytes password) const {
  std::vector<deploy::Member> members;
  for (const Set& set : sets) {
    const std::string digest = member_pod(resource_, set, password).digest;
    for (deploy::Member& each : resource_.members_of(set)) {
      deploy::Member& member = members.emplace_back(std::move(each));
      const Object* const pod = find(kPod, member.name);
      if (pod == nullptr || !at(*pod, "metadata.deletionTimestamp").is_null()) {
        member.trouble = pod == nullptr ? "it has no pod yet." : "its pod is terminating.";
        continue;
      }
      member.machine = at(*pod, "spec.nodeName").text;
      member.trouble = trouble_of(*pod);
      member.is_outdated = at(*pod, "metadata.annotations", kDigestAnnotation).text != digest;
      if (const std::string& ip = at(*pod, "status.podIP").text; !ip.empty())
        member.reach = operations::address_text(ip, std::to_string(member.port));
    }
  }
  return members;
}

void Inventory::note(Bytes verb, const Kind& kind, Bytes name) {
  has_written_ = true;
  log_(fmt::format("{} the {} {}.", verb, kind.name, name));
}

Result<> Inventory::ensure(const Wanted& wanted) {
  const Kind& kind = *wanted.kind;
  const Object* const present = find(kind, wanted.name);
  if (present == nullptr) {
    TRY(const Object other, api_.get(kind, wanted.name));
    if (!other.is_null() && !resource_.owns(other))
      return fail(fmt::format("The {} {} exists, and does not belong to this resource.", kind.name,
                              wanted.name));
  } else if (at(*present, "metadata.annotations", kDigestAnnotation).text == wanted.digest) {
    // `kubectl scale` changes the number of pods, but not the digest.
    const Object& replicas = at(*present, "spec.replicas");
    if (replicas.is_null() || replicas == at(*json::read_foreign(wanted.json), "spec.replicas"))
      return {};
  }
  TRY_DO(api_.apply(kind, wanted.name, wanted.json));
  note(present == nullptr ? "Created" : "Changed", kind, wanted.name);
  return {};
}

Result<> Inventory::remove(const Kind& kind, const Object& object) {
  if (!at(object, "metadata.deletionTimestamp").is_null()) return {};
  TRY_DO(api_.remove(kind, object));
  note("Deleted", kind, name_of(object));
  return {};
}

Result<> Inventory::remove_others(const std::vector<Wanted>& wanted) {
  for (const Kind* kind : {&kDeployment, &kJob, &kService, &kBudget})
    for (const Object& object : all(*kind))
      if (std::ranges::none_of(wanted, [&](const Wanted& each) {
            return each.kind == kind && each.name == name_of(object);
          }))
        TRY_DO(remove(*kind, object));
  return {};
}

Result<> Inventory::patch(const Kind& kind, const Object& object, Bytes what, std::string body) {
  TRY_DO(api_.patch(kind, name_of(object), std::move(body)));
  note(fmt::format("Changed {} of", what), kind, name_of(object));
  return {};
}

}  // namespace banyan::kubernetes
