// Plans that add a server, remove a server or make a backup. The first command of a step determines
// how the end of that step is detected.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/amounts.h"
#include "operations/plan.h"
#include "resp/info_text.h"

namespace banyan::operations {
namespace {

using resp::Value;

constexpr Duration kChoreTime = 30s;
constexpr UnixMs kUnnamedTime = 2'000;  // time for polls in progress to finish

// Returns the name of the command, such as "BGSAVE" or "CLUSTER MEET".
std::string verb_of(const Order& order) {
  const client::Words& words = order.words;
  const bool has_two = words.size() > 1 && (words[0] == "CLUSTER" || words[0] == "SENTINEL");
  return has_two ? words[0] + " " + words[1] : words[0];
}

std::string as_pattern(Bytes name) {
  std::string pattern;
  for (const char each : name) {
    if (Bytes("*?[]\\").contains(each)) pattern += '\\';
    pattern += each;
  }
  return pattern;
}

Result<const Group*> group_led_by(const Survey& survey, const std::string& primary) {
  const Group* const group = survey.find_group(primary);
  if (group == nullptr || group->primary != primary)
    return fail(primary + " is not a primary of this deployment");
  return group;
}

Result<> check_empty(const Survey& survey, const std::string& address, const Facts& facts) {
  for (const auto& [known, node] : survey.nodes())
    if (known == address || node.facts.run_id == facts.run_id)
      return fail(known + " is already part of this deployment");
  if (facts.is_replica) return fail(address + " is a replica of " + facts.primary);
  if (facts.is_loading) return fail(address + " is still loading its data");
  if (facts.keys > 0)
    return fail(fmt::format("{} is not empty (number of keys: {})", address, facts.keys));
  return {};
}

std::string copy_effect(const Survey& survey, const std::string& primary) {
  return fmt::format(
      "The new replica receives the {} of {}, which creates a snapshot for that purpose.",
      counted(survey.nodes().at(primary).facts.keys, "key"), primary);
}

// A server that has given its slots away keeps their keys until the new owners have saved them.
Result<> check_saves(const Survey& survey, const std::string& leaver) {
  for (const auto& [address, node] : survey.nodes())
    if (const std::string why = awaited_save(address, node.facts, address == leaver);
        node.is_up() && !why.empty())
      return fail(why + "; try again when the moved keys are saved");
  return {};
}

Result<> check_leaver(const Survey& survey, const std::string& address, const Group& group) {
  const Node& node = survey.nodes().at(address);
  const bool is_cluster = survey.kind() == Survey::Kind::cluster;
  TRY_DO(check_saves(survey, address));
  if (is_cluster && group.slots.empty() && group.nodes.size() == 1) return {};
  if (address == group.primary || (node.is_up() && !node.facts.is_replica))
    return fail(address + " is a primary");
  if (!node.is_up() && node.state != Node::State::down)
    return fail(address + " cannot be reached from the dashboard and may still be running");
  if (node.is_up() && !node.facts.replicas.empty()) return fail(address + " has replicas");
  if (group.primary.empty() || !survey.nodes().at(group.primary).is_up())
    return fail(group.name +
                " has no reachable primary, so this server may hold the last copy of its data");
  if (node.is_given && !is_cluster && survey.slots() != 0)
    return fail("the proxies find the group " + group.name + " through " + address);
  return {};
}

// A Sentinel that has just been reset knows no other Sentinels and could start a failover alone.
// The Sentinels are therefore reset one after the other.
Result<> add_forgetting(const Survey& survey, const Group& group, Plan& plan) {
  Step forgetting;
  for (const auto& [address, node] : survey.nodes()) {
    const bool is_member = survey.kind() == Survey::Kind::cluster && address != plan.leaver;
    if (!is_member && !node.watches.contains(group.watched_as)) continue;
    if (!node.is_up() && is_member) {
      plan.effects.push_back(
          address + " cannot be reached, so it keeps the removed node and may announce it again.");
    } else if (!node.is_up()) {
      return fail(
          "Sentinel " + address +
          " cannot be reached, and the other Sentinels would forget it when they are reset");
    } else if (is_member) {
      const std::string& id = survey.nodes().at(plan.leaver).id;
      forgetting.orders.push_back({address, {"CLUSTER", "FORGET", id}});
    } else {
      plan.steps.push_back(
          {.orders = {{address, {"SENTINEL", "RESET", as_pattern(group.watched_as)}}}});
      plan.timeout += kChoreTime;
    }
  }
  if (!forgetting.orders.empty()) plan.steps.push_back(std::move(forgetting));
  return {};
}

Progress done_with(std::string text) {
  return {.state = Progress::State::done, .text = std::move(text)};
}

Progress look_at_backup(const Plan& plan, std::size_t step, const Value& info) {
  const std::string& address = plan.steps[step].orders[0].address;
  const auto failed = [&](Bytes why) {
    return Progress{.state = Progress::State::failed, .text = fmt::format("{}: {}", address, why)};
  };
  const int percent = static_cast<int>(step * 100 / plan.steps.size());
  if (info.is_error()) return failed(info.text);
  if (resp::info_field(info.text, "rdb_bgsave_in_progress") == "1")
    return {.text = address + " is writing its snapshot.", .percent = percent};
  if (resp::info_field(info.text, "rdb_last_bgsave_status") != "ok")
    return failed("the snapshot failed; see the server's log.");
  if (info.text.contains("rdb_saves:0\r")) return failed("the server restarted during the backup.");
  std::vector<Bytes> saved;
  for (std::size_t i = 0; i <= step; ++i) saved.emplace_back(plan.steps[i].orders[0].address);
  Progress progress = done_with(fmt::format("Saved by {}.", fmt::join(saved, ", ")));
  progress.percent = percent;
  return progress;
}

Progress look_at_removal(const Plan& plan, std::size_t step, const Survey& survey,
                         const std::vector<Value>& replies) {
  const Order& order = plan.steps[step].orders[0];
  if (verb_of(order) == "SENTINEL RESET" && replies.at(0).items.size() + 2 < plan.steps.size())
    return {.text = order.address + " is rediscovering the other Sentinels."};
  if (const auto leaver = survey.nodes().find(plan.leaver); leaver != survey.nodes().end()) {
    if (leaver->second.is_up()) return {.text = "Waiting for the server to shut down."};
    const bool is_forgotten = std::ranges::any_of(survey.nodes(), [&](const auto& other) {
      return other.second.heard > leaver->second.named + kUnnamedTime;
    });
    if (step + 1 == plan.steps.size() && !is_forgotten)
      return {.text = "Waiting for the other nodes to forget the server."};
  }
  return done_with(plan.leaver + " has shut down.");
}

bool starts_replication(const Order& order) {
  return verb_of(order) == "REPLICAOF" || verb_of(order) == "CLUSTER REPLICATE";
}

// Returns the INFO field master_link_error, which only Banyan reports.
Bytes link_error_in(Bytes info) {
  constexpr Bytes kField = "\nmaster_link_error:";
  const std::size_t start = info.find(kField);
  if (start == Bytes::npos) return {};
  info.remove_prefix(start + kField.size());
  Bytes error = take_until(info, '\r');
  while (error.ends_with('.') || error.ends_with('?')) error.remove_suffix(1);
  return error;
}

Progress look_at_replica(const Plan& plan, const Survey& survey, const Value& info) {
  const std::string& address = plan.newcomer;
  if (info.is_error()) return {.text = fmt::format("{} does not answer: {}", address, info.text)};
  const Facts facts = read_info(info.text);
  if (!facts.is_replica) return {.text = "Waiting for the server to become a replica."};
  if (facts.is_linked) {
    const Group* const group = survey.find_group(address);
    if (group == nullptr || group->primary == address)
      return {
          .text =
              "The replica has the data, but the primary does not list it under this address yet."};
    return done_with(address + " is replicating from the primary.");
  }
  if (!facts.copy_error.empty())
    return {.state = Progress::State::failed,
            .text = fmt::format("{} {}.", address, facts.copy_error)};
  const Bytes error = link_error_in(info.text);
  const std::string why = fmt::format("{} cannot synchronise: {}.", address, error);
  if (error.contains("AUTH") || error.contains("NOPERM"))  // another attempt would not help
    return {.state = Progress::State::failed,
            .text = why + " Check its masteruser and masterauth, and the rights of that user."};
  if (facts.is_loading || resp::info_field(info.text, "master_sync_in_progress") == "1")
    return {.text = address + " is copying the data of the primary.", .is_advancing = true};
  return {.text = error.empty() ? address + " has no link to the primary yet; see its log." : why};
}

}  // namespace

Result<> check_unused(const Survey& survey, const std::string& address, const Facts& facts) {
  TRY_DO(check_empty(survey, address, facts));
  if (facts.mode != "standalone") return fail(address + " is a Sentinel or a node of a cluster");
  return {};
}

Result<Plan> plan_replica(const Survey& survey, const std::string& address, const Facts& facts,
                          const std::string& primary) {
  TRY(const Group* group, group_led_by(survey, primary));
  TRY_DO(check_unused(survey, address, facts));
  if (!facts.replicas.empty()) return fail(address + " has replicas");
  const Address to = *parse_address(primary);
  return Plan{
      .title = fmt::format("Add {} to {}", address, group->name),
      .effects = {copy_effect(survey, primary),
                  "Its configuration file is not changed: it needs the line `replicaof`, too."},
      .steps = {{.orders = {{address, {"REPLICAOF", to.host, std::to_string(to.port)}}}}},
      .newcomer = address,
      .timeout = kChoreTime};
}

Result<Plan> plan_member(const Survey& survey, const Applicant& applicant,
                         const std::string& primary) {
  const std::string& address = applicant.address;
  TRY_DO(check_empty(survey, address, applicant.facts));
  if (applicant.known.size() != 1 || !applicant.known[0].slots.empty())
    return fail(address + " already knows other nodes or owns slots");
  const auto host = std::ranges::find_if(survey.nodes(), [&](const auto& entry) {
    return entry.second.is_up() && (primary.empty() || entry.first == primary);
  });
  if (host == survey.nodes().end())
    return fail(primary.empty() ? "no node can be reached" : primary + " cannot be reached");
  const Address to = *parse_address(address);
  Plan plan{.title = fmt::format("Add {} to the cluster", address),
            .effects = {"The server becomes a primary without slots. Afterwards, move slots to it "
                        "or balance the slots."},
            .steps = {{.orders = {{host->first,
                                   {"CLUSTER", "MEET", to.host, std::to_string(to.port),
                                    applicant.known[0].bus_port}}}}},
            .newcomer = address,
            .timeout = kChoreTime};
  if (primary.empty()) return plan;
  TRY(const Group* group, group_led_by(survey, primary));
  plan.title = fmt::format("Add {} to {}", address, group->name);
  plan.effects = {copy_effect(survey, primary)};
  plan.steps.push_back({.orders = {{address, {"CLUSTER", "REPLICATE", host->second.id}}}});
  return plan;
}

// The replica is shut down rather than turned into a separate primary, because clients that still
// read from it would otherwise get stale data indefinitely.
Result<Plan> plan_removal(const Survey& survey, const std::string& address) {
  const Group* const group = survey.find_group(address);
  if (group == nullptr) return fail(address + " does not belong to any group of this deployment");
  TRY_DO(check_leaver(survey, address, *group));
  Plan plan{.title = fmt::format("Remove {} from {}", address, group->name),
            .effects = {"The server is shut down, and its files are kept. Disable any service that "
                        "would start it again."},
            .steps = {{.orders = {{address, {"SHUTDOWN"}}}}},
            .leaver = address,
            .timeout = 2 * kChoreTime};
  const auto others = std::ranges::count_if(group->nodes, [&](const std::string& each) {
    const Node& node = survey.nodes().at(each);
    return each != address && node.is_up() && node.facts.is_replica && node.facts.is_linked;
  });
  if (address != group->primary)
    plan.effects.push_back(
        fmt::format("Replicas of {} that remain in sync: {}. If the primary requires more "
                    "(min-replicas-to-write, primary-max-lag, quorum mode), it will refuse writes.",
                    group->primary, others));
  if (survey.nodes().at(address).is_given)
    plan.effects.emplace_back(
        "Remove its address from the URLs of this dashboard before you restart the dashboard.");
  TRY_DO(add_forgetting(survey, *group, plan));
  return plan;
}

Result<Plan> plan_backup(const Survey& survey) {
  Plan plan{.title = "Back up",
            .effects =
                {"One server of each group writes a snapshot; a replica is chosen if one is in "
                 "sync. The groups take turns, so the snapshots are from different points in time.",
                 "Each snapshot replaces the file `dbfilename` in the `dir` of its server. Copy "
                 "the files to another machine before the next save."},
            .is_backup = true};
  for (const auto& [number, group] : survey.groups()) {
    const std::string address = survey.reader_of(group);
    if (address.empty() || !survey.nodes().at(address).is_up())
      return fail("cannot reach any server of " + group.name + " that has all of the group's data");
    plan.steps.push_back({.orders = {{address, {"BGSAVE"}}}});
  }
  if (plan.steps.empty()) return fail("no group is known yet");
  return plan;
}

bool is_refusal(const Order& order, const Value& reply) {
  if (!reply.is_error()) return false;
  // A server that does shut down sends no reply, so a lost connection is not a refusal.
  if (verb_of(order) == "SHUTDOWN")
    return reply.text.starts_with("ERR ") || reply.text.starts_with("NOPERM ");
  if (order.words == client::Words{"CONFIG", "REWRITE"})
    return !reply.text.contains("without a config file");
  return verb_of(order) != "CLUSTER FORGET" || !reply.text.starts_with("ERR Unknown node");
}

std::vector<Order> chore_questions(const Plan& plan, std::size_t step) {
  const Order& order = plan.steps[step].orders[0];
  const std::string verb = verb_of(order);
  if (plan.is_backup) return {{order.address, {"INFO", "persistence"}}};
  if (starts_replication(order)) return {{plan.newcomer, {"INFO"}}};
  if (verb == "CLUSTER MEET") return {{plan.newcomer, {"CLUSTER", "NODES"}}};
  if (verb != "SENTINEL RESET") return {};
  std::string group;
  for (Bytes rest = order.words.back(); !rest.empty(); rest.remove_prefix(1)) {
    if (rest.size() > 1 && rest[0] == '\\') rest.remove_prefix(1);
    group += rest[0];
  }
  return {{order.address, {"SENTINEL", "SENTINELS", group}}};
}

// A replica that has received data must not become a primary, because clients that connect to it
// would read stale values.
std::vector<Order> rollback_of(const Plan& plan, std::size_t step, const Survey& survey,
                               const std::vector<Value>& replies) {
  if (plan.newcomer.empty() || !starts_replication(plan.steps[step].orders[0])) return {};
  const Facts facts = read_info(replies.at(0).text);
  if (!facts.is_replica || facts.is_linked || facts.is_loading || facts.keys > 0) return {};
  if (facts.mode != "cluster") return {{plan.newcomer, {"REPLICAOF", "NO", "ONE"}}};
  // The other nodes would reject the node's old ID for a minute, and only HARD gives it a new one.
  std::vector<Order> orders = {{plan.newcomer, {"CLUSTER", "RESET", "HARD"}}};
  const auto newcomer = survey.nodes().find(plan.newcomer);
  for (const auto& [address, node] : survey.nodes())
    if (newcomer != survey.nodes().end() && address != plan.newcomer && node.is_up())
      orders.push_back({address, {"CLUSTER", "FORGET", newcomer->second.id}});
  return orders;
}

Progress look_at_chore(const Plan& plan, std::size_t step, const Survey& survey,
                       const std::vector<Value>& replies) {
  if (plan.is_backup) return look_at_backup(plan, step, replies.at(0));
  if (!plan.leaver.empty()) return look_at_removal(plan, step, survey, replies);
  if (starts_replication(plan.steps[step].orders[0]))
    return look_at_replica(plan, survey, replies.at(0));
  if (survey.find_group(plan.newcomer) == nullptr)
    return {.text = "Waiting for the new node to connect."};
  const std::vector<ClusterNode> known = read_cluster_nodes(replies.at(0).text);
  const bool knows_all = std::ranges::all_of(survey.nodes(), [&](const auto& entry) {
    return !entry.second.is_up() || entry.second.id.empty() ||
           std::ranges::find(known, entry.second.id, &ClusterNode::id) != known.end();
  });
  if (!knows_all) return {.text = "Waiting for the new node to discover the other nodes."};
  return done_with(plan.newcomer + " has joined the cluster.");
}

}  // namespace banyan::operations
