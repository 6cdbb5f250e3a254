// Puts the findings together into incidents.
//
// The table orders the codes from causes to effects. A finding joins the incident of the first
// finding before it that concerns one of its nodes, unless its code is never an effect.
#include <algorithm>

#include "operations/answers.h"
#include "operations/finding.h"

namespace banyan::operations {
namespace {

struct Stage {
  Bytes codes;
  bool may_be_effect;
  // Two such findings are two incidents, unless they share a node. Otherwise they are taken for
  // one mistake that was made in several places.
  bool is_local = false;
};

// A finding whose code is not listed explains no other.
constexpr Stage kStages[] = {
    {"no_servers", false},
    {"machine_down machine_unseen", false, true},
    {"node_down node_unseen proxy_down", true, true},
    {"clients_full node_refuses service_down", false, true},
    {"login_refused sentinel_lacks_rights question_refused backup_down", false},
    {"link_failing", true, true},
    {"disk_error", false, true},
    {"loading replica_refused sentinel_tilted site_unlinked slots_unowned not_restored", false},
    {"no_primary primary_unseen replica_stale two_primaries former_primary sentinel_disagrees",
     true},
    {"no_sentinels few_sentinels quorum_too_high few_voters voter_not_voting", false},
    {"no_quorum voters_missing voter_incomplete site_incomplete", true},
    {"memory_full users_differ", false},
    {"writes_refused reads_refused writes_delayed no_proxy proxy_failing", true},
    {"no_successor backups_behind backups_missing critical_machine critical_zone", true}};
constexpr Stage kUnlisted = {"", false};

struct Ranked {
  const Finding* finding;
  const Stage* stage = &kUnlisted;
  std::size_t rank = 0;
  std::size_t incident = 0;
  bool is_cause = false;  // of its incident, or of the same kind as that cause
};

Ranked ranked(const Finding& finding) {
  Ranked its{&finding};
  for (const Stage& stage : kStages)
    for (Bytes codes = stage.codes; !codes.empty(); ++its.rank)
      if (take_until(codes, ' ') == finding.code) return {&finding, &stage, its.rank};
  return its;
}

bool concerns(const Finding& finding, const std::string& node) {
  return finding.nodes.empty() ? finding.subject == node : finding.nodes.contains(node);
}

bool share_node(const Finding& one, const Finding& other) {
  if (one.nodes.empty()) return concerns(other, one.subject);
  return std::ranges::any_of(one.nodes, [&](const auto& node) { return concerns(other, node); });
}

bool explains(const Ranked& earlier, const Ranked& later) {
  return earlier.rank < later.rank && later.stage->may_be_effect &&
         share_node(*earlier.finding, *later.finding);
}

bool is_alike(const Ranked& earlier, const Ranked& later) {
  return earlier.is_cause && earlier.finding->code == later.finding->code &&
         (!later.stage->is_local || share_node(*earlier.finding, *later.finding));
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
    if (finding.level != Level::fine) all.push_back(ranked(finding));
  std::ranges::stable_sort(all, {}, &Ranked::rank);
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
