#include "programs/operator/objects.h"

#include "users/secrets.h"

namespace banyan::kubernetes {
namespace {

json::Fragment matching(const Texts& labels) {
  return json::Fragment(json::object({{"matchLabels", fragment_of(labels)}}));
}

Wanted service(const Resource& resource, const std::string& name, const Texts& selector, int port,
               int target) {
  return wanted(resource, kService, name, {},
                {{"spec", json::object({{"selector", fragment_of(selector)},
                                        {"ports", json::array({json::object({
                                                      {"name", "redis"},
                                                      {"port", port},
                                                      {"targetPort", target},
                                                  })})}})}});
}

Wanted budget(const Resource& resource, const std::string& name, const Texts& selector) {
  return wanted(
      resource, kBudget, name, {},
      {{"spec", json::object({{"maxUnavailable", 1}, {"selector", matching(selector)}})}});
}

// Proxies are replaced one by one. The other programs must not run twice.
Wanted deployment(const Resource& resource, Bytes part, int replicas, const PodTemplate& pod) {
  const json::Fragment strategy =
      part == "proxy"
          ? json::Fragment(json::object(
                {{"type", "RollingUpdate"},
                 {"rollingUpdate", json::object({{"maxUnavailable", 0}, {"maxSurge", 1}})}}))
          : json::Fragment(json::object({{"type", "Recreate"}}));
  return wanted(resource, kDeployment, resource.name_for(part), resource.selector(part),
                {{"spec", json::object({{"replicas", replicas},
                                        {"selector", matching(resource.selector(part))},
                                        {"strategy", strategy},
                                        {"template", pod.json}})}});
}

json::Fragment claim_of(const Resource& resource, const Set& set, const Object* present) {
  std::string size = set.is_of_sentinels ? "1Gi" : resource.description.storage_size;
  std::string storage_class = resource.description.storage_class;
  if (present != nullptr)
    for (const Object& claim : at(*present, "spec.volumeClaimTemplates").items) {
      size = at(claim, "spec.resources.requests.storage").text;
      storage_class = at(claim, "spec.storageClassName").text;
    }
  const auto write_spec = [&](json::Writer& out) {
    out.begin_object();
    out.member("accessModes", json::array({"ReadWriteOnce"}));
    out.member("resources", json::object({{"requests", json::object({{"storage", size}})}}));
    if (!storage_class.empty()) out.member("storageClassName", storage_class);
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

Wanted wanted(const Resource& resource, const Kind& kind, const std::string& name,
              const Texts& labels, json::Members members, Texts annotations) {
  const std::string digest = users::sha256_hex(json::write_object(members)).substr(0, 16);
  annotations.emplace(kDigestAnnotation, digest);
  const json::Fragment metadata = resource.metadata(name, labels, annotations);
  return {
      &kind, name, digest, json::write([&](json::Writer& out) {
        out.begin_object();
        out.members({{"apiVersion", kind.version}, {"kind", kind.name}, {"metadata", metadata}});
        out.members(members);
        out.end_object();
      })};
}

// Kubernetes replaces a pod that is gone, but the operator decides when an outdated one goes.
Wanted stateful_set(const Resource& resource, const Set& set, Bytes password,
                    const Object* present) {
  Texts annotations = {{std::string(kMembersAnnotation), std::to_string(set.replicas)}};
  if (!set.released_claim.empty()) annotations.emplace(kReleasedAnnotation, set.released_claim);
  return wanted(
      resource, kStatefulSet, resource.name_of(set), resource.selector(set),
      {{"spec",
        json::object({{"replicas", set.replicas},
                      {"serviceName", resource.name_for("pods")},
                      {"podManagementPolicy", "Parallel"},
                      {"updateStrategy", json::object({{"type", "OnDelete"}})},
                      {"persistentVolumeClaimRetentionPolicy",
                       json::object({{"whenDeleted", "Retain"}, {"whenScaled", "Retain"}})},
                      {"selector", matching(resource.selector(set))},
                      {"template", member_pod(resource, set, password).json},
                      {"volumeClaimTemplates", json::array({claim_of(resource, set, present)})}})}},
      std::move(annotations));
}

std::vector<Wanted> objects_for_members(const Resource& resource, const std::vector<Set>& sets) {
  const deploy::Description& description = resource.description;
  std::vector<deploy::Member> members;
  for (const Set& set : sets)
    for (deploy::Member& member : resource.members_of(set)) members.push_back(std::move(member));
  Texts files;
  for (const deploy::Member& member : members)
    files[member.name] =
        deploy::described_file(description, members, member, resource.paths_of(member));
  std::vector<Wanted> objects = {
      wanted(resource, kConfigMap, resource.name_for("described"), {},
             {{"data", fragment_of(files)}}),
      wanted(resource, kService, resource.name_for("pods"), {},
             {{"spec", json::object({{"clusterIP", "None"},
                                     {"publishNotReadyAddresses", true},
                                     {"selector", fragment_of(resource.selector(""))}})}})};
  const int port = description.is_cluster ? description.port : description.sentinel_port;
  objects.push_back(
      service(resource, resource.name_for(description.is_cluster ? "servers" : "sentinel"),
              resource.selector(description.is_cluster ? "server" : "sentinel"), port, port));
  for (const Set& set : sets)
    if (set.replicas > 0)
      objects.push_back(budget(resource, resource.name_of(set), resource.selector(set)));
  return objects;
}

std::vector<Wanted> objects_for_clients(const Resource& resource, Bytes password) {
  const deploy::Description& description = resource.description;
  const Texts servers = resource.selector("server"), proxies = resource.selector("proxy");
  const std::string reads = resource.name_for("read");
  const int port = description.port;
  std::vector<Wanted> objects;
  if (description.proxies > 0) {
    objects = {deployment(resource, "proxy", description.proxies, proxy_pod(resource, password)),
               budget(resource, resource.name_for("proxy"), proxies),
               service(resource, resource.name(), proxies, port, description.proxy_port),
               service(resource, reads, proxies, port, description.proxy_port + 1)};
  } else if (description.is_cluster) {
    objects = {service(resource, resource.name(), servers, port, port)};
  } else {
    objects = {service(resource, resource.name(), with_role(servers, "primary"), port, port),
               service(resource, reads, with_role(servers, "replica"), port, port)};
  }
  if (description.backup)
    objects.push_back(deployment(resource, "backup", 1, backup_pod(resource, password)));
  return objects;
}

std::optional<Wanted> object_for_start(const Resource& resource, Bytes password) {
  if (resource.description.follow)
    return deployment(resource, "follow", 1, relay_pod(resource, password));
  if (!resource.description.restore) return std::nullopt;
  return wanted(
      resource, kJob, resource.name_for("restore"), resource.selector("restore"),
      {{"spec", json::object({{"backoffLimit", 2}, {"template", restore_pod(resource).json}})}});
}

}  // namespace banyan::kubernetes
