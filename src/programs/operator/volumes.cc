// The claims of the members. Kubernetes never deletes one; the operator does so only for a member
// that it has removed.
#include "programs/operator/held_changes.h"
#include "programs/operator/parts.h"

namespace banyan::kubernetes {
namespace {

constexpr Bytes kSizePath = "spec.resources.requests.storage";

ClaimTemplate template_in(const Object& claim) {
  return {at(claim, kSizePath).text, at(claim, "spec.storageClassName").text};
}

// A default size never replaces a larger one.
ClaimTemplate wanted_template(const Scene& scene, const Set& set, const ClaimTemplate& present) {
  ClaimTemplate wanted{set.is_of_sentinels ? "1Gi" : scene.resource.volume_size(),
                       scene.description.storage_class};
  if (bytes_in(present.size) == bytes_in(wanted.size) ||
      (scene.description.storage_size.empty() && bytes_in(present.size) > bytes_in(wanted.size)))
    wanted.size = present.size;
  return wanted;
}

// The write that removes a member also names its claim, so an operator that is killed after it
// still knows which claim may go.
Result<> remove_released_claims(Scene& scene) {
  for (const Set& set : scene.sets)
    for (const Object& claim : scene.inventory.all(kClaim))
      if (uid_of(claim) == set.released_claim) TRY_DO(scene.inventory.remove(kClaim, claim));
  return {};
}

NextStep await_binding(const Scene& scene, const deploy::Seen& member, const Object& claim) {
  const std::string &wanted = scene.description.storage_class,
                    &present = at(claim, "spec.storageClassName").text;
  if (!wanted.empty() && present != wanted)
    return make_step(Step::Kind::blocked,
                     "The claim {0} has no volume, and still asks for the storage class '{1}'. To "
                     "get one of the class '{2}', run: kubectl delete pvc/{0} pod/{3}",
                     name_of(claim), present, wanted, member.name);
  const std::string obstacle =
      scene.obstacles.is_late(claim) ? scene.obstacles.of_claim(claim) : "";
  if (obstacle.empty()) return std::nullopt;  // its member is waited for
  return make_step(Step::Kind::blocked, "The claim {} has no volume: {}", name_of(claim), obstacle);
}

Result<NextStep> grow_claim(Scene& scene, const deploy::Seen& member, const Object& claim) {
  const std::string size = scene.resource.volume_size();
  const std::string& capacity = at(claim, "status.capacity.storage").text;
  if (member.is_sentinel || bytes_in(capacity) >= bytes_in(size)) return NextStep();
  if (bytes_in(at(claim, kSizePath)) < bytes_in(size)) {
    const json::Fragment request(json::object({{"requests", json::object({{"storage", size}})}}));
    TRY_DO(scene.inventory.patch(
        kClaim, claim, "the size",
        json::write_object({{"spec", json::object({{"resources", request}})}})));
    return NextStep(make_step(Step::Kind::send, "Enlarging the volume of {}.", member.name));
  }
  if (scene.description.storage_size.empty()) return NextStep();
  if (const std::string obstacle = scene.obstacles.of_claim(claim); !obstacle.empty())
    return NextStep(make_step(Step::Kind::blocked, "The volume of {} does not grow to {}: {}",
                              member.name, size, obstacle));
  return NextStep(
      make_step(Step::Kind::wait, "{}",
                trim(fmt::format("Waiting for the volume of {} to grow from {} to {}. {}",
                                 member.name, capacity, size, scene.obstacles.news_of(claim)))));
}

}  // namespace

// A size that is only the default is asked for, but not insisted on, because the storage class may
// not allow expansion.
Result<NextStep> keep_volumes(Scene& scene) {
  TRY_DO(remove_released_claims(scene));
  Result<NextStep> first = NextStep();
  for (const Set& set : scene.sets)
    if (const std::string member = scene.resource.name_of(set) + "-0";
        set.members == 1 && !set.is_of_sentinels && is_losing_volume(scene.inventory, member) &&
        scene.inventory.find(kPod, member) != nullptr)
      first = NextStep(Step{Step::Kind::blocked, lone_volume_warning(member)});
  for (const deploy::Seen& member : scene.view.members) {
    const Object* const claim = scene.inventory.find(kClaim, claim_of(member.name));
    if (claim == nullptr || is_deleted(*claim) || !member.is_wanted) continue;
    Result<NextStep> step = at(*claim, "status.phase").text == "Bound"
                                ? grow_claim(scene, member, *claim)
                                : Result<NextStep>(await_binding(scene, member, *claim));
    if (!step && scene.description.storage_size.empty()) continue;
    if (first && !*first) first = std::move(step);
  }
  return first;
}

// The sets of versions before 0.3 let Kubernetes delete claims.
Result<> retain_claims(Scene& scene) {
  for (const Object& set : scene.inventory.all(kStatefulSet))
    if (std::ranges::count(at(set, "spec.persistentVolumeClaimRetentionPolicy").items, "Delete",
                           &Object::text) > 0)
      TRY_DO(scene.inventory.patch(kStatefulSet, set, "the retention policy",
                                   R"({"spec":{"persistentVolumeClaimRetentionPolicy":)"
                                   R"({"whenScaled":"Retain","whenDeleted":"Retain"}}})"));
  return {};
}

Result<> note_costly_keys(Scene& scene) {
  const std::string keys(
      fragment_of(with_costly_keys_of(scene.resource.spec, object_of("{}"))).text());
  for (const Object* const claim : scene.inventory.all(kClaim, "server"))
    if (!is_deleted(*claim))
      TRY_DO(scene.inventory.mark(kClaim, *claim, "annotations", kAcceptedAnnotation, keys));
  return {};
}

Result<Object> spec_of_claims(const Scene& scene) {
  for (const Object* const claim : scene.inventory.all(kClaim, "server"))
    if (const Result<Object> keys =
            json::read_foreign(at(*claim, "metadata.annotations", kAcceptedAnnotation).text);
        keys && !is_deleted(*claim))
      return with_costly_keys_of(*keys, scene.resource.spec);
  return fail("no claim has the annotation");
}

// Kubernetes does not let a claim template change. The set is not deleted while only it shows that
// a claim is released, because the next pass would take that claim for a member's.
Result<> keep_set(Scene& scene, const Set& set) {
  if (scene.description.is_ephemeral)
    return scene.inventory.ensure(stateful_set(scene.resource, set, std::nullopt));
  const Object* const object = scene.inventory.find(kStatefulSet, scene.resource.name_of(set));
  std::optional<ClaimTemplate> present;
  if (object != nullptr)
    for (const Object& claim : at(*object, "spec.volumeClaimTemplates").items)
      present = template_in(claim);
  const ClaimTemplate wanted = wanted_template(scene, set, present.value_or(ClaimTemplate()));
  if (present && set.wanted > 0 && set.released_claim.empty() && !is_deleted(*object) &&
      (present->size != wanted.size || present->storage_class != wanted.storage_class))
    return scene.inventory.remove(kStatefulSet, *object, Api::Dependents::orphaned);
  return scene.inventory.ensure(stateful_set(scene.resource, set, present.value_or(wanted)));
}

}  // namespace banyan::kubernetes
