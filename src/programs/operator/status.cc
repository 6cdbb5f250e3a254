#include "programs/operator/status.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace banyan::kubernetes {
namespace {

using StepKind = deploy::Step::Kind;

struct Condition {
  Bytes type, status, reason;
  std::string message;
};

std::string timestamp_of(UnixMs time) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%SZ}", fmt::gmtime(static_cast<std::time_t>(time / 1000)));
}

Bytes reason_of(StepKind kind) {
  return kind == StepKind::done ? "AsDescribed" : kind == StepKind::blocked ? "Blocked" : "Working";
}

Bytes status_of(const operations::Finding* fault) {
  return fault == nullptr                             ? "True"
         : fault->level == operations::Level::unknown ? "Unknown"
                                                      : "False";
}

// The condition holds unless there is, or may be, an outage, or a finding has one of these codes.
// Writes that are refused do not keep the backups from running.
Condition condition_of(const Report& report, Bytes type, std::initializer_list<Bytes> codes) {
  if (!report.verdict || report.verdict->is_searching) return {type, "Unknown", "NotObserved", ""};
  const operations::Finding* fault = report.verdict->find(codes);
  for (const operations::Finding& each : report.verdict->findings)
    if (fault == nullptr &&
        (each.level == operations::Level::bad || each.code == "primary_unseen") &&
        (type != "BackedUp" || each.code != "writes_refused"))
      fault = &each;
  return {type, status_of(fault), "Observed", fault == nullptr ? "" : fault->sentences()};
}

Condition health_condition_of(const Report& report) {
  constexpr std::size_t kShown = 20;  // Kubernetes limits the length of a message
  if (!report.verdict) return {"Healthy", "Unknown", "NotObserved", ""};
  std::vector<std::string> texts;
  for (const operations::Finding& each : report.verdict->findings)
    if (each.level != operations::Level::fine && texts.size() < kShown)
      texts.push_back(operations::lines_of(each));
  return {"Healthy", status_of(texts.empty() ? nullptr : &report.verdict->findings.front()),
          "Observed", fmt::format("{}", fmt::join(texts, "\n"))};
}

std::vector<Condition> conditions_of(const Report& report) {
  std::vector<Condition> all = {{"Ready", report.kind == StepKind::done ? "True" : "False",
                                 reason_of(report.kind), report.text}};
  all.push_back(condition_of(report, "Available", {}));
  all.push_back(condition_of(report, "Redundant", {"critical_machine"}));
  if (report.has_backups)
    all.push_back(condition_of(report, "BackedUp", {"backups_missing", "backups_behind"}));
  all.push_back(health_condition_of(report));
  return all;
}

const Object& condition_in(const Object& resource, Bytes type) {
  for (const Object& condition : at(resource, "status.conditions").items)
    if (at(condition, "type").text == type) return condition;
  return at(resource, "status.none");
}

Result<> add_event(const Api& api, const Object& resource, bool is_warning, Bytes reason,
                   Bytes message, UnixMs now) {
  const std::string time = timestamp_of(now);
  return api.create(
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
           {"source", json::object({{"component", "banyan-operator"}})}}));
}

// A step that only waits appears in the status but gets no event. A condition gets an event when it
// changes from true to false.
Result<> add_events(const Api& api, const Object& resource, const Report& report,
                    const std::vector<Condition>& conditions, UnixMs now) {
  if (report.kind != StepKind::wait && report.text != at(resource, "status.message").text)
    TRY_DO(add_event(api, resource, report.kind == StepKind::blocked, reason_of(report.kind),
                     report.text, now));
  for (const Condition& condition : std::span(conditions).subspan(1))
    if (condition.status == "False" &&
        at(condition_in(resource, condition.type), "status").text == "True")
      TRY_DO(add_event(api, resource, true, fmt::format("Not{}", condition.type), condition.message,
                       now));
  return {};
}

}  // namespace

Result<bool> publish(const Api& api, const Object& resource, const Report& report, UnixMs now) {
  const std::int64_t generation = at(resource, "metadata.generation").integer;
  const std::vector<Condition> conditions = conditions_of(report);
  const bool had_started = at(resource, "status.started").integer != 0;
  bool differs = at(resource, "status.observedGeneration").integer != generation ||
                 at(resource, "status.conditions").items.size() != conditions.size() ||
                 (report.has_started && !had_started);
  std::vector<json::Fragment> written;
  for (const Condition& condition : conditions) {
    const Object& before = condition_in(resource, condition.type);
    const bool has_turned = at(before, "status").text != condition.status;
    differs = differs || has_turned || at(before, "message").text != condition.message;
    written.emplace_back(
        json::object({{"type", condition.type},
                      {"status", condition.status},
                      {"reason", condition.reason},
                      {"message", condition.message},
                      {"observedGeneration", generation},
                      {"lastTransitionTime",
                       has_turned ? timestamp_of(now) : at(before, "lastTransitionTime").text}}));
  }
  if (!differs) return false;
  TRY_DO(api.patch(
      kBanyan, name_of(resource) + "/status",
      json::write_object({{"status", json::object({{"observedGeneration", generation},
                                                   {"message", report.text},
                                                   {"started", had_started || report.has_started},
                                                   {"conditions", written}})}})));
  TRY_DO(add_events(api, resource, report, conditions, now));
  return report.text != at(resource, "status.message").text;
}

}  // namespace banyan::kubernetes
