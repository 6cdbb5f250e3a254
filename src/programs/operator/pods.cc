#include "programs/operator/pods.h"

#include <fmt/format.h>

#include <algorithm>

#include "deploy/settings.h"
#include "operations/answers.h"
#include "users/secrets.h"

namespace banyan::kubernetes {
namespace {

using json::array;
using json::Fragment;
using json::object;

struct Mount {
  std::string name, path;
  Fragment source = {};  // the whole volume; null: the claim of the set
};

// What differs between our pods.
struct Pod {
  Bytes role = {};
  Texts labels = {};
  std::vector<std::string> command = {};
  std::vector<Mount> mounts = {};
  std::vector<Fragment> variables = {};
  std::string variables_secret = {};  // all its keys become variables
  Fragment affinity = {};             // null: it prefers to be apart from its like
  Bytes readiness_page = {};
  bool has_pages = true;
  bool is_job = false;
  int linger_s = 0;  // it goes on serving for this long, while the Services stop sending it clients
  std::string start_only = {};  // what it reads at its start, beside the template
};

Mount secret_mount(const std::string& name, Bytes path, const std::string& secret) {
  return {name, std::string(path),
          Fragment(object({{"name", name}, {"secret", object({{"secretName", secret}})}}))};
}

Mount scratch_mount(const std::string& name, Bytes path) {
  return {name, std::string(path), Fragment(object({{"name", name}, {"emptyDir", object({})}}))};
}

Pod pod_of(const Resource& resource, Bytes role, Texts labels) {
  Pod pod{.role = role, .labels = std::move(labels), .start_only = resource.start_only};
  pod.mounts.push_back(secret_mount("internal", kInternalFolder, resource.name_for("internal")));
  if (const auto& tls = resource.description.tls)
    pod.mounts.push_back(secret_mount("tls", kTlsFolder, tls->secret));
  return pod;
}

void add_arguments(Pod& pod, const deploy::Options& options) {
  for (const std::vector<std::string>& words : options) {
    pod.command.push_back("--" + words[0]);
    pod.command.insert(pod.command.end(), words.begin() + 1, words.end());
  }
}

std::string any_host(const Resource& resource) {
  return resource.habitat.is_ipv6 ? "::" : "0.0.0.0";
}

void add_metrics(Pod& pod, const Resource& resource) {
  const std::string port = std::to_string(resource.description.metrics_port);
  add_arguments(pod, {{"metrics", operations::address_text(any_host(resource), port)}});
}

// Returns the store with the paths at which the pod finds it.
deploy::Store mount_store(Pod& pod, deploy::Store store) {
  pod.variables_secret = store.secret;
  pod.mounts.push_back(scratch_mount("scratch", "/var/tmp"));
  if (!store.key_secret.empty()) {
    pod.mounts.push_back(secret_mount("key", "/etc/banyan/backup", store.key_secret));
    store.key_file = "/etc/banyan/backup/key";
  }
  if (store.claim.empty()) return store;
  pod.mounts.push_back(
      {"backups", "/backups",
       Fragment(object({{"name", "backups"},
                        {"persistentVolumeClaim", object({{"claimName", store.claim}})}}))});
  store.place = "/backups/" + store.place;
  return store;
}

Fragment probe_of(const Resource& resource, Bytes page, int period_s, int failures) {
  return Fragment(
      object({{"httpGet", object({{"path", page}, {"port", resource.description.metrics_port}})},
              {"periodSeconds", period_s},
              {"timeoutSeconds", period_s},
              {"failureThreshold", failures}}));
}

// Whoever gives resources to the servers may have a quota, under which every pod needs requests.
// The memory of a server is never made up, because its limit decides how much it holds.
Fragment resources_of(const Resource& resource, Bytes role) {
  if (const Object& given = resource.given_resources(role); !given.is_null())
    return fragment_of(given);
  const std::string& demands = resource.habitat.demands;
  const bool is_small = role == "sentinels";
  Texts requests, limits;
  if (demands.contains("limits.cpu")) limits["cpu"] = is_small ? "200m" : "1";
  if (role == "servers") {
    if (const std::int64_t megabytes = resource.description.container_bytes >> 20; megabytes != 0)
      requests["memory"] = limits["memory"] = fmt::format("{}Mi", megabytes);
    if (demands.contains("requests.cpu")) requests["cpu"] = "100m";
  } else if (!demands.empty() || !resource.given_resources("servers").is_null()) {
    requests = {{"cpu", is_small ? "10m" : "50m"}, {"memory", is_small ? "32Mi" : "64Mi"}};
    if (demands.contains("limits.memory")) limits["memory"] = is_small ? "128Mi" : "512Mi";
  }
  return Fragment([&](json::Writer& out) {
    out.begin_object();
    if (!requests.empty()) out.member("requests", fragment_of(requests));
    if (!limits.empty()) out.member("limits", fragment_of(limits));
    out.end_object();
  });
}

Fragment security_of(const Resource& resource) {
  return Fragment([&](json::Writer& out) {
    out.begin_object();
    out.member("runAsNonRoot", true);
    if (!resource.habitat.assigns_ids)
      out.members({{"runAsUser", kImageUser}, {"runAsGroup", kImageUser}, {"fsGroup", kImageUser}});
    out.members({{"fsGroupChangePolicy", "OnRootMismatch"},
                 {"seccompProfile", object({{"type", "RuntimeDefault"}})}});
    out.end_object();
  });
}

void write_container(json::Writer& out, const Resource& resource, const Pod& pod) {
  out.begin_object();
  out.members(
      {{"name", "banyan"},
       {"image", resource.description.image},
       {"command", pod.command},
       {"env", pod.variables},
       {"resources", resources_of(resource, pod.role)},
       {"terminationMessagePolicy", "FallbackToLogsOnError"},
       {"volumeMounts", json::list(pod.mounts,
                                   [](json::Writer& list, const Mount& mount) {
                                     list.object({{"name", mount.name}, {"mountPath", mount.path}});
                                   })},
       {"securityContext", object({{"allowPrivilegeEscalation", false},
                                   {"readOnlyRootFilesystem", true},
                                   {"capabilities", object({{"drop", array({"ALL"})}})}})}});
  if (!pod.variables_secret.empty())
    out.member("envFrom",
               array({object({{"secretRef", object({{"name", pod.variables_secret}})}})}));
  if (!pod.is_job)
    out.member("ports", array({object({{"name", "metrics"},
                                       {"containerPort", resource.description.metrics_port}})}));
  // A long command keeps the main thread busy, and is no reason for a restart.
  if (pod.has_pages) out.member("livenessProbe", probe_of(resource, "/alive", 10, 12));
  if (!pod.readiness_page.empty())
    out.member("readinessProbe", probe_of(resource, pod.readiness_page, 1, 3));
  if (pod.linger_s != 0)
    out.member("lifecycle",
               object({{"preStop", object({{"sleep", object({{"seconds", pod.linger_s}})}})}}));
  out.end_object();
}

// The copies of a shard prefer different machines, and then different zones.
Fragment spreading_of(const Pod& pod) {
  const auto term = [&](int weight, Bytes key) {
    return Fragment(object(
        {{"weight", weight},
         {"podAffinityTerm",
          object({{"topologyKey", key},
                  {"labelSelector", object({{"matchLabels", fragment_of(pod.labels)}})}})}}));
  };
  return Fragment(
      object({{"podAntiAffinity", object({{"preferredDuringSchedulingIgnoredDuringExecution",
                                           array({term(100, "kubernetes.io/hostname"),
                                                  term(50, "topology.kubernetes.io/zone")})}})}}));
}

std::array<const Object*, 2> given_for(const Resource& resource, const Pod& pod) {
  return {&at(resource.spec, "pods"), &at(at(resource.spec, "roles", pod.role), "pods")};
}

// The keys of `pods` take the place of ours, and those of the pod's role the place of both.
std::map<std::string, Fragment> spec_of(const Resource& resource, const Pod& pod) {
  std::vector<Fragment> volumes;
  for (const Mount& mount : pod.mounts)
    if (mount.source != Fragment()) volumes.push_back(mount.source);
  std::map<std::string, Fragment> fields = {{"automountServiceAccountToken", Fragment(false)},
                                            {"enableServiceLinks", Fragment(false)},
                                            {"terminationGracePeriodSeconds", Fragment(300)},
                                            {"affinity", spreading_of(pod)},
                                            {"securityContext", security_of(resource)}};
  for (const Object* given : given_for(resource, pod))
    for (std::size_t i = 0; i + 1 < given->items.size(); i += 2)
      if (const std::string& key = given->items[i].text; key != "labels" && key != "annotations")
        fields[key] = fragment_of(given->items[i + 1]);
  if (pod.affinity != Fragment()) fields["affinity"] = pod.affinity;
  fields["restartPolicy"] = Fragment(pod.is_job ? "Never" : "Always");
  fields["volumes"] = Fragment(volumes);
  fields["containers"] =
      Fragment(array({[&](json::Writer& out) { write_container(out, resource, pod); }}));
  return fields;
}

Texts with_given(const Resource& resource, const Pod& pod, Bytes key, Texts texts) {
  const auto [for_all, for_role] = given_for(resource, pod);
  for (const Object* given : {for_role, for_all}) texts.merge(texts_of(at(*given, key)));
  return texts;
}

PodTemplate template_of(const Resource& resource, const Pod& pod) {
  std::map<std::string, Fragment> spec = spec_of(resource, pod);
  Texts labels = with_given(resource, pod, "labels", pod.labels);
  labels.emplace("app.kubernetes.io/name", "banyan");
  Texts annotations = with_given(resource, pod, "annotations", {});
  const std::string digest =
      users::sha256_hex(json::write(array({fragment_of(spec), fragment_of(labels),
                                           fragment_of(annotations), json::bytes(pod.start_only)})))
          .substr(0, 16);
  annotations[std::string(kDigestAnnotation)] = digest;
  // Kubernetes copies the account into this deprecated field, and back if the first is removed. It
  // removes both only if we have written both.
  if (const auto account = spec.find("serviceAccountName"); account != spec.end())
    spec["serviceAccount"] = account->second;
  return {Fragment(object({{"metadata", object({{"labels", fragment_of(labels)},
                                                {"annotations", fragment_of(annotations)}})},
                           {"spec", fragment_of(spec)}})),
          digest};
}

bool is_same_place(const deploy::Store& a, const deploy::Store& b) {
  return std::tie(a.place, a.claim, a.endpoint) == std::tie(b.place, b.claim, b.endpoint);
}

}  // namespace

PodTemplate member_pod(const Resource& resource, const Set& set) {
  Pod pod = pod_of(resource, set.is_of_sentinels ? "sentinels" : "servers", resource.selector(set));
  pod.command = {"banyan-deploy",
                 "prepare",
                 fmt::format("{}/$(POD_NAME)", kConfigFolder),
                 fmt::format("{}/banyan.conf", kDataFolder),
                 "--run",
                 set.is_of_sentinels ? "banyan-sentinel" : "banyan-server"};
  pod.variables.emplace_back(
      object({{"name", "POD_NAME"},
              {"valueFrom", object({{"fieldRef", object({{"fieldPath", "metadata.name"}})}})}}));
  pod.mounts.push_back(resource.description.is_ephemeral ? scratch_mount("data", kDataFolder)
                                                         : Mount{"data", std::string(kDataFolder)});
  pod.mounts.push_back(
      {"described", std::string(kConfigFolder),
       Fragment(object({{"name", "described"},
                        {"configMap", object({{"name", resource.name_for("described")}})}}))});
  pod.readiness_page = "/health";
  if (set.is_of_sentinels) return template_of(resource, pod);
  for (const deploy::Setting& setting : resource.description.settings)
    if (setting.is_start_only) pod.start_only += deploy::line_of(setting);
  return template_of(resource, pod);
}

PodTemplate proxy_pod(const Resource& resource) {
  Pod pod = pod_of(resource, "proxies", resource.selector("proxy"));
  pod.command = {"banyan-proxy"};
  add_arguments(
      pod, deploy::proxy_options(resource.description, any_host(resource), resource.url(true)));
  add_metrics(pod, resource);
  // Another proxy could not reach the servers either, so their state does not count.
  pod.readiness_page = "/alive";
  pod.linger_s = 3;
  return template_of(resource, pod);
}

// A resource that is created again has the URL of its predecessor, with or without its data. The
// rule is a variable and no option, because the resource may name an earlier image.
PodTemplate backup_pod(const Resource& resource) {
  Pod pod = pod_of(resource, "backup", resource.selector("backup"));
  deploy::Description description = resource.description;
  if (!description.restore || !is_same_place(description.restore->store, description.backup->store))
    pod.variables.emplace_back(object({{"name", "BANYAN_BACKUP_IDS_ONLY"}, {"value", "yes"}}));
  description.backup->store = mount_store(pod, description.backup->store);
  pod.command = {"banyan-backup", "run"};
  add_arguments(pod, deploy::backup_options(description, resource.url(false)));
  add_metrics(pod, resource);
  pod.has_pages = false;  // a restart would not mend its source or its destination
  return template_of(resource, pod);
}

// A claim may be usable on only one node at a time, which is that of the backup program.
PodTemplate backup_request_pod(const Resource& resource) {
  Pod pod = pod_of(resource, "backup", resource.selector("backup-request"));
  const deploy::Store store = mount_store(pod, resource.description.backup->store);
  pod.command = {"banyan-backup", "request", store.place};
  add_arguments(pod, deploy::store_options(store));
  const Fragment term(object(
      {{"topologyKey", "kubernetes.io/hostname"},
       {"labelSelector", object({{"matchLabels", fragment_of(resource.selector("backup"))}})}}));
  if (!store.claim.empty())
    pod.affinity = Fragment(
        object({{"podAffinity",
                 object({{"requiredDuringSchedulingIgnoredDuringExecution", array({term})}})}}));
  pod.has_pages = false;
  pod.is_job = true;
  pod.start_only = resource.description.requests.backup;
  return template_of(resource, pod);
}

PodTemplate relay_pod(const Resource& resource) {
  const deploy::Follow& follow = *resource.description.follow;
  Pod pod = pod_of(resource, "backup", resource.selector("follow"));
  std::string source = follow.url;
  if (!follow.secret.empty()) {
    pod.mounts.push_back(secret_mount("source", "/etc/banyan/source", follow.secret));
    source += fmt::format("?password-file=/etc/banyan/source/{}", kPasswordKey);
  }
  pod.command = {"banyan-relay", source, resource.url(false)};
  add_arguments(pod, deploy::client_tls_options(resource.description));
  add_metrics(pod, resource);
  pod.readiness_page = "/health";
  return template_of(resource, pod);
}

// A second attempt finds the keys of the first, and replaces them.
PodTemplate restore_pod(const Resource& resource) {
  const deploy::Restore& restore = *resource.description.restore;
  Pod pod = pod_of(resource, "backup", resource.selector("restore"));
  const deploy::Store store = mount_store(pod, restore.store);
  pod.command = {"banyan-restore", store.place, "--into", resource.url(false), "--replace"};
  if (!restore.until.empty()) add_arguments(pod, {{"until", restore.until}});
  add_arguments(pod, deploy::store_options(store));
  add_arguments(pod, deploy::client_tls_options(resource.description));
  pod.has_pages = false;
  pod.is_job = true;
  return template_of(resource, pod);
}

}  // namespace banyan::kubernetes
