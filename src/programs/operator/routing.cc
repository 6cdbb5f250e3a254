// How clients reach the servers.
#include "base/number.h"
#include "programs/operator/parts.h"

namespace banyan::kubernetes {
namespace {

// On a pod that the Service has left, this annotation holds the time of that in milliseconds.
constexpr Bytes kDemotedAnnotation = "banyan.example.org/demoted-at";

// The connections that came through the Service would stay on a replica for ever. They are closed
// once the nodes have had the time to learn the new endpoint, so that the clients do not return.
Result<> disconnect_former_clients(Scene& scene, const deploy::Seen& server, const Object& pod) {
  constexpr Duration kForEndpoints = 2s;
  const auto since = parse_int(at(pod, "metadata.annotations", kDemotedAnnotation).text);
  if (!since || !server.facts.is_replica ||
      scene.tools.env.unix_ms() < *since + kForEndpoints / 1ms)
    return {};
  deploy::Wire::Call call{server.reach, {}};
  for (const auto& [user, rules] : server.users)
    if (user != deploy::kInternalUser) call.commands.push_back({"CLIENT", "KILL", "USER", user});
  TRY_DO(scene.tools.wire.order({call}));
  return scene.inventory.mark(kPod, pod, "annotations", kDemotedAnnotation, nullptr);
}

// The Services of a group without proxies select these labels.
Result<> label_role(Scene& scene, const deploy::Seen& server, const Object& pod) {
  const bool is_replaced = deploy::first_where(scene.view, &deploy::Seen::serves_writes) != nullptr;
  const Bytes before = at(pod, "metadata.labels", kRoleLabel).text;
  if (!server.is_up() && !(is_replaced && before == "primary")) return {};
  const Bytes role = server.serves_writes() ? "primary" : "replica";
  if (role == before) return disconnect_former_clients(scene, server, pod);
  std::optional<std::string> demoted_at;
  if (before == "primary" && !leads_to_proxies(scene))
    demoted_at = std::to_string(scene.tools.env.unix_ms());
  return scene.inventory.patch(
      kPod, pod, "the role",
      json::write_object(
          {{"metadata",
            json::object({{"labels", json::object({{kRoleLabel, role}})},
                          {"annotations", json::object({{kDemotedAnnotation, demoted_at}})}})}}));
}

Result<> label_roles(Scene& scene) {
  Result<> outcome;
  if (scene.description.is_cluster) return outcome;
  for (const deploy::Seen& member : scene.view.members)
    if (const Object* const pod = scene.inventory.find(kPod, member.name);
        pod != nullptr && !member.is_sentinel)
      if (Result<> labelled = label_role(scene, member, *pod); !labelled)
        outcome = std::move(labelled);
  return outcome;
}

// A Service that leads to the servers turns to new proxies only when one of them is ready.
bool is_to_lead_to_proxies(const Scene& scene) {
  if (scene.description.proxies == 0) return false;
  const Object* const proxies = scene.inventory.find(kDeployment, scene.resource.name_for("proxy"));
  return scene.inventory.find(kService, scene.resource.name()) == nullptr ||
         leads_to_proxies(scene) ||
         (proxies != nullptr && at(*proxies, "status.availableReplicas").integer > 0);
}

}  // namespace

bool leads_to_proxies(const Scene& scene) {
  const Object* const service = scene.inventory.find(kService, scene.resource.name());
  return service != nullptr && at(*service, "spec.selector", kPartLabel).text == "proxy";
}

Result<NextStep> keep_routing(Scene& scene) {
  const Result<> labelled = label_roles(scene);
  const int writes = scene.inventory.writes();
  std::vector<Wanted> services = services_for_members(scene.resource);
  if (!awaits_restore(scene))
    std::ranges::move(services_for_clients(scene.resource, is_to_lead_to_proxies(scene)),
                      std::back_inserter(services));
  for (const Wanted& each : services) TRY_DO(scene.inventory.ensure(each));
  TRY_DO(scene.inventory.remove_others(kService, services));
  TRY_DO(labelled);
  if (scene.inventory.writes() != writes)
    return NextStep(
        Step{Step::Kind::wait, "Waiting for Kubernetes to apply the changed Services."});
  for (const deploy::Seen& member : scene.view.members)
    if (const Object* const pod = scene.inventory.find(kPod, member.name);
        pod != nullptr && member.facts.is_replica &&
        !at(*pod, "metadata.annotations", kDemotedAnnotation).is_null())
      return NextStep(make_step(Step::Kind::wait, "Disconnecting the clients of {}.", member.name));
  return NextStep();
}

// A proxy answers DBSIZE only if it reaches all primaries.
NextStep try_service(const Scene& scene) {
  const std::string& name = scene.resource.name();
  const Object* const service = scene.inventory.find(kService, name);
  if (service == nullptr) return make_step(Step::Kind::wait, "Waiting for the Service {}.", name);
  deploy::Wire::Call call{operations::address_text(at(*service, "spec.clusterIP").text,
                                                   std::to_string(scene.description.port)),
                          {{"DBSIZE"}}};
  const bool must_be_primary = !scene.description.is_cluster && !leads_to_proxies(scene);
  if (must_be_primary) call.commands = {{"ROLE"}};
  const deploy::Wire::Replies replies = scene.tools.wire.call({call}).front();
  std::string failure = replies ? "" : replies.error().describe();
  if (replies && replies->front().is_error())
    failure = replies->front().text;
  else if (replies && must_be_primary &&
           (replies->front().items.empty() || replies->front().items.front().text != "master"))
    failure = "it leads to a replica";
  if (failure.empty()) {
    const bool lacks_address = at(*service, "spec.type").text == "LoadBalancer" &&
                               at(*service, "status.loadBalancer.ingress").items.empty();
    if (!lacks_address || at(scene.resource.spec, "services.main.type").is_null())
      return std::nullopt;
    failure = "its load balancer has no address yet. " + scene.obstacles.news_of(*service);
  }
  return make_step(Step::Kind::wait, "Waiting for the Service {} to serve clients: {}", name,
                   trim(failure));
}

// The kind may not be installed, so it is not read unless it is or was wanted.
Result<NextStep> keep_pod_monitor(Scene& scene) {
  const bool is_wanted = scene.description.has_pod_monitor;
  if (!is_wanted && !scene.report.has_pod_monitor) return NextStep();
  TRY_DO(scene.inventory.read(kPodMonitor));
  TRY_DO(is_wanted ? scene.inventory.ensure(pod_monitor(scene.resource))
                   : scene.inventory.remove_others(kPodMonitor, {}));
  scene.report.has_pod_monitor = is_wanted;
  return NextStep();
}

}  // namespace banyan::kubernetes
