// The remedies for single nodes and for settings. outage_remedies.cc has those for a lost primary.
#include "operations/remedies.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/number.h"

namespace banyan::operations {
namespace {

std::int64_t number_set_on(const Node& node, Bytes setting) {
  return parse_int(node.report.setting(setting)).value_or(0);
}

// A limit that the server derives from its machine or its disk is not raised.
Remedy raise_memory(const Scene& scene, const std::string& address) {
  constexpr std::int64_t kMegabyte = 1 << 20;
  const Node& full = scene.node(address);
  const Group* const group = scene.survey.find_group(address);
  if (scene.platform.is_kubernetes()) return {"Delete keys, or raise 'memory' in the resource."};
  const Node* const primary = group == nullptr ? nullptr : scene.survey.leader_of(*group);
  if (primary != nullptr && primary != &full &&
      (primary->facts.memory_max == 0 || primary->facts.memory_max > full.facts.memory_max) &&
      !primary->report.setting("maxmemory").empty())
    return scene.platform.set("Give it the limit of its primary.", {address},
                              {"maxmemory", std::string(primary->report.setting("maxmemory"))});
  const std::int64_t needed = std::max(full.facts.memory, full.facts.memory_max);
  const std::int64_t megabytes = needed / 4 * 5 / kMegabyte + 1;
  const auto lacks_room = [&](const Node& node) {
    return megabytes * kMegabyte > node.facts.machine_memory / 4 * 3;
  };
  if (group == nullptr || number_set_on(full, "maxmemory") != full.facts.memory_max ||
      !scene.servers_where(*group, lacks_room).empty())
    return {
        "Delete keys, set a maxmemory-policy, or add capacity. The limit cannot safely be "
        "raised on these machines."};
  const auto is_lower = [&](const Node& node) {
    return node.facts.memory_max > 0 && node.facts.memory_max < megabytes * kMegabyte;
  };
  return scene.platform.set(
      "Delete keys, or raise the limit if no other program needs the memory of these machines.",
      scene.servers_where(*group, is_lower), {"maxmemory", fmt::format("{}mb", megabytes)});
}

Remedy free_disk(const Scene& scene, const std::string& address) {
  const Platform& platform = scene.platform;
  if (const Bytes status = scene.node(address).facts.disk.status;
      status == "damaged" || status == "hanging")
    return {status == "damaged" ? "Let a replica take over, or delete the key that "
                                  "its log names. Then check its disk."
                                : "Let a replica take over, and check its disk.",
            {platform.log(address)}};
  if (platform.is_kubernetes())
    return {"If its volume is full, raise 'storage.size' in the resource.",
            {platform.log(address)}};
  const Bytes folder = scene.node(address).report.setting("dir");
  return {"Free space on its disk, or repair what its log names. The server then tries again.",
          {on_machine_of(address, "df -h" + (folder.empty() ? "" : " " + shell_word(folder))),
           platform.log(address)}};
}

Remedy find_replicas(const Scene& scene, const std::string& address, Bytes refusal) {
  const Group* const group = scene.survey.find_group(address);
  const Facts& facts = scene.node(address).facts;
  const auto any = [](const Node&) { return true; };
  if (group != nullptr && lacks_voters(scene, *group)) return replace_primary(scene, *group);
  if (refusal.contains("REPLICAOF NO ONE"))
    return scene.platform.send(
        "Start the servers for which it waits. Only if they are lost for good, give up the writes "
        "that they may have:",
        {{address, {"REPLICAOF", "NO", "ONE"}}});
  if (group != nullptr && refusal.contains("primary-max-lag"))
    return scene.platform.set(
        "Start or relieve a replica, or accept that a failover can lose any number of writes.",
        scene.servers_where(*group, any), {"primary-max-lag", "0"});
  if (group != nullptr && facts.lacks_lease)
    return scene.platform.set(
        "Start its Sentinels, or mend their links. Let it serve without a lease only if you know "
        "that they have promoted no other server.",
        {address}, {"primary-lease", "0"});
  if (group != nullptr && facts.voters.empty() &&
      number_set_on(scene.node(address), "min-replicas-to-write") > facts.good_replicas)
    return need_fewer_replicas(scene, *group);
  return {"Start the replicas, voters or Sentinels that it lacks. This shows them.",
          {scene.platform.cli(address) + " INFO replication"}};
}

}  // namespace

std::set<std::string> Scene::members_of(const Group& group) const {
  std::set<std::string> members(group.nodes.begin(), group.nodes.end());
  for (const auto& [address, its] : survey.nodes())
    if (its.watches.contains(group.watched_as)) members.insert(address);
  return members;
}

std::set<std::string> Scene::copies_of(const Group& group) const {
  std::set<std::string> copies(group.nodes.begin(), group.nodes.end());
  for (const auto& [address, its] : survey.nodes()) {
    if (its.state != Node::State::down || its.is_sentinel) continue;
    const Group* const own = survey.find_group(address);
    const bool is_stray = own == nullptr || !survey.serves_keys(*own);
    if (is_stray && (its.watched_as.empty() || its.watched_as == group.watched_as))
      copies.insert(address);
  }
  return copies;
}

std::vector<std::string> Scene::sentinels_of(const Group& group) const {
  std::vector<std::string> found;
  for (const auto& [address, its] : survey.nodes())
    if (its.is_up() && its.report.watches.contains(group.watched_as)) found.push_back(address);
  return found;
}

Remedy start_again(const Scene& scene, const std::vector<std::string>& addresses, bool is_machine) {
  const Platform& platform = scene.platform;
  Remedy remedy;
  for (const std::string& address : addresses)
    if (std::string line = scene.survey.nodes().contains(address) ? platform.restart(address)
                                                                  : platform.restart_proxy(address);
        !line.empty())
      remedy.lines.push_back(std::move(line));
  if (platform.is_kubernetes()) {
    remedy.advice = is_machine ? "If the node is off, give it the taint "
                                 "node.kubernetes.io/out-of-service. If it runs, replace the pods."
                               : "If Kubernetes does not start it again, `kubectl describe pod` "
                                 "says why. This replaces the pod, and keeps its volume.";
    return remedy;
  }
  remedy.advice = is_machine ? fmt::format("Start the machine. If it runs, start {}.",
                                           fmt::join(addresses, " and "))
                             : fmt::format("Start {}.", addresses.front());
  remedy.advice += platform.is_described()
                       ? " If the machine is lost, replace it in the description, and apply that."
                       : " If it is lost, remove it from the deployment.";
  return remedy;
}

Remedy advise(const Scene& scene, const std::string& address, std::string decision) {
  return {std::move(decision), {scene.platform.log(address)}};
}

// Only the attempt to kill a script shows whether it has written. A busy server does not name its
// replicas, and without a failover they would copy it as it returns.
Remedy end_script(const Scene& scene, const std::string& address) {
  const std::string cli = scene.platform.cli(address);
  const bool has_failover = scene.survey.kind() != Survey::Kind::servers;
  const std::string restart = has_failover ? scene.platform.restart(address) : "";
  const Bytes then = !restart.empty() ? ""
                     : has_failover ? " Start the server again afterwards."
                                    : " If it has a replica and no Sentinel, promote that replica, "
                                      "and start this server again only as its replica.";
  return {
      fmt::format("Wait for the script, or end it. If it has written, that takes a stop of the "
                  "server, which then has only the data in its files.{}",
                  then),
      {fmt::format("if {0} {1} KILL 2>&1 | grep UNKILLABLE; then {0} SHUTDOWN NOSAVE NOW;{2} fi",
                   cli, scene.node(address).error.contains("FUNCTION KILL") ? "FUNCTION" : "SCRIPT",
                   restart.empty() ? "" : " " + restart + ";")}};
}

Remedy demote(const Scene& scene, const Group& group, const std::string& address) {
  const std::optional<Address> primary = parse_address(group.primary);
  if (!primary || scene.survey.kind() == Survey::Kind::cluster ||
      scene.node(address).facts.is_in_quorum_mode)
    return advise(
        scene, address,
        "It follows the primary when it hears of it, so mend its links to the other nodes.");
  std::vector<Order> orders = {
      {address, {"REPLICAOF", primary->host, std::to_string(primary->port)}}};
  if (!scene.node(address).facts.config_file.empty() && !scene.platform.is_kubernetes())
    orders.push_back({address, {"CONFIG", "REWRITE"}});
  Remedy remedy = scene.platform.send(
      fmt::format("If this lasts, decide whose data to keep. To keep those of {}, stop the clients "
                  "of {}, and demote it. Banyan saves the writes that only it has to a file.",
                  group.primary, address),
      std::move(orders));
  remedy.loss = Destruction{1, "server whose data are replaced"};
  return remedy;
}

// No line carries out one of the two choices, because pasting the wrong one would lose data.
Remedy resume_copying(const Scene& scene, const std::string& address) {
  const Facts& facts = scene.node(address).facts;
  if (!facts.refuses_copy)
    return advise(scene, address,
                  "Give it the memory, the disk space or the version that the error calls for, or "
                  "replace it.");
  const Bytes promotion = scene.survey.kind() == Survey::Kind::cluster
                              ? "CLUSTER FAILOVER FORCE"
                              : "REPLICAOF NO ONE, and make the other servers follow it";
  return {fmt::format(
      "It refuses to copy its primary. If that lasts, decide whose data to keep. To keep those of "
      "{0}, send it {2}. To give them up, send {1} REPLICAOF NO ONE; the replica then saves its "
      "data to a file.",
      address, facts.primary, promotion)};
}

Remedy end_refusal(const Scene& scene, const std::string& address, Bytes refusal) {
  const Group* const group = scene.survey.find_group(address);
  switch (refusal_of(refusal)) {
    case Refusal::memory:
      if (std::optional<Remedy> remedy = free_memory(scene, address)) return *std::move(remedy);
      return raise_memory(scene, address);
    case Refusal::disk:
      return free_disk(scene, address);
    case Refusal::replicas:
      return find_replicas(scene, address, refusal);
    case Refusal::pause:
      return scene.platform.send("End the pause, unless a handover is under way.",
                                 {{address, {"CLIENT", "UNPAUSE"}}});
    case Refusal::site_lag:
      return {"Start or relieve the site that lags, or raise active-max-lag. This shows the site.",
              {scene.platform.cli(address) + " ACTIVE STATUS"}};
    case Refusal::cluster:
    case Refusal::none:
    case Refusal::other:
      break;
  }
  if (group != nullptr && lacks_voters(scene, *group)) return replace_primary(scene, *group);
  if (refusal_of(refusal) != Refusal::cluster)
    return advise(scene, address,
                  "Look the code of the error up under \"Error replies\" in the manual, and remove "
                  "its cause.");
  if (refusal.contains("primary-max-lag"))
    return scene.platform.set(
        "Start the replica for which it waits. Only if that is lost for good, give up the writes "
        "that it may have, and set the bound again when the shard has a new replica.",
        {address}, {"primary-max-lag", "0"});
  return {"It serves again when each shard has a primary, and it reaches most of them."};
}

// No new connection can carry a command to the server, but its Sentinels have theirs, and close the
// connections of the clients at a failover.
Remedy free_connections(const Scene& scene, const std::string& address) {
  const std::string then = fmt::format(
      "Afterwards find the application that keeps so many open: CLIENT LIST on {} shows them.",
      address);
  const Group* const group = scene.survey.find_group(address);
  const auto is_replica = [](const Node& node) {
    return node.facts.is_replica && node.is_following() && why_never_promoted(node).empty();
  };
  if (group != nullptr && group->primary == address &&
      !scene.servers_where(*group, is_replica).empty())
    for (const std::string& sentinel : scene.sentinels_of(*group))
      if (scene.node(sentinel).facts.version.starts_with("Banyan"))
        return scene.platform.send(
            "A handover closes the connections of its clients. " + then,
            {{sentinel, {"SENTINEL", "FAILOVER", group->watched_as, "COORDINATED"}}});
  Remedy remedy = {
      "Stop the application that keeps so many connections open. A restart of the "
      "server closes them too, but loses the data that it neither saves nor "
      "replicates."};
  if (std::string line = scene.platform.restart(address); !line.empty())
    remedy.lines = {std::move(line)};
  return remedy;
}

Remedy allow_promotion(const Scene& scene, const Group& group) {
  const auto is_barred = [](const Node& node) {
    return node.facts.is_replica && (node.facts.priority == 0 || node.has_no_failover) &&
           !(node.facts.is_in_quorum_mode && node.facts.voter.empty());
  };
  const std::vector<std::string> barred = scene.servers_where(group, is_barred);
  if (barred.empty())
    return {fmt::format("Add a replica of {} on another machine, or mend the one that is there.",
                        group.primary)};
  return scene.platform.set("Allow a replica to take over.", barred,
                            scene.node(barred.front()).has_no_failover
                                ? client::Words{"cluster-replica-no-failover", "no"}
                                : client::Words{"replica-priority", "100"});
}

Remedy need_fewer_replicas(const Scene& scene, const Group& group) {
  const auto follows = [](const Node& node) {
    return node.facts.is_replica && node.is_following();
  };
  const std::int64_t left =
      std::max<std::int64_t>(std::ssize(scene.servers_where(group, follows)) - 1, 0);
  const std::vector<std::string> servers = scene.servers_where(group, [&](const Node& node) {
    return node.report.settings.empty() ? node.facts.needs_replica
                                        : number_set_on(node, "min-replicas-to-write") > left;
  });
  return scene.platform.set(
      "Add or start a replica on another machine, or accept writes that fewer replicas receive.",
      servers, {"min-replicas-to-write", std::to_string(left)});
}

Remedy lower_quorum(const Scene& scene, const Group& group) {
  std::vector<Order> orders;
  for (const std::string& sentinel : scene.sentinels_of(group)) {
    const Watch& watch = scene.node(sentinel).report.watches.at(group.watched_as);
    const std::int64_t majority = (std::ssize(watch.sentinels) + 1) / 2 + 1;
    if (watch.sentinels.size() >= 2 && watch.primary.quorum > majority)
      orders.push_back(
          {sentinel, {"SENTINEL", "SET", group.watched_as, "quorum", std::to_string(majority)}});
  }
  if (orders.empty()) return {"Run three Sentinels on three machines, and mend their links."};
  return scene.platform.send("Let a majority of the Sentinels suffice.", std::move(orders));
}

// The rules go from server to server, because they contain the hashes of the passwords.
Remedy copy_users(const Scene& scene, const std::string& from, const std::string& to,
                  const std::vector<std::string>& names) {
  const Node& source = scene.node(from);
  std::string script =
      source.report.roles.empty() ? "" : R"( -e 's/^role \([^ ]*\)/ACL SETROLE \1 reset/p')";
  for (const std::string& name : names) {
    std::string pattern;
    for (const char c : name)
      pattern += Bytes(R"(\/.*[]^$)").contains(c) ? std::string{'\\', c} : std::string{c};
    script +=
        " -e " + shell_word(fmt::format(R"(s/^user \({}\) /ACL SETUSER \1 reset /p)", pattern));
  }
  const std::string cli = scene.platform.cli(to);
  Remedy remedy = {
      "Users are not replicated, so copy them from the primary.",
      {fmt::format("{} ACL LIST | sed -n{} | {}", scene.platform.cli(from), script, cli)}};
  if (!scene.platform.is_kubernetes() && !scene.node(to).facts.config_file.empty())
    remedy.lines.push_back(
        cli + (scene.node(to).report.setting("aclfile").empty() ? " CONFIG REWRITE" : " ACL SAVE"));
  return remedy;
}

// Sentinels may have a user of their own, which is not known here.
Remedy copy_login(const Scene& scene, const Group& group, const std::string& to) {
  const bool is_sentinel = scene.node(to).is_sentinel;
  const std::string cli = scene.platform.cli(to);
  const std::string setting =
      is_sentinel ? "SENTINEL SET " + shell_word(group.watched_as) : "CONFIG SET";
  const auto has_login = [](const Node& node) {
    return !node.facts.has_wrong_login && node.facts.is_replica && node.is_following();
  };
  std::vector<std::string> models = scene.servers_where(group, has_login);
  if (const Node* const primary = scene.survey.leader_of(group);
      primary != nullptr && !primary->facts.has_wrong_login)
    models.push_back(group.primary);
  std::erase(models, to);
  const Bytes user = models.empty() ? "" : scene.node(models.front()).report.setting("masteruser");
  if (models.empty() || (is_sentinel && !user.empty() && !scene.platform.is_described()))
    return {
        "Give it the password of its user.",
        {fmt::format("{} {} {} PASSWORD", cli, setting, is_sentinel ? "auth-pass" : "masterauth")}};
  const std::string login = is_sentinel ? fmt::format("auth-user {} auth-pass",
                                                      shell_word(user.empty() ? "default" : user))
                                        : fmt::format("masteruser {} masterauth", shell_word(user));
  Remedy remedy = {
      fmt::format("Give it the login of {}.", models.front()),
      {fmt::format(R"({} CONFIG GET masterauth | tail -n 1 | tr -d '\n' | {} -x {} {})",
                   scene.platform.cli(models.front()), cli, setting, login)}};
  if (!is_sentinel && !scene.platform.is_kubernetes() && !scene.node(to).facts.config_file.empty())
    remedy.lines.push_back(cli + " CONFIG REWRITE");
  return remedy;
}

Remedy restart_backups(const Scene& scene) {
  const Platform& platform = scene.platform;
  const std::string advice =
      "Start the backup program, or give it back the access to its destination that its log asks "
      "for.";
  if (platform.is_kubernetes())
    return {
        advice,
        {platform.kubectl("logs " + shell_word("deployment/" + platform.resource() + "-backup"))}};
  return {advice,
          {fmt::format("journalctl -n 30 -u 'banyan-backup*'     # {}",
                       platform.is_described() ? "on the first machine of the description"
                                               : "where the backups are taken")}};
}

}  // namespace banyan::operations
