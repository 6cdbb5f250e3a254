// The pods of a resource: the sets of its members, which the core's steps change, and the
// Deployments of the programs beside them.
#include <ranges>

#include "base/check.h"
#include "deploy/losses.h"
#include "deploy/steps.h"
#include "programs/operator/parts.h"

namespace banyan::kubernetes {
namespace {

// The relay is started by bring_first_data().
std::vector<Wanted> wanted_programs(const Scene& scene) {
  const Resource& resource = scene.resource;
  std::vector<Wanted> all;
  // The Service of the pods tells at which addresses the programs must listen.
  if (awaits_restore(scene) ||
      (scene.inventory.find(kService, resource.name_for("pods")) == nullptr &&
       scene.inventory.all(kDeployment).empty()))
    return all;
  if (scene.description.proxies > 0)
    all.push_back(deployment(resource, "proxy", scene.description.proxies, proxy_pod(resource)));
  if (scene.description.backup)
    all.push_back(deployment(resource, "backup", 1, backup_pod(resource)));
  if (scene.description.follow && scene.report.has_started)
    all.push_back(deployment(resource, "follow", 1, relay_pod(resource)));
  return all;
}

// Whether writing the Deployment would replace pods that exist.
bool replaces_pods(const Scene& scene, const Wanted& wanted) {
  constexpr Bytes kPath = "spec.template.metadata.annotations";
  const Object* const present = scene.inventory.find(kDeployment, wanted.name);
  return present != nullptr && !scene.description.is_hibernating &&
         at(*present, "status.replicas").integer > 0 &&
         at(*present, kPath, kDigestAnnotation) !=
             at(object_of(wanted.json), kPath, kDigestAnnotation);
}

// The programs get new pods only after the servers. Proxies stay while the Service leads to them.
Result<> keep_objects(Scene& scene) {
  Inventory& inventory = scene.inventory;
  TRY_DO(inventory.ensure(described_files(scene.resource, scene.sets)));
  for (const Set& set : scene.sets) TRY_DO(keep_set(scene, set));
  const std::vector<Wanted> wanted_budgets = budgets(scene.resource, scene.sets);
  for (const Wanted& each : wanted_budgets) TRY_DO(inventory.ensure(each));
  TRY_DO(inventory.remove_others(kBudget, wanted_budgets));
  std::vector<Wanted> programs = wanted_programs(scene);
  for (const Wanted& each : programs)
    if (!replaces_pods(scene, each)) TRY_DO(inventory.ensure(each));
  if (leads_to_proxies(scene))
    programs.push_back({&kDeployment, scene.resource.name_for("proxy"), ""});
  if (scene.description.follow)
    programs.push_back({&kDeployment, scene.resource.name_for("follow"), ""});
  return inventory.remove_others(kDeployment, programs);
}

Result<> remove_member(Scene& scene, const deploy::Seen& member) {
  Set set = *std::ranges::find_if(scene.sets, [&](const Set& each) {
    return each.is_of_sentinels == member.is_sentinel && each.shard == member.shard;
  });
  CHECK(scene.resource.members_of(set).back().name == member.name);
  --set.members;
  const Object* const claim = scene.inventory.find(kClaim, claim_of(member.name));
  set.released_claim = claim == nullptr ? "" : uid_of(*claim);
  return keep_set(scene, set);
}

// A member whose claim was deleted is restarted, so that it gets a new one while other copies run.
Result<> check_may_stop(const Scene& scene, const deploy::Seen& member, bool stops_alone) {
  if (member.is_sentinel || !is_losing_volume(scene.inventory, member.name) ||
      (stops_alone && deploy::first_where(scene.view, [&](const deploy::Seen& its) {
         return &its != &member && !its.is_sentinel && its.shard == member.shard && its.is_up();
       })))
    return {};
  return fail(lone_volume_warning(member.name));
}

// A resource that is created again in another mode would start empty beside its data.
NextStep refuse_other_mode(const Scene& scene) {
  const bool is_cluster = scene.description.is_cluster;
  const std::string prefix = claim_of(scene.resource.name_for(is_cluster ? "shard" : "server"));
  std::vector<const Object*> claims = scene.inventory.all(kClaim, "server");
  std::erase_if(claims, [](const Object* claim) { return is_deleted(*claim); });
  const auto is_of_mode = [&](const Object* claim) { return name_of(*claim).starts_with(prefix); };
  if (claims.empty() || !scene.inventory.all(kStatefulSet).empty() ||
      std::ranges::any_of(claims, is_of_mode))
    return std::nullopt;
  return make_step(Step::Kind::blocked,
                   "Claims such as {} have the data of a {}. Create the resource in that mode, or "
                   "delete these claims.",
                   name_of(*claims.front()), is_cluster ? "group" : "cluster");
}

Result<> take(Scene& scene, const Step& step) {
  if (step.kind == Step::Kind::restart) {
    TRY_DO(check_may_stop(scene, *step.member, true));
    return scene.inventory.remove(kPod, *scene.inventory.find(kPod, step.member->name));
  }
  if (step.kind == Step::Kind::remove) return remove_member(scene, *step.member);
  if (step.kind != Step::Kind::send) return {};
  TRY_DO(scene.tools.wire.order(step.calls));
  scene.tools.log("Sent the commands of the step: " + step.text);
  return {};
}

NextStep obstacle_of_members(const Scene& scene) {
  for (const deploy::Seen& member : scene.view.members) {
    if (deploy::has_failed_disk(member) || !member.facts.disk_error.empty())
      return make_step(Step::Kind::blocked,
                       "{} cannot write to its volume. If that is full, raise storage.size.",
                       member.name);
    if (member.is_up()) continue;
    if (deploy::is_wrong_password(member.error))
      return make_step(Step::Kind::blocked,
                       "{} refuses the internal password. Put the earlier one back into the Secret "
                       "{}, or delete all pods at once.",
                       member.name, scene.resource.name_for("internal"));
    const Object* const pod = scene.inventory.find(kPod, member.name);
    const Object* const set =
        scene.inventory.find(kStatefulSet, Bytes(member.name).substr(0, member.name.rfind('-')));
    if (const std::string obstacle = pod != nullptr   ? scene.obstacles.of_pod(*pod)
                                     : set != nullptr ? scene.obstacles.of_controller(*set)
                                                      : "";
        !obstacle.empty())
      return make_step(Step::Kind::blocked, "{} cannot run: {}{}", member.name, obstacle,
                       !member.is_sentinel && scene.description.container_bytes == 0 &&
                               scene.resource.habitat.demands.contains("memory")
                           ? " Give the resource its 'memory'."
                           : "");
  }
  return std::nullopt;
}

// The step for a Deployment or a Job whose pods are not as they should be.
Step await_pods(const Scene& scene, const Object& controller, Step otherwise) {
  const std::vector<const Object*> pods =
      scene.inventory.all(kPod, at(controller, "metadata.labels", kPartLabel).text);
  std::string obstacle;
  for (const Object* pod : pods)
    if (obstacle.empty()) obstacle = scene.obstacles.of_pod(*pod);
  if (obstacle.empty() && (pods.empty() || has_condition(controller, "ReplicaFailure")))
    obstacle = scene.obstacles.of_controller(controller);
  if (obstacle.empty()) return otherwise;
  if (obstacle.contains("--new-source")) obstacle += ". That option is 'backup.newSource' here.";
  return make_step(Step::Kind::blocked, "{} cannot run: {}", name_of(controller), obstacle);
}

Result<NextStep> update_programs(Scene& scene) {
  const int writes = scene.inventory.writes();
  for (const Wanted& each : wanted_programs(scene)) TRY_DO(scene.inventory.ensure(each));
  if (scene.inventory.writes() != writes)
    return NextStep(Step{Step::Kind::send, "Updating the programs that accompany the servers."});
  for (const Object& each : scene.inventory.all(kDeployment)) {
    const std::int64_t count = at(each, "spec.replicas").integer;
    if (!is_observed(each) || at(each, "status.updatedReplicas").integer != count ||
        at(each, "status.replicas").integer != count ||
        at(each, "status.availableReplicas").integer != count)
      return NextStep(await_pods(
          scene, each, make_step(Step::Kind::wait, "Waiting for the pods of {}.", name_of(each))));
  }
  return NextStep();
}

// A set stays until its pods are gone, so that the resource is not ready before then.
Result<NextStep> remove_empty_sets(Scene& scene) {
  for (const Set& set : scene.sets) {
    if (set.members > 0) continue;
    const Object& object = *scene.inventory.find(kStatefulSet, scene.resource.name_of(set));
    if (at(object, "status.replicas").integer == 0 && set.released_claim.empty())
      TRY_DO(scene.inventory.remove(kStatefulSet, object));
    return NextStep(
        make_step(Step::Kind::wait, "Waiting for the pods of shard {} to terminate.", set.shard));
  }
  return NextStep();
}

// Their claims hold no data, and would mislead the Sentinels of a later group.
Result<NextStep> remove_sentinels(Scene& scene) {
  if (scene.description.has_sentinels || scene.description.is_cluster) return NextStep();
  bool is_any_left = !scene.inventory.all(kPod, "sentinel").empty();
  for (const Kind* kind : {&kStatefulSet, &kClaim})
    for (const Object* each : scene.inventory.all(*kind, "sentinel")) {
      TRY_DO(scene.inventory.remove(*kind, *each));
      is_any_left = true;
    }
  return is_any_left ? NextStep(Step{Step::Kind::send, "Removing the Sentinels."}) : NextStep();
}

NextStep await_hibernation(Scene& scene) {
  scene.report.is_hibernated =
      std::ranges::all_of(scene.inventory.all(kPod), [](const Object& pod) {
        const std::string& phase = at(pod, "status.phase").text;
        return phase == "Succeeded" || phase == "Failed";
      });
  if (scene.report.is_hibernated) return Step{Step::Kind::blocked, "The resource hibernates."};
  return Step{Step::Kind::wait, "Waiting for the pods to terminate."};
}

}  // namespace

Step await_job(const Scene& scene, const Object& job, Bytes what, Bytes remedy) {
  if (!has_condition(job, "Failed"))
    return await_pods(scene, job, make_step(Step::Kind::wait, "Waiting for the {}.", what));
  std::string cause = "see the log of its pod.";
  for (const Object* pod : scene.inventory.all(kPod, at(job, "metadata.labels", kPartLabel).text))
    if (std::string words = last_words_of(*pod); !words.empty()) cause = std::move(words);
  if (!cause.ends_with('.')) cause += '.';
  return make_step(Step::Kind::blocked, "The {} has failed: {} {}", what, cause, remedy);
}

Result<NextStep> keep_workloads(Scene& scene) {
  if (NextStep step = refuse_other_mode(scene)) return step;
  // A pod that ends would return with the new template, whatever the core decides.
  if (NextStep step = deploy::refuse_losses(scene.view, deploy::losses_of_settings(scene.view))) {
    if (const NextStep harmless = deploy::change_without_losses(scene.view))
      TRY_DO(take(scene, *harmless));
    return step;
  }
  if (scene.description.is_hibernating)
    for (const deploy::Seen* member : deploy::members_where(scene.view, &deploy::Seen::is_up))
      TRY_DO(check_may_stop(scene, *member, false));
  if (const auto missed = find_missed_shard(scene.resource, scene.inventory, scene.view))
    scene.sets.push_back(*missed);
  const int writes = scene.inventory.writes();
  TRY_DO(keep_objects(scene));
  if (scene.description.is_hibernating) return await_hibernation(scene);
  // A pod that is deleted before its set has seen the new template returns with the old one.
  if (scene.inventory.writes() != writes ||
      !std::ranges::all_of(scene.inventory.all(kStatefulSet), is_observed))
    return NextStep(Step{Step::Kind::wait, "Waiting for Kubernetes to apply the changed objects."});
  const Step step = deploy::decide(scene.tools.wire, scene.view);
  if (step.kind == Step::Kind::wait) return NextStep(obstacle_of_members(scene).value_or(step));
  TRY_DO(take(scene, step));
  if (step.kind != Step::Kind::done) return NextStep(step);
  scene.are_servers_settled = true;
  for (const auto part :
       {remove_empty_sets, bring_first_data, update_programs, remove_sentinels, switch_over}) {
    TRY(NextStep last, part(scene));
    if (last) return last;
  }
  return NextStep();
}

}  // namespace banyan::kubernetes
