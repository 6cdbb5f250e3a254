// What a node reports about itself and about its links.
#include "operations/rules.h"

namespace banyan::operations {
namespace {

// `error` is that of a link from the node at `address` to a server of the group.
Remedy mend_link(const Scene& scene, const std::string& address, const Facts::LinkError* error) {
  const Group* const group = error == nullptr ? nullptr : scene.survey.find_group(error->peer);
  const bool is_login =
      group != nullptr && (error->text.contains("WRONGPASS") || error->text.contains("NOAUTH"));
  if (is_login) return copy_login(scene, *group, address);
  return advise(scene, address,
                error != nullptr && error->text.contains("NOPERM")
                    ? "Give its user the permission that the error names, on all servers."
                    : "Start its peer, or let the two reach each other: check the address, the "
                      "firewall and the certificates.");
}

void judge_copy(const Scene& scene, const std::string& address, const Node& node, Findings& to) {
  const Facts& facts = node.facts;
  if (facts.is_loading)
    to.push_back({Level::warn, Code::loading, address, address + " is loading its data."});
  if (!facts.copy_error.empty()) {
    to.push_back({Level::warn, Code::replica_stale, address,
                  address + " is out of sync with its primary.", sentence("It " + facts.copy_error),
                  resume_copying(scene, address)});
  } else if (facts.is_replica && !node.is_following()) {
    const Facts::LinkError* const error = facts.link_error(facts.primary);
    to.push_back({Level::warn,
                  Code::replica_stale,
                  address,
                  fmt::format("{} is disconnected from its primary {}, so its data is stale.",
                              address, facts.primary),
                  error == nullptr ? "" : sentence("It reports: " + error->text),
                  mend_link(scene, address, error),
                  {address, facts.primary}});
  } else if (facts.is_replica && !facts.reads_refusal.empty()) {
    to.push_back({Level::warn, Code::reads_refused, address, address + " refuses reads.",
                  sentence("It reports: " + facts.reads_refusal),
                  end_refusal(scene, address, facts.reads_refusal),
                  suspects_of(scene, address, facts.reads_refusal)});
  }
  if (!facts.refused_replica.empty())
    to.push_back(
        {Level::warn, Code::replica_refused, facts.refused_replica,
         fmt::format("{} cannot hold the data of {}.", facts.refused_replica, address),
         "It receives no writes and does not count as a copy.",
         advise(
             scene, address,
             "Replace it with this version of Banyan, or delete the data that it cannot hold.")});
}

// The servers of a machine are taken to share its disk, unless they are pods.
std::set<std::string> disk_sharers_of(const Scene& scene, const std::string& address) {
  std::set<std::string> sharers;
  for (const auto& [other, node] : scene.survey.nodes())
    if (!node.facts.disk_error.empty() && machine_of(other) == machine_of(address))
      sharers.insert(other);
  return sharers;
}

void judge_storage(const Scene& scene, const std::string& address, const Node& node, Findings& to) {
  const Facts& facts = node.facts;
  if (!facts.disk_error.empty())
    to.push_back({Level::warn, Code::disk_error, address,
                  sentence(address + " " + facts.disk_error), "",
                  end_refusal(scene, address, "MISCONF"), disk_sharers_of(scene, address)});
  if (!facts.dropped_file.empty())
    to.push_back({Level::warn,
                  Code::dropped_writes,
                  address,
                  fmt::format("{} had {}, and has saved them to {}.", address,
                              facts.dropped_file.contains("-site-")
                                  ? "values that have lost against those of another site"
                                  : "writes that its new primary lacked",
                              facts.dropped_file),
                  "",
                  {"Recover what you need from that file, and then delete it."}});
  if (facts.disk.values > 0 && !facts.is_replica)
    to.push_back({Level::fine,
                  Code::values_on_disk,
                  address,
                  address + " keeps values on its disk.",
                  disk_evidence(facts),
                  {"If clients wait too often, give it more memory."}});
  const bool by_disk = facts.disk.is_the_limit();
  if (by_disk ? facts.disk.value_bytes > facts.disk.capacity / 10 * 9
              : facts.memory_max > 0 && facts.memory > facts.memory_max / 10 * 9) {
    const bool is_cache = !node.report.setting("maxmemory-policy").empty() &&
                          node.report.setting("maxmemory-policy") != "noeviction";
    to.push_back({is_cache ? Level::fine : Level::warn, Code::memory_full, address,
                  fmt::format("{} has used more than 90 % of its {}.", address,
                              by_disk ? "room for values on disk" : "maxmemory"),
                  is_cache ? "It evicts keys when it is full." : memory_evidence(facts),
                  end_refusal(scene, address, "OOM")});
  } else if (facts.full_limit == "memory-budget" && facts.writes_refusal.empty()) {
    to.push_back({Level::warn, Code::memory_full, address,
                  address + " has just refused writes for lack of memory.", memory_evidence(facts),
                  end_refusal(scene, address, "OOM")});
  }
}

// Only the primary of a site has links to the other sites.
void judge_site(const Scene& scene, const std::string& address, const Node& node, Findings& to) {
  const Facts& facts = node.facts;
  const std::string cli = scene.platform.cli(address);
  const Group* const group = scene.survey.find_group(address);
  const auto lacks_aof = [](const Node& its) { return !its.facts.has_aof; };
  if (group != nullptr && !facts.sites.empty() && !facts.has_aof)
    to.push_back(
        {Level::warn, Code::site_not_durable, address,
         fmt::format("The active site at {} has no append-only file.", address),
         "After a crash it loses the writes that it had not sent, and must copy another "
         "site before it serves again.",
         scene.platform.set("Give all its servers one.", scene.servers_where(*group, lacks_aof),
                            {"appendonly", "yes"})});
  if (facts.lacks_site_data)
    to.push_back({Level::warn,
                  Code::site_incomplete,
                  address,
                  fmt::format("The active site at {} lacks data that another site has.", address),
                  "Until it has copied them, clients may miss keys, and keys with a home cannot be "
                  "written.",
                  {"This shows the progress.", {cli + " ACTIVE STATUS"}}});
  for (const Facts::Site& site : facts.sites) {
    if (site.state != "down" && site.state != "refused") continue;
    const auto error = std::ranges::find(facts.link_errors, site.name, &Facts::LinkError::name);
    to.push_back(
        {Level::warn,
         Code::site_unlinked,
         site.name,
         fmt::format("{} has no link to the site {}, so the data of the two sites is diverging.",
                     address, site.name),
         error == facts.link_errors.end() ? "" : sentence("It reports: " + error->text),
         site.state == "down" ? Remedy{"Check that the site runs at this address.",
                                       {cli + " CONFIG GET active-peer"}}
                              : advise(scene, address,
                                       "Correct what the error names at either site, or remove the "
                                       "site from active-peer."),
         {address}});
  }
}

// A link to a node that does not answer here either is no fault of this one.
void judge_links(const Scene& scene, const std::string& address, const Node& node, Findings& to) {
  const Survey& survey = scene.survey;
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
      {Level::warn, Code::link_failing, address,
       fmt::format("{}{} has no working link to {}{}.", node.is_sentinel ? "Sentinel " : "",
                   address, peer, peers.size() > 1 ? " and other nodes" : ""),
       error != nullptr   ? sentence("It reports: " + error->text)
       : node.is_sentinel ? "That node runs. The Sentinel's login may be refused, a firewall may "
                            "be between them, or the node may have the data of another group."
                          : "That node runs, so a firewall may block the cluster bus.",
       mend_link(scene, address, error), peers});
  to.back().nodes.insert(address);
  if (const Group* const group = survey.find_group(peer);
      group != nullptr && error != nullptr && concerns_login(error->text))
    to.back().nodes.insert(users_of(*group));
}

// A Sentinel that lacks a group which others watch can be given that group again.
void judge_refused_question(const Scene& scene, const std::string& address, const Node& node,
                            Findings& to) {
  const std::string& refusal = node.report.refusal;
  Remedy remedy = {"Check the name of the group, and the permissions of the user who asks."};
  for (const auto& [number, group] : scene.survey.groups()) {
    const std::vector<std::string> others = scene.sentinels_of(group);
    const std::optional<Address> primary = parse_address(group.primary);
    if (!refusal.starts_with("ERR No such master") || !node.watches.contains(group.watched_as) ||
        node.report.watches.contains(group.watched_as) || others.empty() || !primary)
      continue;
    const Watch& watch = scene.node(others.front()).report.watches.at(group.watched_as);
    remedy = scene.platform.send(
        fmt::format(
            "Make it watch the group.{}",
            scene.platform.is_described()
                ? ""
                : " Then give it the login and the other options that the other Sentinels have."),
        {{address,
          {"SENTINEL", "MONITOR", group.watched_as, primary->host, std::to_string(primary->port),
           std::to_string(watch.primary.quorum)}}});
  }
  to.push_back({concerns_login(refusal) ? Level::unknown : Level::warn, Code::question_refused,
                address,
                fmt::format("{}{} refuses a monitoring command.",
                            node.is_sentinel ? "Sentinel " : "", address),
                sentence("It reports: " + refusal), std::move(remedy)});
}

}  // namespace

std::string sentence(Bytes text) {
  return fmt::format("{}{}", text, text.ends_with('.') ? "" : ".");
}

std::set<std::string> suspects_of(const Scene& scene, const std::string& address, Bytes refusal) {
  const Refusal kind = refusal_of(refusal);
  const Group* const group = scene.survey.find_group(address);
  if (group == nullptr || kind == Refusal::memory || kind == Refusal::disk ||
      kind == Refusal::pause || kind == Refusal::site_lag)
    return {address};
  std::set<std::string> suspects = scene.members_of(*group);
  for (const auto& [number, other] : scene.survey.groups())
    if (kind == Refusal::cluster) suspects.insert(other.primary);
  return suspects;
}

void judge_node(const Scene& scene, const std::string& address, const Node& node, Findings& to) {
  if (!node.report.refusal.empty()) judge_refused_question(scene, address, node, to);
  judge_links(scene, address, node, to);
  if (node.is_sentinel) return;
  judge_copy(scene, address, node, to);
  judge_storage(scene, address, node, to);
  judge_indexes(scene, address, node, to);
  if (!node.facts.is_replica) judge_site(scene, address, node, to);
}

}  // namespace banyan::operations
