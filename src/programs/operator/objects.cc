#include "programs/operator/objects.h"

#include "users/secrets.h"

namespace banyan::kubernetes {
namespace {

// `key` is "spec" or "data".
Wanted wanted(const Resource& resource, const Kind& kind, const std::string& name, Bytes key,
              const json::Item& content, const Texts& labels = {}, Texts annotations = {}) {
  const std::string all =
      json::write(json::array({content, fragment_of(labels), fragment_of(annotations)}));
  annotations[std::string(kDigestAnnotation)] = users::sha256_hex(all).substr(0, 16);
  return {&kind, name,
          json::write_object({{"apiVersion", kind.version},
                              {"kind", kind.name},
                              {"metadata", resource.metadata(name, labels, annotations)},
                              {key, content}})};
}

json::Fragment matching(const Texts& labels) {
  return json::Fragment(json::object({{"matchLabels", fragment_of(labels)}}));
}

// `given` is the entry of `services` in the spec.
Wanted service(const Resource& resource, const std::string& name, const Texts& selector, int port,
               int target, const Object& given = {}) {
  std::map<std::string, json::Fragment> spec, its_port = {{"name", json::Fragment("redis")},
                                                          {"port", json::Fragment(port)},
                                                          {"targetPort", json::Fragment(target)}};
  for (std::size_t i = 0; i + 1 < given.items.size(); i += 2)
    if (const std::string& key = given.items[i].text; key != "labels" && key != "annotations")
      (key == "nodePort" ? its_port : spec)[key] = fragment_of(given.items[i + 1]);
  spec["selector"] = fragment_of(selector);
  spec["ports"] = json::Fragment(json::array({fragment_of(its_port)}));
  return wanted(resource, kService, name, "spec", fragment_of(spec), texts_of(at(given, "labels")),
                texts_of(at(given, "annotations")));
}

Wanted budget(const Resource& resource, const std::string& name, const Texts& selector) {
  return wanted(resource, kBudget, name, "spec",
                json::object({{"maxUnavailable", 1}, {"selector", matching(selector)}}));
}

json::Fragment fragment_of_claim(const ClaimTemplate& claim) {
  const auto write_spec = [&](json::Writer& out) {
    out.begin_object();
    out.member("accessModes", json::array({"ReadWriteOnce"}));
    out.member("resources", json::object({{"requests", json::object({{"storage", claim.size}})}}));
    if (!claim.storage_class.empty()) out.member("storageClassName", claim.storage_class);
    out.end_object();
  };
  return json::Fragment(
      json::object({{"metadata", json::object({{"name", "data"}})}, {"spec", write_spec}}));
}

Texts with_role(Texts labels, Bytes role) {
  labels.emplace(kRoleLabel, role);
  return labels;
}

}  // namespace

// Kubernetes replaces a pod that is gone, but the operator decides when an outdated one goes.
Wanted stateful_set(const Resource& resource, const Set& set,
                    const std::optional<ClaimTemplate>& claim) {
  Texts annotations = {{std::string(kMembersAnnotation), std::to_string(set.members)}};
  if (!set.released_claim.empty()) annotations.emplace(kReleasedAnnotation, set.released_claim);
  std::vector<json::Fragment> claims;
  if (claim) claims.push_back(fragment_of_claim(*claim));
  return wanted(resource, kStatefulSet, resource.name_of(set), "spec",
                json::object({{"replicas", resource.description.is_hibernating ? 0 : set.members},
                              {"serviceName", resource.name_for("pods")},
                              {"podManagementPolicy", "Parallel"},
                              {"updateStrategy", json::object({{"type", "OnDelete"}})},
                              {"persistentVolumeClaimRetentionPolicy",
                               json::object({{"whenDeleted", "Retain"}, {"whenScaled", "Retain"}})},
                              {"selector", matching(resource.selector(set))},
                              {"template", member_pod(resource, set).json},
                              {"volumeClaimTemplates", claims}}),
                resource.selector(set), std::move(annotations));
}

Wanted described_files(const Resource& resource, const std::vector<Set>& sets) {
  std::vector<deploy::Member> members;
  for (const Set& set : sets)
    for (deploy::Member& member : resource.members_of(set)) members.push_back(std::move(member));
  Texts files;
  for (const deploy::Member& member : members)
    files[member.name] =
        deploy::described_file(resource.description, members, member, resource.paths_of(member));
  return wanted(resource, kConfigMap, resource.name_for("described"), "data", fragment_of(files));
}

std::vector<Wanted> budgets(const Resource& resource, const std::vector<Set>& sets) {
  std::vector<Wanted> all;
  for (const Set& set : sets)
    if (set.members > 0)
      all.push_back(budget(resource, resource.name_of(set), resource.selector(set)));
  if (resource.description.proxies > 0)
    all.push_back(budget(resource, resource.name_for("proxy"), resource.selector("proxy")));
  return all;
}

std::vector<Wanted> services_for_members(const Resource& resource) {
  const deploy::Description& description = resource.description;
  std::vector<Wanted> all = {
      wanted(resource, kService, resource.name_for("pods"), "spec",
             json::object({{"clusterIP", "None"},
                           {"publishNotReadyAddresses", true},
                           {"selector", fragment_of(resource.selector(""))}}))};
  if (description.is_cluster)
    all.push_back(service(resource, resource.name_for("servers"), resource.selector("server"),
                          description.port, description.port));
  if (description.has_sentinels)
    all.push_back(service(resource, resource.name_for("sentinel"), resource.selector("sentinel"),
                          description.sentinel_port, description.sentinel_port));
  return all;
}

std::vector<Wanted> services_for_clients(const Resource& resource, bool lead_to_proxies) {
  const deploy::Description& description = resource.description;
  const Texts servers = resource.selector("server"), proxies = resource.selector("proxy");
  const auto main = [&](const Texts& selector, int target) {
    return service(resource, resource.name(), selector, description.port, target,
                   at(resource.spec, "services.main"));
  };
  const auto read = [&](const Texts& selector, int target) {
    return service(resource, resource.name_for("read"), selector, description.port, target,
                   at(resource.spec, "services.read"));
  };
  if (lead_to_proxies)
    return {main(proxies, description.proxy_port), read(proxies, description.proxy_port + 1)};
  if (description.is_cluster) return {main(servers, description.port)};
  return {
      main(with_role(servers, "primary"), description.port),
      read(description.copies == 1 ? servers : with_role(servers, "replica"), description.port)};
}

// Proxies are replaced one by one. The other programs must not run twice.
Wanted deployment(const Resource& resource, Bytes part, int replicas, const PodTemplate& pod) {
  const json::Fragment strategy =
      part == "proxy"
          ? json::Fragment(json::object(
                {{"type", "RollingUpdate"},
                 {"rollingUpdate", json::object({{"maxUnavailable", 0}, {"maxSurge", 1}})}}))
          : json::Fragment(json::object({{"type", "Recreate"}}));
  return wanted(resource, kDeployment, resource.name_for(part), "spec",
                json::object({{"replicas", resource.description.is_hibernating ? 0 : replicas},
                              {"selector", matching(resource.selector(part))},
                              {"strategy", strategy},
                              {"template", pod.json}}),
                resource.selector(part));
}

Wanted job(const Resource& resource, Bytes part, const PodTemplate& pod) {
  return wanted(resource, kJob, resource.name_for(part), "spec",
                json::object({{"backoffLimit", 2}, {"template", pod.json}}),
                resource.selector(part));
}

Wanted pod_monitor(const Resource& resource) {
  return wanted(
      resource, kPodMonitor, resource.name(), "spec",
      json::object({{"selector", matching(resource.selector(""))},
                    {"podTargetLabels", json::array({kResourceLabel, kPartLabel, kShardLabel})},
                    {"podMetricsEndpoints", json::array({json::object({{"port", "metrics"}})})}}),
      texts_of(at(resource.spec, "monitoring.labels")));
}

}  // namespace banyan::kubernetes
