#include "programs/operator/status.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>

#include "deploy/cluster_view.h"
#include "resp/info_text.h"

namespace banyan::kubernetes {
namespace {

using StepKind = deploy::Step::Kind;

struct Condition {
  Bytes type, status, reason;
  std::string message;
};

Bytes reason_of(const Report& report) {
  if (report.is_hibernated) return "Hibernated";
  if (report.kind == StepKind::done) return "AsDescribed";
  return report.kind == StepKind::blocked ? "Blocked" : "Working";
}

Bytes status_of(const operations::Finding* fault) {
  return fault == nullptr                             ? "True"
         : fault->level == operations::Level::unknown ? "Unknown"
                                                      : "False";
}

// The condition holds unless there is, or may be, an outage, or a finding has one of these codes.
// Writes that are refused do not keep the backups from running.
Condition condition_of(const Report& report, Bytes type,
                       std::initializer_list<operations::Code> codes) {
  if (!report.verdict || report.verdict->is_searching) return {type, "Unknown", "NotObserved", ""};
  const operations::Finding* fault = report.verdict->find(codes);
  for (const operations::Finding& each : report.verdict->findings)
    if (fault == nullptr &&
        (each.level == operations::Level::bad || each.code == operations::Code::primary_unseen) &&
        (type != "BackedUp" || each.code != operations::Code::writes_refused))
      fault = &each;
  if (fault == nullptr) return {type, "True", "Observed", ""};
  const bool is_outage = type == "Available" && fault->level == operations::Level::bad;
  return {type, status_of(fault), "Observed",
          is_outage ? report.verdict->headline : fault->sentences()};
}

Condition health_condition_of(const Report& report) {
  constexpr std::size_t kShown = 20,
                        kMessageBytesMax = 30'000;  // Kubernetes limits the length of a message
  if (!report.verdict) return {"Healthy", "Unknown", "NotObserved", ""};
  std::vector<std::string> texts;
  std::size_t findings = 0;
  for (operations::Incident incident : report.verdict->incidents) {
    if (findings == kShown) break;
    const std::size_t shown = std::min(incident.findings.size(), kShown - findings);
    incident.findings.erase(incident.findings.begin() + static_cast<std::ptrdiff_t>(shown),
                            incident.findings.end());
    findings += shown;
    texts.push_back(operations::lines_of(incident));
  }
  std::string message = fmt::format("{}", fmt::join(texts, "\n"));
  message.resize(std::min(message.size(), kMessageBytesMax));
  return {"Healthy", status_of(texts.empty() ? nullptr : &report.verdict->findings.front()),
          "Observed", std::move(message)};
}

Condition backup_condition_of(const Report& report) {
  if (report.has_new_destination)
    return {"BackedUp", "False", "Observed", "The new destination has no verified backup yet."};
  Condition condition = condition_of(
      report, "BackedUp", {operations::Code::backups_missing, operations::Code::backups_behind});
  if (condition.status != "True" || report.last_backup) return condition;
  return {"BackedUp", "False", "Observed", "The first backup has not been verified yet."};
}

// The time follows from an age, so it wavers from pass to pass. It also stays while the servers
// cannot be asked.
std::optional<std::string> time_of_last_backup(const Object& resource, const Report& report) {
  constexpr UnixMs kWaver = 10'000;
  if (report.has_new_destination) return std::nullopt;
  const std::string& before = at(resource, "status.lastBackup").text;
  if (report.last_backup && before < timestamp_of(*report.last_backup - kWaver))
    return timestamp_of(*report.last_backup);
  return before.empty() ? std::nullopt : std::optional(before);
}

std::vector<Condition> conditions_of(const Report& report) {
  std::vector<Condition> all = {
      {"Ready", report.kind == StepKind::done ? "True" : "False", reason_of(report), report.text}};
  all.push_back(condition_of(report, "Available", {}));
  all.push_back(condition_of(report, "Redundant", {operations::Code::critical_machine}));
  if (report.has_backups) all.push_back(backup_condition_of(report));
  all.push_back(health_condition_of(report));
  if (report.is_hibernated)
    for (Condition& condition : std::span(all).subspan(1))
      condition = {condition.type, condition.type == "Available" ? "False" : "Unknown",
                   reason_of(report), ""};
  return all;
}

Result<> add_event(const Api& api, const Object& resource, bool is_warning, Bytes reason,
                   Bytes message, UnixMs now) {
  const std::string time = timestamp_of(now);
  TRY_DO(api.create(
      kEvent,
      json::write_object(
          {{"metadata", json::object({{"generateName", name_of(resource) + "."}})},
           {"involvedObject", json::object({{"apiVersion", kBanyan.version},
                                            {"kind", kBanyan.name},
                                            {"name", name_of(resource)},
                                            {"namespace", at(resource, "metadata.namespace").text},
                                            {"uid", at(resource, "metadata.uid").text}})},
           {"type", is_warning ? "Warning" : "Normal"},
           {"reason", reason},
           {"message", message},
           {"firstTimestamp", time},
           {"lastTimestamp", time},
           {"count", 1},
           {"source", json::object({{"component", "banyan-operator"}})}})));
  return {};
}

// A step that only waits appears in the status but gets no event. A condition gets an event when it
// changes from true to false.
Result<> add_events(const Api& api, const Object& resource, const Report& report,
                    const std::vector<Condition>& conditions, UnixMs now) {
  if (report.kind != StepKind::wait && report.text != at(resource, "status.message").text)
    TRY_DO(add_event(api, resource, reason_of(report) == "Blocked", reason_of(report), report.text,
                     now));
  for (const Condition& condition : std::span(conditions).subspan(1))
    if (condition.status == "False" &&
        at(condition_in(resource, condition.type), "status").text == "True")
      TRY_DO(add_event(api, resource, true, fmt::format("Not{}", condition.type), condition.message,
                       now));
  const std::vector<balancer::Decision> listed =
      balancer::read_report(at(resource, "status.balance")).decisions;
  for (const balancer::Decision& each : report.balance.value_or(balancer::Report()).decisions)
    if (each.state != balancer::Decision::State::proposed && !std::ranges::contains(listed, each))
      TRY_DO(add_event(api, resource, each.state == balancer::Decision::State::stopped, "Balance",
                       each.action + " " + (each.effect.empty() ? each.reason : each.effect), now));
  return {};
}

}  // namespace

std::string destination_of(const deploy::Description& description) {
  if (!description.backup) return "";
  const deploy::Store& store = description.backup->store;
  if (!store.claim.empty()) return fmt::format("{} on the claim {}", store.place, store.claim);
  return store.endpoint.empty() ? store.place
                                : fmt::format("{} at {}", store.place, store.endpoint);
}

Report::Report(const Object& resource)
    : has_started(at(resource, "status.started").integer != 0),
      is_following(at(resource, "status.following").integer != 0),
      has_pod_monitor(at(resource, "status.podMonitor").integer != 0),
      backup_destination(at(resource, "status.backupDestination").text),
      switchover(at(resource, "status.requests.switchover").text),
      backup(at(resource, "status.requests.backup").text) {
  if (const Object& stored = at(resource, "status.balance"); !stored.is_null())
    balance = balancer::read_report(stored);
}

void Report::observe(const deploy::View& view, bool awaits_restore, UnixMs now) {
  has_backups = view.description.backup.has_value();
  has_new_destination =
      !backup_destination.empty() && backup_destination != destination_of(view.description);
  operations::Companions companions = {.has_backups = has_backups};
  if (awaits_restore)
    companions.findings = {{operations::Level::bad, operations::Code::not_restored, "",
                            "The backup has not been restored yet."}};
  if (balance) companions.findings.append_range(balance->findings);
  shards = view.description.shards;
  verdict = operations::judge(deploy::survey_of(view), companions);
  std::vector<Bytes> names;
  std::set<Bytes> versions;
  std::map<int, int> up;  // by shard
  for (const deploy::Seen& member : view.members) {
    if (member.is_sentinel) continue;
    if (member.shard < view.description.shards) up[member.shard] += member.is_up() ? 1 : 0;
    if (member.is_up()) versions.insert(resp::info_field(member.info, "banyan_version"));
    if (!member.leads()) continue;
    if (view.description.is_cluster ? deploy::owns_slots(member)
                                    : member.serves_writes() || deploy::has_failed_disk(member))
      names.push_back(member.name);
    if (const auto& ages = member.facts.backup; has_backups && ages && ages->has_verified_backup())
      last_backup = std::min(last_backup.value_or(now), now - ages->base_age_s * 1000);
  }
  primaries = fmt::format("{}", fmt::join(names, ","));
  version = fmt::format("{}", fmt::join(versions, ","));
  copies = std::ranges::min(up | std::views::values);
}

// The uid makes the write fail if the resource has been replaced by another of its name.
Result<bool> publish(const Api& api, const Owner& owner, const Report& report, UnixMs now) {
  const Object& resource = owner.object;
  const std::int64_t generation = at(resource, "metadata.generation").integer;
  const std::vector<Condition> conditions = conditions_of(report);
  std::vector<json::Fragment> written;
  for (const Condition& condition : conditions) {
    const Object& before = condition_in(resource, condition.type);
    const bool has_turned = at(before, "status").text != condition.status;
    written.emplace_back(
        json::object({{"type", condition.type},
                      {"status", condition.status},
                      {"reason", condition.reason},
                      {"message", condition.message},
                      {"observedGeneration", generation},
                      {"lastTransitionTime",
                       has_turned ? timestamp_of(now) : at(before, "lastTransitionTime").text}}));
  }
  const json::Fragment status(json::object(
      {{"observedGeneration", generation},
       {"message", report.text},
       {"primary", report.primaries},
       {"version", report.version},
       {"shards", report.shards},
       {"copies", report.copies},
       {"balance",
        [&](json::Writer& out) {
          report.balance ? write_report(out, *report.balance) : out.value(nullptr);
        }},
       {"selector", fmt::format("{}={},{}=server", kResourceLabel, owner.name(), kPartLabel)},
       {"lastBackup", time_of_last_backup(resource, report)},
       {"backupDestination", report.backup_destination},
       {"started", report.has_started},
       {"following", report.is_following},
       {"podMonitor", report.has_pod_monitor},
       {"requests", json::object({{"switchover", report.switchover}, {"backup", report.backup}})},
       {"conditions", written}}));
  if (covers(at(resource, "status"), object_of(status.text()))) return false;
  TRY_DO(api.patch(kBanyan, owner.name() + "/status",
                   json::write_object({{"metadata", json::object({{"uid", uid_of(resource)}})},
                                       {"status", status}})));
  TRY_DO(add_events(api, resource, report, conditions, now));
  return report.text != at(resource, "status.message").text;
}

}  // namespace banyan::kubernetes
