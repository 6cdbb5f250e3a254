#include "programs/operator/pass.h"

#include <fmt/ranges.h>

#include "base/too_old.h"
#include "deploy/slot_moves.h"
#include "programs/operator/held_changes.h"
#include "programs/operator/parts.h"
#include "programs/operator/pod_size.h"
#include "programs/operator/pods.h"
#include "programs/operator/secrets.h"
#include "resp/info_text.h"

namespace banyan::kubernetes {
namespace {

constexpr Duration kAfterStep = 200ms, kWhileWaiting = 500ms, kAtRest = 2s;

// Whether the sets of all servers already make their pods as the scene describes them.
bool is_under_way(const Scene& scene) {
  return std::ranges::all_of(scene.sets, [&](const Set& set) {
    const Object* const present = scene.inventory.find(kStatefulSet, scene.resource.name_of(set));
    return set.is_of_sentinels ||
           (present != nullptr &&
            at(*present, "spec.template.metadata.annotations", kDigestAnnotation).text ==
                member_pod(scene.resource, set).digest);
  });
}

class Pass {
 public:
  Pass(const Tools& tools, const Owner& owner)
      : tools_(tools),
        owner_(owner),
        is_paused_(at(owner.object, "spec.paused").integer != 0),
        inventory_(tools.api, owner, tools.log),
        secrets_(tools.env, tools.api, owner, tools.log, is_paused_),
        report_(owner.object) {}

  Outcome run() {
    if (const Result<> ran = run_parts(); !ran) {
      if (is_passing(ran.error())) {
        tools_.log(ran.error().describe());
        return {kAtRest};
      }
      add_error(ran.error());
    }
    conclude();
    const Result<bool> is_new = publish(tools_.api, owner_, report_, tools_.env.unix_ms());
    if (!is_new || *is_new) tools_.log(report_.text);
    if (!is_new) tools_.log(is_new.error().describe());
    return {pause_, report_.kind == Step::Kind::done};
  }

 private:
  void add_step(NextStep step) {
    if (!step) return;
    if (step->kind != Step::Kind::blocked)
      pause_ = std::min(pause_, step->kind == Step::Kind::wait ? kWhileWaiting : kAfterStep);
    steps_.push_back({step->kind, std::move(step->text)});
  }

  void add_error(const Error& error) {
    add_step(Step{is_passing(error) ? Step::Kind::wait : Step::Kind::blocked,
                  std::string(error.text())});
  }

  void add_outcome(Result<NextStep> outcome) {
    outcome ? add_step(*std::move(outcome)) : add_error(outcome.error());
  }

  // The status names all that needs a person, or else the first step.
  void conclude() {
    std::vector<Bytes> blockers;
    for (const Step& step : steps_)
      if (step.kind == Step::Kind::blocked && std::ranges::count(blockers, step.text) == 0)
        blockers.push_back(step.text);
    report_.is_hibernated = report_.is_hibernated && steps_.size() == 1;
    if (steps_.empty()) steps_.push_back({.text = "The servers are as described."});
    report_.kind = blockers.empty() ? steps_.front().kind : Step::Kind::blocked;
    report_.text =
        blockers.empty() ? steps_.front().text : fmt::format("{}", fmt::join(blockers, "\n"));
  }

  Result<Goal> read_goal(const Object& spec, bool may_fall_back) {
    TRY_IN(Resource resource, read_resource(owner_, spec, tools_.defaults), "The spec is invalid");
    return secrets_.read_goal(std::move(resource), may_fall_back);
  }

  Result<Goal> choose_goal() {
    Result<Goal> goal = read_goal(at(owner_.object, "spec"), false);
    if (goal || is_passing(goal.error())) return goal;
    const Result<Object> last_valid = json::read_foreign(secrets_.record().spec);
    if (!last_valid) return goal;
    Result<Goal> earlier = read_goal(*last_valid, true);
    if (!earlier && !is_passing(earlier.error())) return goal;
    add_error(goal.error());
    return earlier;
  }

  // The limit is part of the pods, so it decides which of them are outdated.
  void size_pods(Scene& scene, Resource& resource) {
    const std::int64_t limit = choose_limit(scene);
    if (limit == resource.description.container_bytes) return;
    resource.description.container_bytes = scene.view.description.container_bytes = limit;
    const std::vector<deploy::Member> members = find_members(resource, inventory_, scene.sets);
    for (deploy::Seen& seen : scene.view.members)
      seen.is_outdated = std::ranges::find(members, seen.name, &deploy::Member::name)->is_outdated;
  }

  Result<> observe(Scene& scene, Resource& resource) {
    std::vector<std::string> earlier = secrets_.record().passwords;
    std::string password = std::move(earlier.back());
    earlier.pop_back();
    if (scene.description.tls) TRY_DO(tools_.trust(secrets_.record().authorities));
    tools_.wire.log_in(std::move(password), scene.description.tls.has_value(), std::move(earlier));
    scene.sets = find_sets(scene.resource, inventory_);
    scene.view = deploy::observe(tools_.wire, scene.description, secrets_.hashes(),
                                 find_members(scene.resource, inventory_, scene.sets));
    size_pods(scene, resource);
    report_.observe(scene.view, awaits_restore(scene), tools_.env.unix_ms());
    return {};
  }

  // The pods that this operator would make do not suit such a server. A spec with another image is
  // accepted, so that the server can be upgraded.
  Result<> check_versions(const Scene& scene) const {
    for (const deploy::Seen& seen : scene.view.members) {
      const Bytes version = resp::info_field(seen.info, "banyan_version");
      const Object* const pod = is_too_old(version) ? inventory_.find(kPod, seen.name) : nullptr;
      if (pod == nullptr) continue;
      for (const Object& container : at(*pod, "spec.containers").items)
        if (at(container, "image").text == scene.description.image)
          return fail(too_old(seen.name, version) + ".");
    }
    return {};
  }

  // Puts the accepted values in the place of those that would cost keys. If that does not avoid the
  // cost, as when any restart has one, keep_workloads() refuses it.
  Result<> hold_back_costs(Scene& scene, Resource& resource, Goal goal, int servers) {
    Result<Object> spec = json::read_foreign(secrets_.record().accepted);
    if (!spec) spec = spec_of_claims(scene);
    if (!spec) return {};
    const Result<Resource> accepted = read_resource(owner_, *spec, tools_.defaults);
    // A change that has been admitted is not taken back because it has stopped the only server.
    NextStep refusal = !accepted
                           ? NextStep()
                           : refuse_costs(scene.view, is_under_way(scene) ? scene.description
                                                                          : accepted->description);
    Result<Resource> held =
        refusal ? read_resource(owner_, with_costly_keys_of(*spec, resource.spec), tools_.defaults)
                : fail("");
    if (!held) return {};
    add_step(std::move(refusal));
    goal.resource = *std::move(held);
    const Habitat habitat = resource.habitat;
    resource = secrets_.record().in_effect(goal, servers);
    resource.habitat = habitat;
    return observe(scene, resource);
  }

  Result<NextStep> keep_pods(Scene& scene, const Goal& goal) {
    Record& record = secrets_.record();
    record.filled_shards = deploy::filled_shards(scene.view);
    TRY_DO(secrets_.keep_record());
    TRY(NextStep step, keep_workloads(scene));
    if (scene.are_servers_settled) {
      record.accepted = fragment_of(scene.resource.spec).text();
      record.filled_shards = record.shards;
      TRY_DO(secrets_.keep_record());
      TRY_DO(note_costly_keys(scene));
    }
    if (step) return step;
    TRY(const bool has_advanced, secrets_.advance(goal));
    if (!has_advanced) return NextStep();
    return NextStep(Step{Step::Kind::wait, "Waiting for the next stage of the change."});
  }

  Result<> run_parts() {
    TRY_DO(inventory_.read());
    TRY_DO(secrets_.read());
    Record& record = secrets_.record();
    // Versions before 0.4 have not recorded the spec with which the servers went into hibernation.
    if (record.accepted.empty() &&
        at(condition_in(owner_.object, "Ready"), "reason").text == "Hibernated")
      record.accepted = record.spec;
    const Obstacles obstacles(tools_.api, tools_.env.unix_ms());
    TRY(const Goal goal, choose_goal());
    TRY(const Habitat habitat,
        find_habitat(tools_.api, owner_, inventory_, obstacles, record.demands));
    record.demands = habitat.demands;
    const int servers = count_members(inventory_, owner_.name_for("server"));
    if (record.shards == 0) record.shards = count_shards(goal.resource, inventory_);
    const Result<> has_credentials = secrets_.begin(goal, servers);
    if (!has_credentials) add_error(has_credentials.error());
    Resource resource = record.in_effect(goal, servers);
    resource.habitat = habitat;
    Scene scene{tools_, resource, resource.description, inventory_, obstacles, {}, {}, report_};
    TRY_DO(observe(scene, resource));
    if (const Result<> retained = retain_claims(scene); !retained) add_error(retained.error());
    if (is_paused_) return fail("The resource is paused.");
    TRY_DO(check_versions(scene));
    TRY_DO(hold_back_costs(scene, resource, goal, servers));
    const Result<NextStep> routing = keep_routing(scene), volumes = keep_volumes(scene);
    // No pod may hear of a password that is not in the internal Secret.
    if (has_credentials) add_outcome(keep_pods(scene, goal));
    for (const Result<NextStep>& outcome :
         {routing, volumes, keep_pod_monitor(scene), keep_backup_destination(scene)})
      add_outcome(outcome);
    if (!scene.description.is_hibernating) add_outcome(request_backup(scene));
    if (steps_.empty()) add_step(try_service(scene));
    const std::optional<int> shards = keep_balance(scene, steps_);
    if (!shards) return {};
    record.shards = *shards;
    add_step(make_step(Step::Kind::send, "Changing the number of shards to {}.", *shards));
    return secrets_.keep_record();
  }

  const Tools& tools_;
  const Owner& owner_;
  const bool is_paused_;
  Inventory inventory_;
  Secrets secrets_;
  Report report_;
  std::vector<Step> steps_;  // with their kinds and texts
  Duration pause_ = kAtRest;
};

}  // namespace

std::optional<Outcome> run_pass(const Tools& tools, const std::string& name) {
  Result<Object> object = tools.api.get(kBanyan, name);
  if (!object) tools.log(object.error().describe());
  if (object && object->is_null()) return std::nullopt;
  if (!object || is_deleted(*object)) return Outcome{kAtRest};
  const Owner owner{*std::move(object)};
  return Pass(tools, owner).run();
}

}  // namespace banyan::kubernetes
