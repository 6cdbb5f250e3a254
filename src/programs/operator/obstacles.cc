#include "programs/operator/obstacles.h"

#include <fmt/format.h>

#include <algorithm>

namespace banyan::kubernetes {
namespace {

std::string reason_in(const Object& state) {
  const Bytes reason = at(state, "reason").text, message = trim(at(state, "message").text);
  return fmt::format("{}{}{}{}", reason, message.empty() ? "" : ": ", message,
                     message.ends_with('.') ? "" : ".");
}

// A container that fails again and again is in turn waiting, running and terminated.
std::string failure_of(const Object& pod) {
  for (const Object& container : at(pod, "status.containerStatuses").items) {
    const Object& waiting = at(container, "state.waiting");
    const std::string& reason = at(waiting, "reason").text;
    if (reason == "CrashLoopBackOff" ||
        (!at(container, "state.terminated").is_null() && at(container, "restartCount").integer > 0))
      return fmt::format("CrashLoopBackOff: {}", last_words_of(pod));
    if (!reason.empty() && reason != "ContainerCreating" && reason != "PodInitializing")
      return reason_in(waiting);
  }
  return "";
}

const Object* unschedulable_in(const Object& pod) {
  const Object& condition = condition_in(pod, "PodScheduled");
  return at(condition, "reason").text == "Unschedulable" ? &condition : nullptr;
}

}  // namespace

std::string last_words_of(const Object& pod) {
  for (const Object& container : at(pod, "status.containerStatuses").items)
    for (const Bytes path : {"state.terminated", "lastState.terminated"}) {
      const Object& end = at(container, path);
      if (end.is_null()) continue;
      const Bytes log = trim(at(end, "message").text);
      if (log.empty() || at(end, "reason").text == "OOMKilled")
        return fmt::format("{}, with exit code {}.", at(end, "reason").text,
                           at(end, "exitCode").integer);
      return std::string(log.substr(log.rfind('\n') + 1));
    }
  return "";
}

std::string trouble_of(const Object& pod) {
  if (std::string failure = failure_of(pod); !failure.empty()) return failure;
  if (const Object* const condition = unschedulable_in(pod)) return reason_in(*condition);
  return at(pod, "status.phase").text == "Pending" ? "its pod is starting." : "";
}

bool Obstacles::is_late(const Object& object) const {
  constexpr Duration kStart = 20s;
  return at(object, "metadata.creationTimestamp").text < timestamp_of(now_ - kStart / 1ms);
}

std::string Obstacles::of_pod(const Object& pod) const {
  if (is_deleted(pod)) return "";
  if (std::string failure = failure_of(pod); !failure.empty()) return failure;
  if (at(pod, "status.phase").text != "Pending" || !is_late(pod)) return "";
  const Object* const condition = unschedulable_in(pod);
  return condition != nullptr ? reason_in(*condition) : newest_event(pod, true);
}

std::string Obstacles::of_controller(const Object& controller) const {
  if (has_condition(controller, "ReplicaFailure"))
    return reason_in(condition_in(controller, "ReplicaFailure"));
  // A pod cannot be created in the moment in which its old claim goes.
  const std::string obstacle = newest_event(controller, true);
  return obstacle.contains("is being deleted") ? "" : obstacle;
}

std::string Obstacles::newest_event(const Object& object, bool must_be_warning) const {
  const std::vector<Object> events =
      api_.list(kEvent, "fieldSelector=involvedObject.uid%3D" + uid_of(object))
          .value_or(std::vector<Object>());
  const auto newest = std::ranges::max_element(events, {}, [](const Object& event) {
    return std::pair(std::max(at(event, "lastTimestamp").text, at(event, "eventTime").text),
                     at(event, "type").text == "Warning");
  });
  if (newest == events.end() || (must_be_warning && at(*newest, "type").text != "Warning"))
    return "";
  return reason_in(*newest);
}

}  // namespace banyan::kubernetes
