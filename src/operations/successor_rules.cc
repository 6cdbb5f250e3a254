// Which replicas could take over from their primary, and what they would lack then.
#include <algorithm>

#include "operations/rules.h"
#include "resp/series_settings.h"

namespace banyan::operations {
namespace {

std::vector<std::string> rules_of(const decltype(Report::users)& lines, Bytes name) {
  const auto found = lines.find(name);
  return words_in(found == lines.end() ? Bytes() : Bytes(found->second));
}

bool has(const std::vector<std::string>& words, Bytes word) {
  return std::ranges::count(words, word) > 0;
}

bool grants_less(const std::vector<std::string>& present, const std::vector<std::string>& wanted,
                 bool compares_rules) {
  const auto is_lacking = [&](const std::string& word) {
    return !has(present, word) &&
           (word.starts_with('#') ? !has(present, "nopass")
                                  : compares_rules || word == "on" || word == "nopass");
  };
  const auto is_added_ban = [&](const std::string& word) {
    return compares_rules && word.starts_with('-') && !has(wanted, word);
  };
  return std::ranges::any_of(wanted, is_lacking) || std::ranges::any_of(present, is_added_ban);
}

// Returns the roles of a user, which end its line in ACL LIST, as in " role=reader,writer".
std::vector<std::string> roles_in(Bytes line) {
  constexpr Bytes kPrefix = "role=";
  const Bytes last = line.substr(line.rfind(' ') + 1);
  return words_in(last.starts_with(kPrefix) ? last.substr(kPrefix.size()) : Bytes());
}

// A promoted replica uses its own primary-max-lag, so a failover changes the bound if the two
// differ.
void compare_lag_bounds(const Scene& scene, const std::string& address, const Node& replica,
                        const Node& primary, Findings& to) {
  const std::int64_t wanted = primary.facts.lag_bound_ms;
  if (replica.facts.lag_bound_ms == wanted) return;
  to.push_back({Level::warn, Code::max_lag_differs, address,
                fmt::format("{} has another primary-max-lag than its primary.", address),
                fmt::format("A failover would change the bound from {} to {} ms.", wanted,
                            replica.facts.lag_bound_ms),
                scene.platform.set("Give it the bound of its primary.", {address},
                                   {"primary-max-lag", std::to_string(wanted)})});
}

void compare_series_settings(const std::string& address, const Node& replica, const Node& primary,
                             Findings& to) {
  if (primary.facts.version.starts_with("Banyan") ||
      primary.report.setting("ts-encoding").empty() ||
      replica.report.setting("ts-encoding").empty() ||
      resp::changed_series_settings(primary.report.settings) ==
          resp::changed_series_settings(replica.report.settings))
    return;
  to.push_back(
      {Level::warn,
       Code::series_settings_differ,
       address,
       fmt::format("{} has other settings ts-* than its primary, which runs Redis.", address),
       "Each of the two creates new time series by its own settings, so their data differ.",
       {"Give it the values that CONFIG GET ts-* shows on the primary, and let it copy the "
        "data again."}});
}

}  // namespace

// Neither Sentinels nor a cluster promote the replica of a replica.
bool is_successor(const Node& node, const Group& group) {
  const Facts& facts = node.facts;
  const bool is_indirect =
      facts.primary != group.primary && std::ranges::count(group.nodes, facts.primary) > 0;
  return node.is_up() && facts.is_replica && node.is_following() && !facts.is_loading &&
         facts.copy_error.empty() && !is_indirect && why_never_promoted(node).empty();
}

// Banyan, Redis and Valkey print the same ACL rules differently. If the two nodes run different
// products, we therefore compare only the logins of their users, and not their rights.
std::vector<std::string> users_lacking(const Node& replica, const Node& primary) {
  std::vector<std::string> names;
  if (replica.report.users.empty()) return names;
  const bool compares_rules = replica.facts.version == primary.facts.version;
  const auto is_weaker_role = [&](const std::string& role) {
    return grants_less(rules_of(replica.report.roles, role), rules_of(primary.report.roles, role),
                       compares_rules);
  };
  for (const auto& [name, line] : primary.report.users) {
    const std::vector<std::string> wanted = words_in(line);
    if (has(wanted, "on") &&
        (grants_less(rules_of(replica.report.users, name), wanted, compares_rules) ||
         std::ranges::any_of(roles_in(line), is_weaker_role)))
      names.push_back(name);
  }
  return names;
}

void judge_successors(const Scene& scene, const Group& group, Findings& to) {
  const Survey& survey = scene.survey;
  const Node& primary = survey.nodes().at(group.primary);
  Finding none = {
      group.nodes.size() == 1 && survey.kind() == Survey::Kind::servers ? Level::fine : Level::warn,
      Code::no_successor,
      group.primary,
      fmt::format("{} has no replica that could take over.", group.primary),
      "",
      {},
      {}};
  const bool has_failover =
      survey.kind() != Survey::Kind::servers || primary.facts.is_in_quorum_mode;
  bool has_successor = false;
  for (const std::string& address : group.nodes) {
    const Node& node = survey.nodes().at(address);
    if (node.is_up() && node.facts.has_wrong_login && has_failover && group.nodes.size() > 1)
      to.push_back({Level::warn, Code::login_refused, address,
                    address + " could not log in to a new primary.",
                    "Its own users refuse its masteruser and masterauth.",
                    copy_login(scene, group, address)});
    if (node.state == Node::State::unreachable) none.level = Level::unknown;
    if (const Bytes why = why_never_promoted(node); node.facts.is_replica && !why.empty())
      none.evidence = fmt::format("{} {}.", address, why);
    if (!is_successor(node, group)) continue;
    has_successor = true;
    compare_lag_bounds(scene, address, node, primary, to);
    compare_series_settings(address, node, primary, to);
    if (const std::vector<std::string> names = users_lacking(node, primary); !names.empty())
      to.push_back({Level::warn,
                    Code::users_differ,
                    address,
                    fmt::format("{} does not have the users of its primary.", address),
                    fmt::format("These are missing, or have other passwords, rules or roles: {}.",
                                fmt::join(names, ", ")),
                    copy_users(scene, group.primary, address, names),
                    {address, users_of(group)}});
    if (node.report.users.empty() || primary.report.users.empty())
      to.push_back({Level::fine,
                    Code::users_unseen,
                    "",
                    "The users of the replicas have not been compared with those of the primaries.",
                    "",
                    {"Give +acl|list and +config|get to the user who asks."}});
  }
  if (has_successor) return;
  none.nodes = scene.copies_of(group);
  none.nodes.erase(group.primary);
  none.nodes.insert(group.name);
  none.remedy = allow_promotion(scene, group);
  to.push_back(std::move(none));
}

}  // namespace banyan::operations
