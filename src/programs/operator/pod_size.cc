#include "programs/operator/pod_size.h"

#include <algorithm>

#include "programs/operator/parts.h"
#include "programs/operator/pods.h"

namespace banyan::kubernetes {
namespace {

// Other controllers may add containers to a pod.
const Object& own_container(const Object& pod) {
  for (const Object& container : at(pod, "spec.containers").items)
    if (at(container, "name").text == "banyan") return container;
  return at(pod, "spec.containers.banyan");  // null
}

// The pods count only while there is no set, because they lag behind its template.
bool has_large_limit(const Scene& scene) {
  std::vector<const Object*> pods;
  for (const Object* set : scene.inventory.all(kStatefulSet, "server"))
    pods.push_back(&at(*set, "spec.template"));
  if (pods.empty()) pods = scene.inventory.all(kPod, "server");
  return std::ranges::any_of(pods, [&](const Object* pod) {
    return bytes_in(at(own_container(*pod), "resources.limits.memory")) ==
           static_cast<double>(large_limit(scene.description.memory));
  });
}

// Whether all servers answer, and some would have to be replaced even with the large limit.
bool is_updating(const Scene& scene) {
  Resource large = scene.resource;
  large.description.container_bytes = large_limit(scene.description.memory);
  const std::string digest = member_pod(large, {}).digest;
  bool is_any_outdated = false;
  for (const deploy::Seen& server : scene.view.members) {
    if (server.is_sentinel || !server.is_wanted) continue;
    const Object* const pod = scene.inventory.find(kPod, server.name);
    if (pod == nullptr || !server.is_up()) return false;
    if (server.shard == 0)
      is_any_outdated |= at(*pod, "metadata.annotations", kDigestAnnotation).text != digest;
  }
  return is_any_outdated;
}

}  // namespace

std::int64_t choose_limit(const Scene& scene) {
  const deploy::Description& description = scene.description;
  if (description.memory == 0 || !scene.resource.given_resources("servers").is_null() ||
      at(scene.resource.spec, "image").text.empty())
    return description.container_bytes;
  return (has_large_limit(scene) && !is_updating(scene) ? large_limit
                                                        : small_limit)(description.memory);
}

}  // namespace banyan::kubernetes
