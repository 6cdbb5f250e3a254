// The sentence that sums a verdict up.
#include <algorithm>

#include "operations/rules.h"
#include "operations/slot_ranges.h"

namespace banyan::operations {
namespace {

// The words of a clause for one subject, and for several.
std::pair<Bytes, Bytes> words_of(Clause clause) {
  switch (clause) {
    case Clause::machine:
      return {"the machine {} does not answer", "{} machines do not answer"};
    case Clause::node:
      return {"{} does not answer", "{} nodes do not answer"};
    case Clause::proxy:
      return {"the proxy {} does not answer", "{} proxies do not answer"};
    case Clause::refusal:
      return {"{} turns clients away", "{} nodes turn clients away"};
    case Clause::rival:
      return {"{} is a second primary", "{} servers are second primaries"};
    case Clause::site:
      return {"there is no link to site {}", "there is no link to {} sites"};
    case Clause::stale:
      return {"{} is out of sync", "{} replicas are out of sync"};
    case Clause::link:
      return {"a link of {} does not work", "links of {} nodes do not work"};
    case Clause::disk:
      return {"{} cannot write to its disk", "{} servers cannot write to their disks"};
    case Clause::password:
      return {"{} has another password than its replicas",
              "{} primaries have other passwords than their replicas"};
    case Clause::expired:
      return {"a certificate of {} has expired", "certificates of {} programs have expired"};
    case Clause::expiring:
      return {"a certificate of {} expires soon", "certificates of {} programs expire soon"};
    case Clause::backups:
      return {"the backups are behind", "the backups are behind"};
    case Clause::none:
      break;
  }
  return {};
}

// A machine stands for its programs.
std::vector<std::string> clauses_of_failures(const Verdict& verdict) {
  std::map<Clause, std::vector<const Finding*>> failures;
  for (const Finding& finding : verdict.findings)
    failures[code_facts(finding.code).clause].push_back(&finding);
  failures.erase(Clause::none);
  std::set<std::string> covered;
  std::vector<std::string> clauses;
  for (const auto& [clause, findings] : failures) {
    std::set<std::string> subjects;
    for (const Finding* const finding : findings) {
      if (covered.contains(finding->subject)) continue;
      subjects.insert(finding->subject);
      if (clause == Clause::machine) covered.insert(finding->nodes.begin(), finding->nodes.end());
    }
    const auto [one, several] = words_of(clause);
    if (subjects.size() == 1) clauses.push_back(fmt::format(fmt::runtime(one), *subjects.begin()));
    if (subjects.size() > 1) clauses.push_back(fmt::format(fmt::runtime(several), subjects.size()));
  }
  return clauses;
}

std::string clause_of_risk(const Resilience& resilience) {
  const auto &machines = resilience.critical_machines, &zones = resilience.critical_zones;
  if (machines.size() > 2) return fmt::format("{} machines must not fail", machines.size());
  if (!machines.empty()) return fmt::format("{} must not fail", fmt::join(machines, " and "));
  if (zones.size() > 2) return fmt::format("{} zones must not fail", zones.size());
  if (!zones.empty()) return fmt::format("zone {} must not fail", fmt::join(zones, " and zone "));
  return "";
}

// In slots if the keys are distributed by slots, and otherwise in groups.
std::string sentence_of_extent(const Survey& survey) {
  const bool has_slots = survey.slots() != 0;
  std::map<Outage, std::int64_t> amounts;
  if (survey.kind() == Survey::Kind::cluster && !survey.slots_without_owner().empty())
    amounts[Outage::all] = count_slots(survey.slots_without_owner());
  for (const auto& [number, group] : survey.groups())
    if (survey.serves_keys(group))
      amounts[outage_of(survey, group)] += has_slots ? count_slots(group.slots) : 1;
  const std::int64_t all = has_slots ? std::int64_t{survey.slots()} : std::ssize(survey.groups());
  const Bytes unit = has_slots ? "slot" : "group";
  constexpr std::tuple<Outage, Bytes, Bytes, Bytes> kPhrases[] = {
      {Outage::all, "is served", "is not served", "are not served"},
      {Outage::new_clients, "takes new clients", "takes no new clients", "take no new clients"},
      {Outage::writes, "takes writes", "takes no writes", "take no writes"}};
  std::vector<std::string> parts;
  for (const auto& [outage, none, one, several] : kPhrases) {
    const std::int64_t amount = amounts[outage];
    if (amount >= all) return fmt::format("No {} {}.", unit, none);
    if (amount > 0)
      parts.push_back(fmt::format("{}{} {}", amount,
                                  parts.empty() ? fmt::format(" of {} {}s", all, unit) : " more",
                                  amount == 1 ? one : several));
  }
  return parts.empty() ? "" : fmt::format("{}.", fmt::join(parts, ", and "));
}

// Redis and Valkey do not report that they refuse everything because another shard is down.
bool is_stopped_by_others(const Survey& survey, const Node& primary) {
  if (survey.kind() != Survey::Kind::cluster || primary.facts.reports_service) return false;
  const auto is_down = [&](const auto& entry) {
    const Group& group = entry.second;
    return !group.slots.empty() &&
           (group.primary.empty() || survey.nodes().at(group.primary).is_called_down);
  };
  return (primary.report.setting("cluster-require-full-coverage") == "yes" &&
          (!survey.slots_without_owner().empty() ||
           std::ranges::any_of(survey.groups(), is_down))) ||
         (!count_owners(survey).are_majority() &&
          std::ranges::none_of(survey.nodes(), [](const auto& entry) {
            return entry.second.state == Node::State::unreachable;
          }));
}

}  // namespace

Outage outage_of(const Survey& survey, const Group& group) {
  if (group.primary.empty()) return Outage::all;
  const Node& primary = survey.nodes().at(group.primary);
  if (primary.state == Node::State::down) return Outage::all;
  if (primary.is_up() &&
      (!primary.facts.reads_refusal.empty() || is_stopped_by_others(survey, primary)))
    return Outage::all;
  if (primary.turns_clients_away())
    return primary.is_up() || primary.is_full() ? Outage::new_clients : Outage::all;
  return primary.is_up() && !primary.facts.writes_refusal.empty() ? Outage::writes : Outage::none;
}

// With a single group, the outage itself says how much is not served.
std::string headline_of_outage(const Survey& survey, const Verdict& verdict) {
  constexpr std::size_t kCausesShown = 2;
  const Finding* const general = verdict.find({Code::not_restored, Code::no_servers});
  if (general != nullptr) return general->text;
  std::string text =
      survey.slots() != 0 || survey.groups().size() > 1 ? sentence_of_extent(survey) : "";
  if (text.empty()) return verdict.findings.front().text;
  std::size_t causes = 0;
  for (const Incident& incident : verdict.incidents)
    if (incident.level == Level::bad && ++causes <= kCausesShown)
      text += " " + incident.cause().text;
  return causes > kCausesShown ? text + " There are further causes." : text;
}

std::string headline_of_service(const Verdict& verdict, const Resilience& resilience) {
  const std::string failed = fmt::format("{}", fmt::join(clauses_of_failures(verdict), ", "));
  const std::string risk = clause_of_risk(resilience);
  const Bytes scope = resilience.knows_zones ? "machine or zone" : "machine";
  if (!risk.empty())
    return fmt::format("Serving, but {}{}{}.", failed, failed.empty() ? "" : ", and ", risk);
  if (failed.empty()) return fmt::format("Serving; any one {} may fail.", scope);
  return fmt::format("Serving, but {}; any one {} may fail.", failed, scope);
}

}  // namespace banyan::operations
