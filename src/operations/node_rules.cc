// What a node reports about itself and about its links.
#include "operations/rules.h"

namespace banyan::operations {
namespace {

void judge_copy(const std::string& address, const Node& node, Findings& to) {
  const Facts& facts = node.facts;
  const std::string log = log_of(address, node);
  if (facts.is_loading)
    to.push_back({Level::warn, "loading", address, address + " is loading its data."});
  if (!facts.copy_error.empty()) {
    to.push_back({Level::warn, "replica_stale", address,
                  address + " is out of sync with its primary.", sentence("It " + facts.copy_error),
                  log});
  } else if (facts.is_replica && !node.is_following()) {
    const Facts::LinkError* const error = facts.link_error(facts.primary);
    to.push_back({Level::warn, "replica_stale", address,
                  fmt::format("{} is disconnected from its primary {}, so its data is stale.",
                              address, facts.primary),
                  error == nullptr ? "" : sentence("It reports: " + error->text), log});
  } else if (facts.is_replica && !facts.reads_refusal.empty()) {
    to.push_back({Level::warn, "reads_refused", address, address + " refuses reads.",
                  sentence("It reports: " + facts.reads_refusal),
                  remedy_for(address, node, facts.reads_refusal)});
  }
  if (!facts.refused_replica.empty())
    to.push_back({Level::warn, "replica_refused", facts.refused_replica,
                  fmt::format("{} cannot hold the data of {}.", facts.refused_replica, address),
                  "It receives no writes and does not count as a copy.", log});
}

void judge_storage(const std::string& address, const Node& node, Findings& to) {
  const Facts& facts = node.facts;
  if (!facts.disk_error.empty())
    to.push_back({Level::warn, "disk_error", address, sentence(address + " " + facts.disk_error),
                  "", remedy_for(address, node, "MISCONF")});
  if (!facts.dropped_file.empty())
    to.push_back({Level::warn, "dropped_writes", address,
                  fmt::format("{} had {}, and has saved them to {}.", address,
                              facts.dropped_file.contains("-site-")
                                  ? "values that have lost against those of another site"
                                  : "writes that its new primary lacked",
                              facts.dropped_file),
                  "", "Recover what you need from that file, and then delete it."});
  if (facts.memory_max > 0 && facts.memory > facts.memory_max / 10 * 9) {
    const bool is_cache = !node.report.setting("maxmemory-policy").empty() &&
                          node.report.setting("maxmemory-policy") != "noeviction";
    to.push_back({is_cache ? Level::fine : Level::warn, "memory_full", address,
                  address + " has used 90 % of its maxmemory.",
                  is_cache ? "It evicts keys when it is full." : "",
                  remedy_for(address, node, "OOM")});
  }
}

// Only the primary of a site has links to the other sites.
void judge_site(const std::string& address, const Node& node, Findings& to) {
  const Facts& facts = node.facts;
  const std::string cli = cli_of(address);
  if (!facts.sites.empty() && !facts.has_aof)
    to.push_back({Level::warn, "site_not_durable", address,
                  fmt::format("The active site at {} has no append-only file.", address),
                  "After a crash it loses the writes that it had not sent, and must copy another "
                  "site before it serves again.",
                  cli + " CONFIG SET appendonly yes     # on all its nodes, in their files too"});
  if (facts.lacks_site_data)
    to.push_back({Level::warn, "site_incomplete", address,
                  fmt::format("The active site at {} lacks data that another site has.", address),
                  "Until it has copied them, clients may miss keys, and keys with a home cannot be "
                  "written.",
                  cli + " ACTIVE STATUS"});
  for (const Facts::Site& site : facts.sites) {
    if (site.state != "down" && site.state != "refused") continue;
    const auto error = std::ranges::find(facts.link_errors, site.name, &Facts::LinkError::name);
    to.push_back(
        {Level::warn, "site_unlinked", site.name,
         fmt::format("{} has no link to the site {}, so the data of the two sites is diverging.",
                     address, site.name),
         error == facts.link_errors.end() ? "" : sentence("It reports: " + error->text),
         site.state == "down" ? cli + " CONFIG GET active-peer" : log_of(address, node)});
  }
}

// A link to a node that does not answer here either is no fault of this one.
void judge_links(const Survey& survey, const std::string& address, const Node& node, Findings& to) {
  std::set<std::string> peers = node.missed_peers();
  std::erase_if(peers, [&](const std::string& peer) {
    const auto found = survey.nodes().find(peer);
    return found == survey.nodes().end() ||
           !(found->second.is_up() || found->second.refuses_login) ||
           (peer == node.facts.primary && !node.facts.is_linked);
  });
  if (peers.empty()) return;
  const std::string& peer = *peers.begin();
  const Facts::LinkError* const error = node.facts.link_error(peer);
  to.push_back(
      {Level::warn, "link_failing", address,
       fmt::format("{}{} has no working link to {}{}.", node.is_sentinel ? "Sentinel " : "",
                   address, peer, peers.size() > 1 ? " and other nodes" : ""),
       error != nullptr   ? sentence("It reports: " + error->text)
       : node.is_sentinel ? "That node runs. The Sentinel's login may be refused, a firewall may "
                            "be between them, or the node may have the data of another group."
                          : "That node runs, so a firewall may block the cluster bus.",
       log_of(address, node)});
}

}  // namespace

std::string sentence(Bytes text) {
  return fmt::format("{}{}", text, text.ends_with('.') ? "" : ".");
}

std::string cli_of(const std::string& address) {
  const Address at = parse_address(address).value_or(Address());
  return fmt::format("redis-cli -h {} -p {}", at.host, at.port);
}

std::string log_of(const std::string& address, const Node& node) {
  const Bytes file = node.report.setting("logfile");
  return fmt::format("{}{}     # on {}", file.empty() ? "journalctl -u 'banyan*'" : "tail ", file,
                     machine_of(address));
}

std::string remedy_for(const std::string& address, const Node& node, Bytes refusal) {
  const std::string cli = cli_of(address);
  switch (refusal_of(refusal)) {
    case Refusal::memory:
      return cli + " CONFIG SET maxmemory ...     # or delete keys, or set a maxmemory-policy";
    case Refusal::disk:
      return fmt::format("df -h {}; {}", node.report.setting("dir"), log_of(address, node));
    case Refusal::replicas:
      if (refusal.contains("primary-max-lag"))
        return cli + " INFO replication     # shows how far each replica lags. Start or relieve " +
               "one, or accept the risk with CONFIG SET primary-max-lag 0";
      return cli + " INFO replication     # shows its replicas, its voters and its lease";
    case Refusal::cluster:
      return "redis-cli --cluster check " + address;
    case Refusal::pause:
      return cli + " INFO clients     # paused_reason shows why it is paused";
    case Refusal::site_lag:
      return cli + " ACTIVE STATUS     # shows which site lags";
    case Refusal::none:
    case Refusal::other:
      break;
  }
  return log_of(address, node);
}

void judge_node(const Survey& survey, const std::string& address, const Node& node, Findings& to) {
  if (!node.report.refusal.empty())
    to.push_back({Level::unknown, "question_refused", address,
                  fmt::format("{}{} refuses a monitoring command.",
                              node.is_sentinel ? "Sentinel " : "", address),
                  sentence("It reports: " + node.report.refusal),
                  "Check the name of the group, and the permissions of the user who asks."});
  judge_links(survey, address, node, to);
  if (node.is_sentinel) return;
  judge_copy(address, node, to);
  judge_storage(address, node, to);
  if (!node.facts.is_replica) judge_site(address, node, to);
}

}  // namespace banyan::operations
