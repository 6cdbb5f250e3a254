// The rules of the judge (judge.h), and what they share.
//
// Threads   None; pure functions.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

#include "operations/proxy_view.h"
#include "operations/remedies.h"
#include "operations/verdict.h"

namespace banyan::operations {

using Findings = std::vector<Finding>;

// The nodes, proxies and machines that do not answer, or answer with an error.
void judge_silence(const Scene& scene, std::span<const ProxyView> proxies, Findings& to);
// What one node that answers reports about itself and its links.
void judge_indexes(const Scene& scene, const std::string& address, const Node& node, Findings& to);
void judge_node(const Scene& scene, const std::string& address, const Node& node, Findings& to);
// The certificates of all nodes and proxies, and the passwords of a group.
void judge_certificates(const Scene& scene, std::span<const ProxyView> proxies, Findings& to);
void judge_passwords(const Scene& scene, const Group& group, Findings& to);
// Whether the Sentinels or voters of a group could replace its primary.
void judge_sentinels(const Scene& scene, const Group& group, Findings& to);
void judge_voters(const Scene& scene, const Group& group, Findings& to);
// Whether a group whose primary answers has a replica that could take over.
void judge_successors(const Scene& scene, const Group& group, Findings& to);

struct Resilience {
  std::vector<std::string> critical_machines = {}, critical_zones = {};
  bool knows_zones = false;  // there are several, and the zone of each part is known
};
Resilience judge_resilience(const Scene& scene, std::span<const ProxyView> proxies, Findings& to);

// The verdict must have its findings and incidents. In an outage, the headline says how much is not
// served.
std::string headline_of_outage(const Survey& survey, const Verdict& verdict);
std::string headline_of_service(const Verdict& verdict, const Resilience& resilience);

// The nodes whose failure can make this server refuse commands with this error.
std::set<std::string> suspects_of(const Scene& scene, const std::string& address, Bytes refusal);
// Replicas that may be promoted automatically, and are in sync.
bool is_successor(const Node& node, const Group& group);
// Users are not replicated. Returns those of the primary who could not work on this replica as they
// do now.
std::vector<std::string> users_lacking(const Node& replica, const Node& primary);
std::string title_of(const std::string& address, const Node& node);  // "Sentinel 10.0.0.1:26379"
std::string sentence(Bytes text);                                    // ends the text with a period

}  // namespace banyan::operations
