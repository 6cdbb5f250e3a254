// Checks whether the data survive the loss of a machine, by looking at where the replicas, the
// Sentinels and the primaries of a cluster run.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/amounts.h"
#include "base/backup_ages.h"
#include "base/number.h"
#include "programs/banyan/doctor/advice.h"

namespace banyan::doctor {

namespace {

std::vector<std::string> split(Bytes text, char at) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find(at), text.size());
    if (end > 0) parts.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

// `line` has the form "ip=10.0.0.2,port=6379,state=online,...".
std::string ip_of_replica(Bytes line) {
  for (const std::string& part : split(line, ','))
    if (part.starts_with("ip=")) return part.substr(3);
  return "";
}

struct ClusterNode {
  std::string id, address, host, primary;  // `primary` is empty for a primary
  bool has_slots = false;
};

// The lines of CLUSTER NODES: id address flags primary ping pong epoch link slots...
std::vector<ClusterNode> read_cluster(const std::string& text) {
  std::vector<ClusterNode> nodes;
  for (const std::string& line : split(text, '\n')) {
    const std::vector<std::string> words = split(line, ' ');
    if (words.size() < 8) continue;
    const std::string address = words[1].substr(0, words[1].find('@'));
    nodes.push_back({.id = words[0],
                     .address = address,
                     .host = address.substr(0, address.rfind(':')),
                     .primary = words[3] == "-" ? "" : words[3],
                     .has_slots = words.size() > 8});
  }
  return nodes;
}

void advise_on_cluster(const Node& node, Advices& to) {
  if (field(node.info, "cluster_state") == "fail" &&
      field(node.info, "master_link_status") == "down")
    to.push_back(
        {"The cluster does not serve all slots, and this replica has not replaced its primary. If "
         "the primary is permanently lost, promote the replica with the most data.",
         node.cli() + " CLUSTER FAILOVER FORCE"});
  else if (field(node.info, "cluster_state") == "fail")
    to.push_back({"The cluster does not serve all slots.",
                  fmt::format("redis-cli --cluster fix {}", node.address.to_string())});
  const std::vector<ClusterNode> nodes = read_cluster(node.cluster_nodes);
  std::map<std::string, std::size_t> voters;  // by host
  std::size_t all = 0;
  for (const ClusterNode& each : nodes)
    if (each.has_slots) ++voters[each.host], ++all;
  for (const auto& [host, count] : voters)
    if (all > 1 && 2 * count >= all)
      to.push_back(
          {fmt::format("{} of {} primaries run on {}. If that machine fails, no majority "
                       "is left to replace them{}.",
                       count, all, host,
                       field(node.settings, "repl-ack-mode") == "quorum"
                           ? " quickly, so their shards stop for at least cluster-node-timeout"
                           : ""),
           "redis-cli -h ... CLUSTER FAILOVER     # to a replica on another machine"});
  for (const ClusterNode& primary : nodes) {
    if (!primary.has_slots) continue;
    const bool is_safe = std::ranges::any_of(nodes, [&](const ClusterNode& replica) {
      return replica.primary == primary.id && replica.host != primary.host;
    });
    if (!is_safe)
      to.push_back({fmt::format("The slots of {} have no replica on another machine.", primary.id),
                    "redis-cli --cluster add-node NEW:PORT " + node.address.to_string() +
                        " --cluster-slave --cluster-master-id " + primary.id});
  }
}

// A relay is listed with port 0, and is always down.
void advise_on_watched_replica(const std::string& group, const Fields& replica, Advices& to) {
  if (!field(replica, "flags").contains("_down") || number(replica, "port") == 0) return;
  to.push_back(
      {fmt::format("The replica {} of {} counts as down. If it still answers, its data differ from "
                   "those of the primary. Check which of the two has the right data.",
                   field(replica, "name"), group),
       fmt::format("redis-cli -h {} -p {} INFO keyspace", field(replica, "ip"),
                   field(replica, "port"))});
}

void advise_on_rights(const std::string& group, const Fields& server, Advices& to) {
  const std::string& missing = field(server, "missing-permissions");
  if (missing.empty()) return;
  to.push_back({fmt::format("The Sentinel's user lacks {} on {}:{}. Without +failover the primary "
                            "of {} cannot hand its role over, and without +lease it gets no lease.",
                            missing, field(server, "ip"), field(server, "port"), group),
                fmt::format("redis-cli -h {} -p {} ACL SETUSER USER {}     # and save the users",
                            field(server, "ip"), field(server, "port"), missing)});
}

void advise_on_backups(const Node& node, Advices& to) {
  BackupAges ages;
  for (const auto& [name, value] : node.info) ages.take_info_field(name, value);
  for (const std::string& warning : ages.warnings())
    to.push_back(
        {fmt::format("The backups are overdue: {}. The log of `banyan backup run` shows why. If "
                     "they were stopped on purpose, {} REPLCONF BACKUP NONE clears this warning.",
                     warning, node.cli()),
         "systemctl status banyan-backup     # on the machine that takes the backups"});
}

}  // namespace

void advise_on_copies(const Machine& machine, const Node& node, Advices& to) {
  advise_on_backups(node, to);
  if (field(node.info, "cluster_enabled") == "1") return advise_on_cluster(node, to);
  std::int64_t replicas = 0, here = 0;
  for (std::int64_t i = 0; i < number(node.info, "connected_slaves"); ++i) {
    const std::string& line = field(node.info, fmt::format("slave{}", i));
    if (line.find(",port=0,") != std::string::npos) continue;  // a relay, which keeps no copy
    ++replicas;
    const std::string ip = ip_of_replica(line);
    here += node.is_local ? machine.is_own(ip) : ip == node.address.host;
  }
  if (replicas > 0 && here == replicas && field(node.info, "role") == "master")
    to.push_back(
        {"All replicas run on the machine of their primary. If that machine fails, no copy of the "
         "data is reachable.",
         fmt::format("redis-cli -h OTHER REPLICAOF {} {}     # on another machine",
                     node.is_local ? "THIS" : node.address.host, node.address.port)});
  const std::int64_t wanted = number(node.settings, "min-replicas-to-write");
  if (wanted > 0 && number(node.info, "min_slaves_good_slaves") < wanted)
    to.push_back({fmt::format("Writes are refused, because min-replicas-to-write requires {} "
                              "replicas and only {} are up to date.",
                              wanted, number(node.info, "min_slaves_good_slaves")),
                  node.cli() + " INFO replication"});
}

void advise_on_sentinel(const Node& sentinel, const Watched& watched, Advices& to) {
  const Fields& primary = watched.primary;
  const std::string& name = field(primary, "name");
  const std::int64_t all = number(primary, "num-other-sentinels") + 1;
  const std::int64_t quorum = number(primary, "quorum");
  const std::string monitor = fmt::format("sentinel monitor {} {} {} {}", name,
                                          field(primary, "ip"), field(primary, "port"), quorum);
  const std::string one_more = monitor + "     # in the sentinel.conf of one more machine";
  if (quorum > all) {
    to.push_back({fmt::format("{} Sentinels must agree before {} is replaced, but there are only "
                              "{}, so a failover can never happen.",
                              quorum, name, all),
                  all < 3 ? one_more
                          : fmt::format("{} SENTINEL SET {} quorum {}     # on each Sentinel",
                                        sentinel.cli(), name, all / 2 + 1)});
  } else if (all < 3) {
    to.push_back({fmt::format("There {} only {} for {}. If one fails, no majority is left to "
                              "replace a failed primary.",
                              all == 1 ? "is" : "are", counted(all, "Sentinel"), name),
                  one_more});
  } else if (!watched.quorum_error.empty()) {
    to.push_back(
        {"Too few Sentinels are reachable to replace " + name + ": " + watched.quorum_error,
         fmt::format("{} SENTINEL SENTINELS {}", sentinel.cli(), name)});
  }
  std::set<std::string> hosts;
  for (const Fields& other : watched.sentinels) hosts.insert(field(other, "ip"));
  if (all >= 3 && hosts.size() == 1 &&
      (*hosts.begin() == sentinel.address.host || is_loopback(*hosts.begin())))
    to.push_back({"All Sentinels for " + name +
                      " run on one machine. If that machine fails, no Sentinel is left to replace "
                      "the primary.",
                  one_more});
  if (number(primary, "num-slaves") == 0)
    to.push_back({name + " has no replica that could take its place.",
                  fmt::format("redis-cli -h OTHER REPLICAOF {} {}", field(primary, "ip"),
                              field(primary, "port"))});
  if (field(primary, "flags").find("_down") != std::string::npos)
    to.push_back(
        {fmt::format("{} at {}:{} is down.", name, field(primary, "ip"), field(primary, "port")),
         fmt::format("redis-cli -h {} -p {} PING", field(primary, "ip"), field(primary, "port"))});
  advise_on_rights(name, primary, to);
  for (const Fields& replica : watched.replicas) {
    advise_on_watched_replica(name, replica, to);
    advise_on_rights(name, replica, to);
  }
}

std::vector<std::string> voter_addresses(const Node& node) {
  std::vector<std::string> found = split(field(node.settings, "repl-voters"), ' ');
  if (!found.empty()) return found;
  for (const ClusterNode& each : read_cluster(node.cluster_nodes)) {
    if (each.id == field(node.info, "quorum_self"))
      found.push_back(node.address.to_string());  // it may not know its own address yet
    else if (field(node.info, "quorum_members").contains(each.id))
      found.push_back(each.address);
  }
  return found;
}

}  // namespace banyan::doctor
