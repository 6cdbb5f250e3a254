#include "programs/operator/pod_size.h"

#include "node/storage/memory_budget.h"
#include "programs/operator/parts.h"
#include "programs/operator/pods.h"
#include "resp/info_text.h"

namespace banyan::kubernetes {
namespace {

using Budget = SizeEvidence::Budget;
using Limit = SizeEvidence::Limit;

// Other controllers may add containers to a pod.
const Object& own_container(const Object& pod) {
  for (const Object& container : at(pod, "spec.containers").items)
    if (at(container, "name").text == "banyan") return container;
  return at(pod, "spec.containers.banyan");  // null
}

// The pods count only while there is no set, because they lag behind its template.
void read_templates(const Scene& scene, SizeEvidence& evidence) {
  std::vector<const Object*> pods;
  for (const Object* set : scene.inventory.all(kStatefulSet, "server"))
    pods.push_back(&at(*set, "spec.template"));
  if (pods.empty()) pods = scene.inventory.all(kPod, "server");
  for (const Object* pod : pods) {
    const Object& container = own_container(*pod);
    const double bytes = bytes_in(at(container, "resources.limits.memory"));
    if (bytes == static_cast<double>(large_limit(scene.description.memory)))
      evidence.limit = Limit::large;
    else if (bytes == static_cast<double>(small_limit(scene.description.memory)))
      evidence.limit = std::max(evidence.limit, Limit::small);
    evidence.is_same_image |= at(container, "image").text == scene.description.image;
  }
}

void read_answers(const Scene& scene, SizeEvidence& evidence) {
  Resource large = scene.resource;
  large.description.container_bytes = large_limit(scene.description.memory);
  const std::string digest = member_pod(large, {}).digest;
  const node::MemoryBudget small{small_limit(scene.description.memory)};
  bool are_all_up = true, is_any_up = false, is_any_outdated = false, do_all_fit = true;
  for (const deploy::Seen& server : scene.view.members) {
    if (server.is_sentinel || !server.is_wanted) continue;
    const Object* const pod = scene.inventory.find(kPod, server.name);
    if (pod == nullptr || !server.is_up()) {
      are_all_up = false;
      continue;
    }
    is_any_up = true;
    do_all_fit &= server.facts.memory <= small.for_two_copies();
    if (server.shard == 0)
      is_any_outdated |= at(*pod, "metadata.annotations", kDigestAnnotation).text != digest;
    if (at(own_container(*pod), "image").text != scene.description.image) continue;
    const bool has_budget = !resp::info_field(server.info, "memory_budget").empty();
    evidence.budget = std::max(evidence.budget, has_budget ? Budget::present : Budget::absent);
  }
  evidence.is_updating = are_all_up && is_any_outdated;
  // An update begins with a replica, which evicts nothing.
  evidence.may_try = is_any_up ? scene.description.copies > 1 || (are_all_up && do_all_fit)
                               : scene.inventory.all(kClaim, "server").empty();
}

}  // namespace

bool needs_large_limit(const SizeEvidence& evidence) {
  if (evidence.budget == Budget::absent) return true;
  if (evidence.limit == Limit::large)
    return evidence.budget != Budget::present || !evidence.is_updating;
  if (evidence.budget == Budget::present) return false;
  return !(evidence.limit == Limit::small && evidence.is_same_image) && !evidence.may_try;
}

std::int64_t choose_limit(const Scene& scene) {
  const deploy::Description& description = scene.description;
  if (description.memory == 0 || !scene.resource.given_resources("servers").is_null() ||
      at(scene.resource.spec, "image").text.empty())
    return description.container_bytes;
  SizeEvidence evidence;
  // Our own image needs no question.
  if (description.image == scene.tools.defaults.image) evidence.budget = Budget::present;
  read_templates(scene, evidence);
  read_answers(scene, evidence);
  return (needs_large_limit(evidence) ? large_limit : small_limit)(description.memory);
}

}  // namespace banyan::kubernetes
