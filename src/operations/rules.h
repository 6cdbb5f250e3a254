// The rules of the judge (judge.h), and what they share.
//
// Threads   None; pure functions.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <span>

#include "operations/finding.h"
#include "operations/proxy_view.h"
#include "operations/survey.h"

namespace banyan::operations {

using Findings = std::vector<Finding>;

// What one node that answers reports about itself and its links.
void judge_node(const Survey& survey, const std::string& address, const Node& node, Findings& to);
// Whether the Sentinels or voters of a group could replace its primary.
void judge_sentinels(const Survey& survey, const Group& group, Findings& to);
void judge_voters(const Survey& survey, const Group& group, Findings& to);
// Whether a group whose primary answers has a replica that could take over.
void judge_successors(const Survey& survey, const Group& group, Findings& to);

struct Resilience {
  std::vector<std::string> critical_machines = {}, critical_zones = {};
  bool knows_zones = false;  // there are several, and the zone of each part is known
};
Resilience judge_resilience(const Survey& survey, std::span<const ProxyView> proxies, Findings& to);

// The redis-cli command that connects to a node, and the command that shows its log.
std::string cli_of(const std::string& address);
std::string log_of(const std::string& address, const Node& node);
// The remedy for an error with which a server refuses commands.
std::string remedy_for(const std::string& address, const Node& node, Bytes refusal);
std::string sentence(Bytes text);  // ends the text with a period

}  // namespace banyan::operations
