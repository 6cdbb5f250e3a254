#include "programs/operator/pass.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "deploy/losses.h"
#include "deploy/steps.h"
#include "programs/operator/secrets.h"
#include "programs/operator/status.h"

namespace banyan::kubernetes {
namespace {

using deploy::make_step;
using deploy::NextStep;
using deploy::Step;

constexpr Duration kAfterStep = 200ms, kWhileWaiting = 500ms, kAtRest = 2s;

bool has_condition(const Object& object, Bytes type) {
  return std::ranges::any_of(at(object, "status.conditions").items, [&](const Object& condition) {
    return at(condition, "type").text == type && at(condition, "status").text == "True";
  });
}

class Pass {
 public:
  Pass(const Tools& tools, const Resource& resource, Report& report)
      : tools_(tools),
        resource_(resource),
        description_(resource.description),
        report_(report),
        inventory_(tools.api, resource, tools.log) {}

  Result<Step> run() {
    TRY(passwords_, keep_passwords(tools_.env, tools_.api, resource_, [&](const std::string& name) {
          tools_.log(fmt::format("Wrote the Secret {}.", name));
        }));
    TRY_DO(trust_authority());
    TRY_DO(inventory_.read());
    TRY_DO(retain_claims());
    sets_ = resource_.sets(inventory_.all(kStatefulSet));
    tools_.wire.log_in(passwords_.internal, description_.tls.has_value());
    view_ = deploy::observe(tools_.wire, description_, passwords_.hashes,
                            inventory_.members(sets_, passwords_.internal));
    report_.has_backups = description_.backup.has_value();
    report_.verdict =
        operations::judge(deploy::survey_of(view_), {.has_backups = report_.has_backups});
    if (auto& findings = report_.verdict->findings; awaits_restore())
      findings.insert(findings.begin(), {operations::Level::bad, "not_restored", "",
                                         "The backup has not been restored yet."});
    if (description_.is_paused) return Step{Step::Kind::blocked, "The resource is paused."};
    TRY_DO(label_roles());
    TRY_DO(remove_released_claims());
    // A pod that ends would return with the new template, whatever the core decides.
    if (NextStep step = deploy::refuse_losses(view_, deploy::losses_of_settings(view_)))
      return *step;
    TRY_DO(keep_objects());
    // A pod that is deleted before its set has seen the new template returns with the old one.
    if (inventory_.has_written() || !std::ranges::all_of(inventory_.all(kStatefulSet), is_observed))
      return Step{Step::Kind::wait, "Waiting for Kubernetes to apply the changed objects."};
    const Step step = deploy::decide(tools_.wire, view_);
    if (step.kind != Step::Kind::done) return take(step);
    TRY(const NextStep last, finish());
    return last.value_or(step);
  }

 private:
  bool has_started() const { return at(resource_.object, "status.started").integer != 0; }
  bool awaits_restore() const { return description_.restore && !has_started(); }

  Result<> trust_authority() const {
    if (!description_.tls) return {};
    const std::string& name = description_.tls->secret;
    TRY(const Object secret, tools_.api.get(kSecret, name));
    Texts texts = texts_in(secret);
    for (const char* key : {"tls.crt", "tls.key", "ca.crt"})
      if (texts[key].empty()) return fail(fmt::format("The Secret {} has no key {}.", name, key));
    return tools_.trust(texts["ca.crt"]);
  }

  // The sets of earlier versions let Kubernetes delete claims. They are corrected even while the
  // resource is paused, because that is when people scale them by hand.
  Result<> retain_claims() {
    for (const Object& set : inventory_.all(kStatefulSet))
      if (at(set, "spec.persistentVolumeClaimRetentionPolicy.whenScaled").text == "Delete")
        TRY_DO(inventory_.patch(
            kStatefulSet, set, "the retention policy",
            R"({"spec":{"persistentVolumeClaimRetentionPolicy":{"whenScaled":"Retain"}}})"));
    return {};
  }

  // The write that removes a member also names its claim, so an operator that is killed after it
  // still knows which claim may go. This must run before the set is written again.
  Result<> remove_released_claims() {
    for (const Object& set : inventory_.all(kStatefulSet)) {
      const Object* const claim = inventory_.find(
          kClaim, fmt::format("data-{}-{}", name_of(set), at(set, "spec.replicas").integer));
      if (claim != nullptr && at(*claim, "metadata.uid").text ==
                                  at(set, "metadata.annotations", kReleasedAnnotation).text)
        TRY_DO(inventory_.remove(kClaim, *claim));
    }
    return {};
  }

  // The Services of a group without proxies select these labels. Nothing else reads them.
  Result<> label_roles() {
    if (description_.is_cluster) return {};
    for (const deploy::Seen& member : view_.members) {
      const Object* const pod = inventory_.find(kPod, member.name);
      if (pod == nullptr || member.is_sentinel || !member.is_up()) continue;
      const Bytes role = member.serves_writes() ? "primary" : "replica";
      if (at(*pod, "metadata.labels", kRoleLabel).text == role) continue;
      TRY_DO(inventory_.patch(
          kPod, *pod, "the role",
          json::write_object(
              {{"metadata", json::object({{"labels", json::object({{kRoleLabel, role}})}})}})));
    }
    return {};
  }

  std::vector<Wanted> client_objects() const {
    if (awaits_restore()) return {};
    return objects_for_clients(resource_, passwords_.internal);
  }

  Result<> ensure_set(const Set& set) {
    return inventory_.ensure(stateful_set(resource_, set, passwords_.internal,
                                          inventory_.find(kStatefulSet, resource_.name_of(set))));
  }

  // A Deployment that exists is changed only in finish(), after the servers.
  Result<> keep_objects() {
    std::vector<Wanted> objects = objects_for_members(resource_, sets_);
    for (Wanted& each : client_objects()) objects.push_back(std::move(each));
    for (const Wanted& each : objects)
      if (each.kind != &kDeployment || inventory_.find(kDeployment, each.name) == nullptr)
        TRY_DO(inventory_.ensure(each));
    for (const Set& set : sets_) TRY_DO(ensure_set(set));
    if (std::optional<Wanted> start = object_for_start(resource_, passwords_.internal))
      objects.push_back(*std::move(start));
    return inventory_.remove_others(objects);
  }

  Result<Step> take(const Step& step) {
    if (step.kind == Step::Kind::send) {
      TRY_DO(tools_.wire.order(step.calls));
      tools_.log("Sent the commands of the step: " + step.text);
    } else if (step.kind == Step::Kind::restart) {
      TRY_DO(inventory_.remove(kPod, *inventory_.find(kPod, step.member->name)));
    } else if (step.kind == Step::Kind::remove) {
      Set set = *std::ranges::find_if(sets_, [&](const Set& each) {
        return !each.is_of_sentinels && each.shard == step.member->shard;
      });
      // Somebody else may have added a Sentinel with `kubectl scale`.
      if (step.member->is_sentinel) set = sets_.back();
      CHECK(resource_.members_of(set).back().name == step.member->name);
      --set.replicas;
      if (const Object* const claim = inventory_.find(kClaim, "data-" + step.member->name))
        set.released_claim = at(*claim, "metadata.uid").text;
      TRY_DO(ensure_set(set));
    }
    return step;
  }

  // What is left to do when the members are as described.
  Result<NextStep> finish() {
    for (const auto part :
         {&Pass::remove_empty_sets, &Pass::start, &Pass::update_programs, &Pass::grow_claims}) {
      TRY(NextStep step, (this->*part)());
      if (step) return step;
    }
    return NextStep();
  }

  // A set stays until its pods are gone, so that the resource is not ready before then.
  Result<NextStep> remove_empty_sets() {
    for (const Set& set : sets_) {
      if (set.replicas > 0) continue;
      const Object& object = *inventory_.find(kStatefulSet, resource_.name_of(set));
      if (at(object, "status.replicas").integer == 0)
        TRY_DO(inventory_.remove(kStatefulSet, object));
      return NextStep(
          make_step(Step::Kind::wait, "Waiting for the pods of shard {} to terminate.", set.shard));
    }
    return NextStep();
  }

  // The first data only go into empty servers, also if the resource has found old volumes.
  Result<NextStep> start() {
    const std::optional<Wanted> wanted = object_for_start(resource_, passwords_.internal);
    if (!wanted || (wanted->kind == &kJob && has_started())) return NextStep();
    const Object* const present = inventory_.find(*wanted->kind, wanted->name);
    if (present == nullptr && !has_started() &&
        deploy::first_where(view_, [](const deploy::Seen& its) { return its.facts.keys > 0; }))
      return NextStep(Step{Step::Kind::blocked,
                           "The servers have keys already, so 'start' is not carried out. Remove "
                           "it, or delete the resource and its claims."});
    if (present == nullptr || wanted->kind != &kJob) TRY_DO(inventory_.ensure(*wanted));
    if (wanted->kind != &kJob) {
      report_.has_started = true;
      return NextStep();
    }
    if (present != nullptr && has_condition(*present, "Failed"))
      return NextStep(make_step(
          Step::Kind::blocked, "The restore has failed: {} Correct 'start', and delete the Job {}.",
          last_words_of_restore(), wanted->name));
    report_.has_started = present != nullptr && has_condition(*present, "Complete");
    return NextStep(Step{Step::Kind::wait, report_.has_started ? "The backup has been restored."
                                                               : "Waiting for the restore."});
  }

  std::string last_words_of_restore() const {
    for (const Object& pod : inventory_.all(kPod))
      for (const Object& container : at(pod, "status.containerStatuses").items)
        if (const Bytes log = trim(at(container, "state.terminated.message").text);
            !log.empty() && at(pod, "metadata.labels", kPartLabel).text == "restore")
          return std::string(log.substr(log.rfind('\n') + 1));
    return "see the log of its pod.";
  }

  Result<NextStep> update_programs() {
    for (const Wanted& each : client_objects()) TRY_DO(inventory_.ensure(each));
    if (inventory_.has_written())
      return NextStep(Step{Step::Kind::send, "Updating the programs that accompany the servers."});
    for (const Object& each : inventory_.all(kDeployment)) {
      const std::int64_t count = at(each, "spec.replicas").integer;
      if (!is_observed(each) || at(each, "status.updatedReplicas").integer != count ||
          at(each, "status.replicas").integer != count ||
          at(each, "status.availableReplicas").integer != count)
        return NextStep(make_step(Step::Kind::wait, "Waiting for the pods of {}.", name_of(each)));
    }
    return NextStep();
  }

  Result<NextStep> grow_claims() {
    const std::string& size = description_.storage_size;
    const json::Fragment request(json::object({{"requests", json::object({{"storage", size}})}}));
    for (const deploy::Seen& member : view_.members) {
      const Object* const claim = inventory_.find(kClaim, "data-" + member.name);
      if (member.is_sentinel || claim == nullptr ||
          bytes_in(at(*claim, "spec.resources.requests.storage").text) >= bytes_in(size))
        continue;
      TRY_DO(
          inventory_.patch(kClaim, *claim, "the size",
                           json::write_object({{"spec", json::object({{"resources", request}})}})));
      return NextStep(make_step(Step::Kind::send, "Enlarging the volume of {}.", member.name));
    }
    return NextStep();
  }

  const Tools& tools_;
  const Resource& resource_;
  const deploy::Description& description_;
  Report& report_;
  Inventory inventory_;
  Passwords passwords_;
  std::vector<Set> sets_;
  deploy::View view_;
};

Result<> fill_report(const Tools& tools, const Object& object, Report& report) {
  TRY_IN(const Resource resource, read_resource(object, tools.defaults), "The spec is invalid");
  TRY(const Step step, Pass(tools, resource, report).run());
  report.kind = step.kind;
  report.text = step.text;
  return {};
}

}  // namespace

std::optional<Duration> run_pass(const Tools& tools, const std::string& name) {
  const Result<Object> object = tools.api.get(kBanyan, name);
  if (!object) {
    tools.log(object.error().describe());
    return kAtRest;
  }
  if (object->is_null()) return std::nullopt;
  if (!at(*object, "metadata.deletionTimestamp").is_null()) return kAtRest;
  Report report;
  if (const Result<> filled = fill_report(tools, *object, report); !filled) {
    report.kind = Step::Kind::blocked;
    report.text = filled.error().text();
  }
  const Result<bool> is_new = publish(tools.api, *object, report, tools.env.unix_ms());
  if (!is_new || *is_new) tools.log(report.text);
  if (!is_new) tools.log(is_new.error().describe());
  if (report.kind == Step::Kind::done || report.kind == Step::Kind::blocked) return kAtRest;
  return report.kind == Step::Kind::wait ? kWhileWaiting : kAfterStep;
}

}  // namespace banyan::kubernetes
