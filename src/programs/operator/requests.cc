// The requests for a switchover and for a backup. The status names those that were carried out.
#include "deploy/cluster_view.h"
#include "deploy/settings.h"
#include "programs/operator/parts.h"

namespace banyan::kubernetes {
namespace {

constexpr Bytes kPreferred = "1", kUsual = "100";  // values of replica-priority

deploy::Wire::Call priority_for(const deploy::Seen& server, Bytes priority) {
  return {server.reach,
          {{"CONFIG", "SET", "replica-priority", std::string(priority)}, {"CONFIG", "REWRITE"}}};
}

Result<bool> knows_preference(const Scene& scene, const deploy::Seen& sentinel,
                              const deploy::Seen& target) {
  TRY(const std::vector<resp::Value> replies,
      scene.tools.wire
          .call({{sentinel.reach, {{"SENTINEL", "REPLICAS", scene.description.group_name}}}})
          .front());
  return std::ranges::any_of(replies.front().items, [&](const resp::Value& replica) {
    Texts fields = texts_of(replica);
    return fields["runid"] == target.facts.run_id && fields["slave-priority"] == kPreferred;
  });
}

// Sentinels cannot be told whom to promote, so the target gets the best priority for a while.
Result<Step> promote(const Scene& scene, const deploy::Seen& target) {
  const std::string text = fmt::format("Handing the primary's role over to {}.", target.name);
  if (scene.description.is_cluster)
    return deploy::sending(text, {{target.reach, {{"CLUSTER", "FAILOVER"}}}});
  if (std::to_string(target.facts.priority) != kPreferred)
    return deploy::sending(fmt::format("Making the Sentinels prefer {}.", target.name),
                           {priority_for(target, kPreferred)});
  const deploy::Seen& sentinel = *deploy::first_where(scene.view, &deploy::Seen::is_sentinel);
  TRY(const bool knows, knows_preference(scene, sentinel, target));
  if (!knows)
    return make_step(Step::Kind::wait, "Waiting for {} to prefer {}.", sentinel.name, target.name);
  return deploy::sending(
      text,
      {{sentinel.reach, {{"SENTINEL", "FAILOVER", scene.description.group_name, "COORDINATED"}}}});
}

// A preference that stayed would make the Sentinels promote that server even if it lacks writes.
Result<NextStep> end_preferences(const Scene& scene, Bytes pending) {
  for (const deploy::Seen& server : scene.view.members)
    if (scene.description.has_sentinels && !server.is_sentinel && server.name != pending &&
        deploy::value_in(server.settings, "replica-priority") == kPreferred) {
      TRY_DO(scene.tools.wire.order({priority_for(server, kUsual)}));
      return NextStep(make_step(Step::Kind::send, "Ending the preference for {}.", server.name));
    }
  return NextStep();
}

}  // namespace

Result<NextStep> switch_over(Scene& scene) {
  const std::string& name = scene.description.requests.switchover;
  if (name.empty()) scene.report.switchover.clear();
  const bool is_done = name == scene.report.switchover;
  TRY(NextStep ending, end_preferences(scene, is_done ? Bytes() : Bytes(name)));
  if (ending || is_done) return ending;
  const deploy::Seen* const target = deploy::first_where(
      scene.view, [&](const deploy::Seen& its) { return its.name == name && !its.is_sentinel; });
  if (target == nullptr)
    return fail(fmt::format("requests.switchover: there is no server {}.", name));
  if (target->leads()) {
    scene.report.switchover = name;
    return NextStep(make_step(Step::Kind::send, "{} is a primary, as requested.", name));
  }
  TRY(const Step step, promote(scene, *target));
  TRY_DO(scene.tools.wire.order(step.calls));
  return NextStep(step);
}

Result<NextStep> request_backup(Scene& scene) {
  const std::string& request = scene.description.requests.backup;
  const Object* const present =
      scene.inventory.find(kJob, scene.resource.name_for("backup-request"));
  if (request.empty()) scene.report.backup.clear();
  if (request == scene.report.backup) {
    if (present != nullptr) TRY_DO(scene.inventory.remove(kJob, *present));
    return NextStep();
  }
  if (!scene.description.backup) return fail("requests.backup: this needs the key 'backup'.");
  const PodTemplate pod = backup_request_pod(scene.resource);
  if (present == nullptr) {
    if (!deploy::first_where(scene.view, [](const deploy::Seen& its) { return its.facts.backup; }))
      return NextStep(Step{Step::Kind::wait, "Waiting for the backup program to report."});
    TRY_DO(scene.inventory.ensure(job(scene.resource, "backup-request", pod)));
  } else if (at(*present, "spec.template.metadata.annotations", kDigestAnnotation).text !=
             pod.digest) {
    TRY_DO(scene.inventory.remove(kJob, *present));
  } else if (!has_condition(*present, "Complete")) {
    return NextStep(
        await_job(scene, *present, "requested backup", "Change the request to try again."));
  } else {
    scene.report.backup = request;
    return NextStep(Step{Step::Kind::send, "The requested backup has been stored."});
  }
  return NextStep(Step{Step::Kind::wait, "Waiting for the requested backup."});
}

}  // namespace banyan::kubernetes
