#include "programs/operator/habitat.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::kubernetes {
namespace {

bool lacks_pods(const Kind& kind, const Object& controller) {
  if (&kind == &kJob)
    return at(controller, "status.active").integer == 0 &&
           at(controller, "status.conditions").items.empty();
  return at(controller, "status.replicas").integer < at(controller, "spec.replicas").integer ||
         has_condition(controller, "ReplicaFailure");
}

// The refusal is the only sure evidence, because a quota may have scopes, and a LimitRange may
// supply the amounts. It reads "failed quota: team: must specify limits.cpu for: banyan".
void add_demands(Bytes refusal, std::string& demands) {
  const std::size_t begin = refusal.find("must specify ");
  if (begin == Bytes::npos) return;
  refusal.remove_prefix(begin);
  for (const Bytes unit : {"cpu", "memory"}) {
    const std::string limit = fmt::format("limits.{}", unit),
                      request = fmt::format("requests.{}", unit);
    if (refusal.contains(limit) && !demands.contains(limit)) demands += limit + " ";
    if (refusal.contains(unit) && !demands.contains(request)) demands += request + " ";
  }
}

}  // namespace

Result<Habitat> find_habitat(const Api& api, const Owner& owner, const Inventory& inventory,
                             const Obstacles& obstacles, std::string demands) {
  Habitat habitat{.demands = std::move(demands)};
  if (const Object* const service = inventory.find(kService, owner.name_for("pods"))) {
    const std::vector<Object>& families = at(*service, "spec.ipFamilies").items;
    habitat.is_ipv6 = !families.empty() && families.front().text == "IPv6";
  }
  for (const Kind* kind : {&kStatefulSet, &kDeployment, &kJob})
    for (const Object& controller : inventory.all(*kind))
      if (lacks_pods(*kind, controller))
        add_demands(obstacles.of_controller(controller), habitat.demands);
  if (std::ranges::any_of(inventory.all(kPod), [](const Object& pod) {
        return at(pod, "spec.securityContext.runAsUser").integer == kImageUser;
      }))
    return habitat;
  const Result<Object> space = api.get(kNamespace, owner.space());
  if (!space && is_passing(space.error())) return std::unexpected(space.error());
  habitat.assigns_ids =
      space && !at(*space, "metadata.annotations", "openshift.io/sa.scc.uid-range").is_null();
  return habitat;
}

}  // namespace banyan::kubernetes
