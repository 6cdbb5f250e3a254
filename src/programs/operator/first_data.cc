// The key `start`. The first data go only into empty servers, because a resource may be created
// again, or lose its status in a restore of the namespace, and find its volumes.
#include "programs/operator/parts.h"

namespace banyan::kubernetes {
namespace {

// A server's claim or pod has this annotation while its data may be only a part of a backup.
constexpr Bytes kRestoringAnnotation = "banyan.example.org/restoring";
constexpr Bytes kRelayPositionKey = "banyan-relay:1";

const Kind& holder_kind(const Scene& scene) {
  return scene.description.is_ephemeral ? kPod : kClaim;
}

Result<> mark_restoring(Scene& scene, std::optional<Bytes> value) {
  for (const Object* holder : scene.inventory.all(holder_kind(scene), "server"))
    TRY_DO(scene.inventory.mark(holder_kind(scene), *holder, "annotations", kRestoringAnnotation,
                                value));
  return {};
}

bool has_keys(const Scene& scene) {
  return deploy::first_where(scene.view,
                             [](const deploy::Seen& its) { return its.facts.keys > 0; });
}

Result<NextStep> restore(Scene& scene) {
  const Wanted wanted = job(scene.resource, "restore", restore_pod(scene.resource));
  const Object* const present = scene.inventory.find(kJob, wanted.name);
  if (present != nullptr && !has_condition(*present, "Complete"))
    return NextStep(await_job(scene, *present, "restore",
                              fmt::format("Correct 'start', and delete the Job {}.", wanted.name)));
  const bool is_unfinished =
      std::ranges::any_of(scene.inventory.all(holder_kind(scene), "server"), [](const Object* its) {
        return !at(*its, "metadata.annotations", kRestoringAnnotation).is_null();
      });
  if (present == nullptr && (is_unfinished || !has_keys(scene))) {
    TRY_DO(mark_restoring(scene, "true"));
    TRY_DO(scene.inventory.ensure(wanted));
    return NextStep(Step{Step::Kind::wait, "Waiting for the restore."});
  }
  TRY_DO(mark_restoring(scene, std::nullopt));
  scene.report.has_started = true;
  return NextStep(Step{Step::Kind::send, present != nullptr
                                             ? "The backup has been restored."
                                             : "The servers have keys, so no backup is restored."});
}

Result<std::int64_t> send_about_position(const Scene& scene, const std::string& command) {
  const deploy::Seen& primary = *deploy::first_where(scene.view, &deploy::Seen::leads);
  TRY(const std::vector<resp::Value> replies,
      scene.tools.wire.call({{primary.reach, {{command, std::string(kRelayPositionKey)}}}})
          .front());
  if (replies.front().is_error()) return fail(replies.front().text);
  return replies.front().integer;
}

// The keys of a relay that was following are no obstacle.
Result<NextStep> follow(Scene& scene) {
  if (has_keys(scene)) {
    TRY(const std::int64_t has_position, send_about_position(scene, "EXISTS"));
    if (has_position == 0)
      return NextStep(Step{Step::Kind::blocked,
                           "The servers have keys already, so 'start' is not carried out. Remove "
                           "it, or delete the resource and its claims."});
  }
  scene.report.has_started = scene.report.is_following = true;
  return NextStep(Step{Step::Kind::send, "Starting the relay."});
}

Result<NextStep> end_following(Scene& scene) {
  if (!scene.inventory.all(kPod, "follow").empty())
    return NextStep(Step{Step::Kind::wait, "Waiting for the relay to end."});
  TRY_DO(send_about_position(scene, "DEL"));
  scene.report.is_following = false;
  return NextStep();
}

}  // namespace

// The Service for applications appears when the restore has succeeded.
bool awaits_restore(const Scene& scene) {
  return scene.description.restore && !scene.report.has_started &&
         scene.inventory.find(kService, scene.resource.name()) == nullptr;
}

Result<NextStep> bring_first_data(Scene& scene) {
  const Object* const its_job = scene.inventory.find(kJob, scene.resource.name_for("restore"));
  if (its_job != nullptr)
    TRY_DO(scene.description.restore ? scene.inventory.adopt(kJob, *its_job)
                                     : scene.inventory.remove(kJob, *its_job));
  if (awaits_restore(scene)) return restore(scene);
  TRY_DO(mark_restoring(scene, std::nullopt));
  if (scene.description.restore) scene.report.has_started = true;
  if (scene.description.follow && !scene.report.has_started) return follow(scene);
  if (scene.description.follow) scene.report.is_following = true;
  return scene.report.is_following && !scene.description.follow ? end_following(scene) : NextStep();
}

}  // namespace banyan::kubernetes
