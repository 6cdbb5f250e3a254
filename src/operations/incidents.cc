// Puts the findings together into incidents.
//
// A finding joins the incident of the first finding with an earlier code (codes.h) that concerns
// one of its nodes, unless its code is never an effect.
#include <algorithm>

#include "operations/finding.h"

namespace banyan::operations {
namespace {

struct Ranked {
  const Finding* finding;
  std::size_t incident = 0;
  bool is_cause = false;  // of its incident, or of the same kind as that cause

  Code code() const { return finding->code; }
  Bearing bearing() const { return code_facts(code()).bearing; }
};

bool concerns(const Finding& finding, const std::string& node) {
  return finding.nodes.empty() ? finding.subject == node : finding.nodes.contains(node);
}

bool share_node(const Finding& one, const Finding& other) {
  if (one.nodes.empty()) return concerns(other, one.subject);
  return std::ranges::any_of(one.nodes, [&](const auto& node) { return concerns(other, node); });
}

bool explains(const Ranked& earlier, const Ranked& later) {
  const bool may_be_effect =
      later.bearing() == Bearing::effect || later.bearing() == Bearing::local_effect;
  return earlier.code() < later.code() && may_be_effect &&
         share_node(*earlier.finding, *later.finding);
}

// A machine that has the only proxy is critical for a reason of its own.
bool is_alike(const Ranked& earlier, const Ranked& later) {
  const bool is_local =
      later.bearing() == Bearing::local_cause || later.bearing() == Bearing::local_effect;
  return earlier.is_cause && earlier.code() == later.code() &&
         concerns(*earlier.finding, kAllProxies) == concerns(*later.finding, kAllProxies) &&
         (!is_local || share_node(*earlier.finding, *later.finding));
}

// An outage keeps its own remedy, which is the way out if the cause cannot be mended.
void add_to(Incident& incident, const Ranked& its) {
  const Finding& finding = *its.finding;
  const std::string remedy = finding.remedy.text();
  const bool is_new = std::ranges::none_of(
      incident.findings, [&](const Finding& other) { return other.remedy.text() == remedy; });
  incident.shows_remedy.push_back(is_new && (its.is_cause || finding.level == Level::bad));
  incident.findings.push_back(finding);
  incident.level = std::max(incident.level, finding.level);
}

}  // namespace

std::vector<Incident> incidents_of(const std::vector<Finding>& findings) {
  std::vector<Ranked> all;
  for (const Finding& finding : findings)
    if (finding.level != Level::fine) all.push_back({&finding});
  std::ranges::stable_sort(all, {}, &Ranked::code);
  std::vector<Incident> incidents;
  for (auto its = all.begin(); its != all.end(); ++its) {
    auto earlier = std::find_if(all.begin(), its, [&](auto& one) { return explains(one, *its); });
    its->is_cause = earlier == its;
    if (its->is_cause)
      earlier = std::find_if(all.begin(), its, [&](auto& one) { return is_alike(one, *its); });
    its->incident = earlier == its ? incidents.size() : earlier->incident;
    if (earlier == its) incidents.push_back({Level::fine, {}, {}});
    add_to(incidents[its->incident], *its);
  }
  std::ranges::stable_sort(incidents, std::ranges::greater(), &Incident::level);
  return incidents;
}

}  // namespace banyan::operations
