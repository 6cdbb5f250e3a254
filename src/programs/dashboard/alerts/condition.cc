#include "programs/dashboard/alerts/condition.h"

#include <algorithm>

namespace banyan::dashboard::alerts {

const char* name_of(Severity severity) {
  if (severity == Severity::none) return "none";
  return severity == Severity::warning ? "warning" : "critical";
}

Condition ConditionTracker::look(const Survey& survey, const Verdict& verdict) {
  const auto is_silent = [&survey](const std::string& address) {
    const auto node = survey.nodes().find(address);
    return node != survey.nodes().end() && !node->second.is_up() &&
           node->second.state != Node::State::waiting;
  };
  std::set<std::string> primaries;
  for (const auto& [number, group] : survey.groups())
    if (survey.serves_keys(group) && !group.primary.empty()) primaries.insert(group.primary);
  suspects_.insert(primaries.begin(), primaries.end());

  Condition condition = {.headline = verdict.headline};
  for (const std::string& address : suspects_)
    if (is_silent(address)) condition.lost_primaries.insert(address);
  std::erase_if(suspects_, [&](const std::string& address) {
    const auto node = survey.nodes().find(address);
    return node == survey.nodes().end() || (node->second.is_up() && !primaries.contains(address));
  });

  if (verdict.level == Level::bad || std::ranges::any_of(primaries, is_silent))
    condition.severity = Severity::critical;
  else if (verdict.level == Level::warn || !condition.lost_primaries.empty())
    condition.severity = Severity::warning;
  return condition;
}

std::optional<Duration> delay_of_news(const Condition& announced, const Condition& present) {
  const bool stays_fine =
      announced.severity == Severity::none && present.severity == Severity::none;
  if (stays_fine || announced == present) return std::nullopt;
  if (!std::ranges::includes(announced.lost_primaries, present.lost_primaries)) return 0s;
  const bool becomes_critical =
      present.severity == Severity::critical && announced.severity != Severity::critical;
  return becomes_critical ? kOutageDelay : kChangeDelay;
}

}  // namespace banyan::dashboard::alerts
