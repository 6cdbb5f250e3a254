#include "sim/worlds/operator/fake_kubernetes.h"

#include <fmt/format.h>

#include "config/command_line.h"
#include "programs/operator/secrets.h"
#include "programs/operator/sets.h"
#include "sim/worlds/server_node.h"
#include "users/secrets.h"

namespace banyan::sim {
namespace {

using kubernetes::at;
using kubernetes::claim_of;
using kubernetes::fragment_of;
using kubernetes::is_deleted;
using kubernetes::kClaim;
using kubernetes::kDeployment;
using kubernetes::kPod;
using kubernetes::kStatefulSet;
using kubernetes::name_of;
using kubernetes::Object;
using kubernetes::uid_of;

constexpr const char* kFiller = "/filler";

// Returns a text that stands for the name of a ControllerRevision.
std::string revision_of(const Object& set) {
  return users::sha256_hex(fragment_of(at(set, "spec.template")).text()).substr(0, 8);
}

json::Fragment owned_by(const Object& set) {
  return json::Fragment(json::array({json::object({{"uid", uid_of(set)}})}));
}

}  // namespace

std::optional<NodeId> FakeKubernetes::volume_of(const std::string& pod) const {
  const auto found = volumes_.find(pod);
  return found == volumes_.end() ? std::nullopt : std::optional(found->second);
}

void FakeKubernetes::fill_volume(const std::string& pod) {
  constexpr std::size_t kCapacity = 4 << 20;
  world_.faults().disk_capacity_bytes = kCapacity;
  world_.disk(volumes_.at(pod)).put(kFiller, std::string(kCapacity, 'x'));
}

void FakeKubernetes::work() {
  collect_garbage();
  if (const Object* const secret = find(kubernetes::kSecret, "shop-internal"))
    secret_files_ = kubernetes::texts_in(*secret);
  if (const Object* const files = find(kubernetes::kConfigMap, "shop-described"))
    for (auto& [name, text] : kubernetes::texts_of(at(*files, "data"))) config_files_[name] = text;
  keep_pods();
  keep_claims();
  for (const auto& [name, set] : all(kStatefulSet)) keep_set(set);
  for (const auto& [name, deployment] : all(kDeployment)) {
    const std::int64_t count = at(deployment, "spec.replicas").integer;
    if (kubernetes::is_observed(deployment)) continue;
    change(kDeployment, name, "status",
           {{"observedGeneration", at(deployment, "metadata.generation").integer},
            {"replicas", count},
            {"updatedReplicas", count},
            {"availableReplicas", count}});
  }
  if (const Object* const service = find(kubernetes::kService, "shop")) keep_service(*service);
}

void FakeKubernetes::keep_pods() {
  std::vector<std::string> gone;
  for (const auto& [name, pod] : all(kPod)) {
    const NodeId volume = volumes_.at(name);
    if (!world_.is_up(volume))
      is_deleted(pod) ? gone.push_back(name) : world_.restart(volume);
    else if (is_deleted(pod) && ending_.insert(name).second)
      world_.signal(volume, Signal::terminate);
  }
  for (const std::string& name : gone) {
    ending_.erase(name);
    erase(kPod.plural, name);
  }
}

// A claim is protected while its pod exists.
void FakeKubernetes::keep_claims() {
  std::vector<std::string> gone;
  for (const auto& [name, claim] : all(kClaim)) {
    const std::string pod = name.substr(claim_of("").size());
    const std::string size = at(claim, "spec.resources.requests.storage").text;
    if (is_deleted(claim) && find(kPod, pod) == nullptr) gone.push_back(name);
    if (at(claim, "status.capacity.storage").text == size) continue;
    (void)world_.disk(volumes_.at(pod)).remove(kFiller);
    change(kClaim, name, "status",
           {{"phase", "Bound"}, {"capacity", json::object({{"storage", size}})}});
  }
  for (const std::string& name : gone) erase(kClaim.plural, name);
}

void FakeKubernetes::keep_set(const Object& set) {
  constexpr int kOrdinalsMax = 9;
  int count = 0;
  for (int ordinal = 0; ordinal < kOrdinalsMax; ++ordinal) {
    const std::string name = fmt::format("{}-{}", name_of(set), ordinal);
    const bool is_wanted = ordinal < at(set, "spec.replicas").integer;
    const Object* const pod = find(kPod, name);
    if (pod != nullptr && at(*pod, "metadata.ownerReferences").items.empty())
      change(kPod, name, "metadata", {{"ownerReferences", owned_by(set)}});
    if (pod != nullptr && !is_wanted) {
      if (at(set, "spec.persistentVolumeClaimRetentionPolicy.whenScaled").text == "Delete")
        remove(kClaim.plural, claim_of(name));
      remove(kPod.plural, name);
    }
    // A pod takes a while to start.
    if (pod == nullptr && is_wanted && world_.rng().below(4) == 0) create_pod(set, name);
    count += find(kPod, name) != nullptr ? 1 : 0;
  }
  const Object status = kubernetes::object_of(json::write_object(
      {{"observedGeneration", at(set, "metadata.generation").integer}, {"replicas", count}}));
  if (kubernetes::covers(at(set, "status"), status)) return;
  change(kStatefulSet, name_of(set), "status",
         {{"observedGeneration", at(set, "metadata.generation").integer},
          {"replicas", count},
          {"updateRevision", revision_of(set)}});
}

void FakeKubernetes::keep_service(const Object& service) {
  kubernetes::Texts selector = kubernetes::texts_of(at(service, "spec.selector"));
  const Object* const proxies = find(kDeployment, "shop-proxy");
  if (std::string& part = selector[std::string(kubernetes::kPartLabel)];
      part == "proxy" && proxies != nullptr && at(*proxies, "status.replicas").integer > 0)
    part = "server";
  std::string ip;
  for (const auto& [name, pod] : all(kPod))
    if (ip.empty() && world_.is_up(volumes_.at(name)) &&
        std::ranges::includes(kubernetes::texts_of(at(pod, "metadata.labels")), selector))
      ip = ip_of(volumes_.at(name));
  if (at(service, "spec.clusterIP").text != ip)
    change(kubernetes::kService, "shop", "spec", {{"clusterIP", ip}});
}

void FakeKubernetes::create_pod(const Object& set, const std::string& name) {
  const Object *const files = find(kubernetes::kConfigMap, "shop-described"), *const present = find(
                                                                                  kClaim,
                                                                                  claim_of(name));
  if (find(kubernetes::kSecret, "shop-internal") == nullptr || files == nullptr ||
      at(*files, "data", name).is_null() || (present != nullptr && is_deleted(*present)))
    return;
  if (present != nullptr)
    world_.restart(volumes_.at(name));
  else
    volumes_[name] = world_.add_node(fmt::format("{}.{}", name, ++volumes_made_),
                                     [this, name](Env& env) { return start_process(env, name); });
  world_.network().add_name(
      fmt::format("{}.{}.space.svc.cluster.local", name, at(set, "spec.serviceName").text),
      volumes_.at(name));
  for (Object claim : at(set, "spec.volumeClaimTemplates").items) {
    merge_into(
        claim, "metadata",
        {{"name", claim_of(name)}, {"labels", fragment_of(at(set, "spec.selector.matchLabels"))}});
    if (present == nullptr) write(kClaim.plural, std::move(claim));
  }
  Object pod = at(set, "spec.template");
  merge_into(pod, "metadata",
             {{"name", name},
              {"ownerReferences", owned_by(set)},
              {"labels", json::object({{"controller-revision-hash", revision_of(set)}})}});
  merge_into(pod, "spec", {{"nodeName", fmt::format("node{}", name.back())}});
  merge_into(pod, "status", {{"podIP", ip_of(volumes_.at(name))}});
  write(kPod.plural, std::move(pod));
}

std::unique_ptr<Node> FakeKubernetes::start_process(Env& env, const std::string& pod) {
  Files& files = env.files();
  const auto put = [&](Bytes folder, Bytes name, Bytes text) {
    std::string path = fmt::format("{}/{}", folder, name);
    CHECK(files.make_directories(std::string(folder)));
    world_.disk(volumes_.at(pod)).put(path, text);
    return path;
  };
  for (const auto& [key, text] : secret_files_) put(kubernetes::kInternalFolder, key, text);
  const std::string described =
      put(kubernetes::kConfigFolder, pod, config_files_.at(pod) + "rdbcompression no\n");
  const std::string own = fmt::format("{}/banyan.conf", kubernetes::kDataFolder);
  CHECK(files.make_directories(std::string(kubernetes::kDataFolder)));
  CHECK(deploy::prepare_own_file(files, described, own));
  const std::vector<std::string> words = {
      pod.contains("-sentinel-") ? "banyan-sentinel" : "banyan-server", own};
  Result<config::Loaded> loaded =
      config::load(files, config::parse_command_line(words), [] { return ""; });
  CHECK(loaded.has_value());
  static_cast<SimEnv&>(env).set_memory_meter([] { return std::uint64_t{2} << 20U; });
  auto node = std::make_unique<ServerNode>(env, *std::move(loaded));
  const Result<> started = node->server().start();
  if (!started) fmt::print("{} cannot start: {}\n", pod, started.error().describe());
  CHECK(started.has_value());
  return node;
}

}  // namespace banyan::sim
