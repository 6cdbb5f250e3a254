// Whether the Sentinels and the voters of a group are able to do their job.
#include <algorithm>

#include "base/amounts.h"
#include "base/number.h"
#include "operations/rules.h"

namespace banyan::operations {
namespace {

void judge_quorum(const Scene& scene, const std::string& address, const Group& group,
                  const Watch& watch, Findings& to) {
  const std::string& name = group.watched_as;
  std::set<std::string> sentinels = {address};
  for (const Watched& each : watch.sentinels) sentinels.insert(each.address);
  const std::int64_t all = std::ssize(watch.sentinels) + 1, quorum = watch.primary.quorum;
  // The user who asks may not be allowed to send CKQUORUM.
  const std::int64_t usable = all - std::ranges::count_if(watch.sentinels, &Watched::is_down);
  const Address primary = parse_address(watch.primary.address).value_or(Address());
  const Remedy one_more = {
      fmt::format("Run a Sentinel on one more machine, with `sentinel monitor {} {} {} {}` in its "
                  "sentinel.conf.",
                  name, primary.host, primary.port, quorum)};
  const std::string known = fmt::format("{} knows {}, including itself.", address, all);
  if (quorum > all)
    to.push_back({Level::warn, Code::quorum_too_high, name,
                  fmt::format("{} Sentinels must agree before {} is replaced, but there are fewer.",
                              quorum, name),
                  known, all < 3 ? one_more : lower_quorum(scene, group), sentinels});
  else if (all < 3)
    to.push_back({Level::warn, Code::few_sentinels, name,
                  fmt::format("There are fewer than three Sentinels for {}.", name), known,
                  one_more, sentinels});
  else if (!watch.quorum_error.empty() || usable < quorum || usable * 2 <= all)
    to.push_back(
        {Level::warn, Code::no_quorum, name,
         fmt::format("Too few Sentinels reach each other to replace {}.", name),
         sentence(watch.quorum_error.empty() ? known : address + " reports: " + watch.quorum_error),
         lower_quorum(scene, group), sentinels});
}

// Only in a described deployment is it known which user the Sentinels have.
Remedy grant_rights(const Scene& scene, const Watched& server) {
  const bool is_described = scene.platform.is_described();
  client::Words words = {"ACL", "SETUSER", is_described ? "banyan" : "USER"};
  std::ranges::move(words_in(server.missing_rights), std::back_inserter(words));
  std::vector<Order> orders = {{server.address, std::move(words)}};
  if (is_described && !scene.platform.is_kubernetes())
    orders.push_back({server.address, {"ACL", "SAVE"}});
  Remedy remedy = scene.platform.send(
      is_described ? "" : "Grant that to the user of their auth-user, and save the users.",
      std::move(orders));
  if (!is_described) remedy.orders.clear();
  return remedy;
}

void judge_sentinel(const Scene& scene, const std::string& address, const Node& node,
                    const Group& group, const Watch& watch, Findings& to) {
  if (node.facts.is_tilted)
    to.push_back({Level::warn, Code::sentinel_tilted, address,
                  fmt::format("Sentinel {} does not act, because it distrusts its clock.", address),
                  "It resumes 30 seconds after its last stall.",
                  advise(scene, address,
                         "Wait. If it recurs, give its machine more processor time, or keep its "
                         "clock from jumping.")});
  if (!group.primary.empty() && watch.primary.address != group.primary)
    to.push_back({Level::warn, Code::sentinel_disagrees, address,
                  fmt::format("Sentinel {} sends the clients of {} to {}, and not to {}.", address,
                              group.name, watch.primary.address, group.primary),
                  "",
                  advise(scene, address,
                         "If this lasts, let it reach the other Sentinels, and give all of them "
                         "the same address for each server.")});
  for (const Watched& server : watch.all())
    if (!server.missing_rights.empty())
      to.push_back({Level::warn,
                    Code::sentinel_lacks_rights,
                    server.address,
                    fmt::format("The Sentinels' user lacks {} on {}.", server.missing_rights,
                                server.address),
                    "Without +failover a primary cannot hand its role over, and without +lease it "
                    "gets no lease.",
                    grant_rights(scene, server),
                    {server.address, users_of(group)}});
}

std::set<std::string> voters_set_on(const Node& node) {
  const std::vector<std::string> names = words_in(node.report.setting("repl-voters"));
  return {names.begin(), names.end()};
}

// `wanted` is the value of repl-voters that most voters have.
void judge_voter(const Scene& scene, const std::string& address, const Node& node,
                 const std::set<std::string>& wanted, Findings& to) {
  const auto in_its_file = [&](Bytes more) {
    return Remedy{
        fmt::format("Write {}`repl-voters {}` into the configuration of {}, and restart it.", more,
                    fmt::join(wanted, " "), address)};
  };
  if (!node.facts.is_in_quorum_mode)
    return to.push_back({Level::warn, Code::voter_not_voting, address,
                         address + " is among the voters, but does not confirm writes.",
                         "It does not run Banyan with repl-ack-mode quorum.",
                         in_its_file("`repl-ack-mode quorum` and ")});
  const bool has_settings = !node.report.settings.empty();
  if (has_settings && voters_set_on(node) != wanted)
    to.push_back({Level::warn, Code::voters_differ, address,
                  fmt::format("The repl-voters of {} differ from those of the others.", address),
                  fmt::format("It has {}. Two majorities may then share no voter, and confirmed "
                              "writes can be lost.",
                              node.report.setting("repl-voters")),
                  in_its_file("")});
  if (!node.facts.is_complete)
    to.push_back({Level::warn,
                  Code::voter_incomplete,
                  address,
                  address + " may have lost writes that it had confirmed before it restarted.",
                  "It does not count in elections until it has all data of the leader.",
                  {"Wait. If no voter leads, start all of them."}});
  if (has_settings && (node.report.setting("appendonly") != "yes" ||
                       node.report.setting("appendfsync") != "always"))
    to.push_back({Level::warn, Code::voter_not_durable, address,
                  address + " confirms writes before they are on its disk.",
                  "If all voters lose power at once, the last writes are lost.",
                  scene.platform.set("Make it wait for its disk.", {address},
                                     {"appendonly", "yes", "appendfsync", "always"})});
}

// While most Sentinels are missing, a server can serve only without a lease.
void compare_leases(const Scene& scene, const Group& group, Findings& to) {
  const std::vector<std::string> sentinels = scene.sentinels_of(group);
  const std::vector<std::string> leased = scene.servers_where(group, [](const Node& node) {
    return parse_int(node.report.setting("primary-lease")).value_or(0) > 0;
  });
  const std::vector<std::string> free = scene.servers_where(
      group, [](const Node& node) { return node.report.setting("primary-lease") == "0"; });
  if (sentinels.empty() || leased.empty() || free.empty() ||
      sentinels.size() * 2 <=
          scene.node(sentinels[0]).report.watches.at(group.watched_as).sentinels.size() + 1)
    return;
  const std::string lease(scene.node(leased[0]).report.setting("primary-lease"));
  to.push_back({Level::warn,
                Code::lease_differs,
                group.name,
                fmt::format("Only some servers of {} need a lease.", group.name),
                fmt::format("As a primary that is cut off, {} would go on accepting writes.",
                            fmt::join(free, " or ")),
                scene.platform.set("Give all servers the lease.", free, {"primary-lease", lease}),
                {free.begin(), free.end()}});
}

}  // namespace

void judge_sentinels(const Scene& scene, const Group& group, Findings& to) {
  const Survey& survey = scene.survey;
  if (survey.kind() != Survey::Kind::sentinels) return;
  bool is_watched = false;
  for (const auto& [address, node] : survey.nodes()) {
    is_watched |= node.watches.contains(group.watched_as);
    const auto watch = node.report.watches.find(group.watched_as);
    if (!node.is_up() || watch == node.report.watches.end()) continue;
    judge_quorum(scene, address, group, watch->second, to);
    judge_sentinel(scene, address, node, group, watch->second, to);
  }
  compare_leases(scene, group, to);
  if (!is_watched)
    to.push_back({Level::warn,
                  Code::no_sentinels,
                  group.name,
                  fmt::format("No Sentinel watches {}.", group.name),
                  "",
                  {"Send SENTINEL MONITOR to three Sentinels on three machines."},
                  scene.members_of(group)});
}

void judge_voters(const Scene& scene, const Group& group, Findings& to) {
  const Survey& survey = scene.survey;
  const Node* teller = survey.leader_of(group);
  for (const std::string& address : group.nodes)
    if (const Node& node = survey.nodes().at(address); teller == nullptr && node.is_up())
      teller = &node;
  const std::vector<std::string> names =
      teller == nullptr ? std::vector<std::string>() : words_in(teller->facts.voters);
  if (names.empty()) return;
  std::map<std::string, const Node*> voters;  // those that answer
  std::multiset<std::set<std::string>> lists;
  for (const auto& [address, node] : survey.nodes())
    if (node.is_up() && std::ranges::any_of(names, [&](const std::string& name) {
          return name == address || name == node.facts.voter;
        })) {
      voters[address] = &node;
      lists.insert(voters_set_on(node));
    }
  const auto common = std::ranges::max_element(lists, {}, [&](const std::set<std::string>& list) {
    return std::pair(lists.count(list), list == voters_set_on(*teller));
  });
  for (const auto& [address, node] : voters) judge_voter(scene, address, *node, *common, to);
  const std::string& subject = group.primary.empty() ? group.nodes.front() : group.primary;
  if (voters.size() < names.size())
    to.push_back({Level::warn,
                  Code::voters_missing,
                  subject,
                  fmt::format("Not all voters of {} answer.", subject),
                  fmt::format("{} of {} voters answer, and {} are required for writes.",
                              voters.size(), names.size(), names.size() / 2 + 1),
                  {"Start the others, or remove them from the voters one at a time."},
                  {group.nodes.begin(), group.nodes.end()}});
  if (names.size() < 3)
    to.push_back({Level::warn,
                  Code::few_voters,
                  subject,
                  fmt::format("{} has only {}, so writes are refused if one fails.", subject,
                              counted(names.size(), "voter")),
                  "",
                  {fmt::format("Add a replica of {} on another machine{}.", subject,
                               survey.kind() == Survey::Kind::cluster
                                   ? ""
                                   : ", and then add its address to repl-voters")},
                  {group.nodes.begin(), group.nodes.end()}});
}

}  // namespace banyan::operations
