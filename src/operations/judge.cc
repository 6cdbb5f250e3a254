// Finds the outages and the nodes that are silent, applies the other rules, and writes the
// headline.
#include "operations/judge.h"

#include <algorithm>

#include "operations/rules.h"

namespace banyan::operations {
namespace {

using Kind = Survey::Kind;
using State = Node::State;

// "Slots 9011-9019, 9030"
std::string slots_text(const std::vector<std::pair<int, int>>& slots) {
  const bool is_one = slots.size() == 1 && slots[0].first == slots[0].second;
  std::string text = is_one ? "Slot " : "Slots ";
  constexpr std::size_t kShown = 3;
  for (std::size_t i = 0; i < slots.size() && i < kShown; ++i) {
    const auto& [from, to] = slots[i];
    text += fmt::format("{}{}", i == 0 ? "" : ", ", from);
    if (to != from) text += fmt::format("-{}", to);
  }
  return slots.size() > kShown ? text + " and others" : text;
}

// The failures that a headline names, in this order. Each has a clause for one subject and for
// several.
struct Clause {
  std::initializer_list<Bytes> codes;
  Bytes one, several;
};
const Clause kClauses[] = {
    {{"node_down", "node_unseen"}, "{} does not answer", "{} nodes do not answer"},
    {{"proxy_down"}, "the proxy {} does not answer", "{} proxies do not answer"},
    {{"two_primaries"}, "{} is a second primary", "{} servers are second primaries"},
    {{"site_unlinked"}, "there is no link to site {}", "there is no link to {} sites"},
    {{"replica_stale"}, "{} is out of sync", "{} replicas are out of sync"},
    {{"link_failing"}, "a link of {} does not work", "links of {} nodes do not work"},
    {{"disk_error"}, "{} cannot write to its disk", "{} servers cannot write to their disks"},
    {{"backups_behind"}, "the backups are behind", "the backups are behind"}};

class Judge {
 public:
  Judge(const Survey& survey, const Companions& companions)
      : survey_(survey), companions_(companions) {}

  Verdict run() {
    judge_slots();
    for (const auto& [number, group] : survey_.groups())
      if (survey_.serves_keys(group)) judge_group(group);
    judge_proxies();
    for (const auto& [address, node] : survey_.nodes())
      node.is_up() ? judge_node(survey_, address, node, found_) : judge_silence(address, node);
    judge_search();
    write_headline();
    std::set<std::pair<Bytes, std::string>> seen;
    std::erase_if(found_,
                  [&](const Finding& its) { return !seen.emplace(its.code, its.subject).second; });
    std::ranges::stable_sort(found_, std::ranges::greater(), &Finding::level);
    return std::move(out_);
  }

 private:
  const Node& node(const std::string& address) const { return survey_.nodes().at(address); }
  std::ptrdiff_t count(State state) const {
    return std::ranges::count(survey_.nodes(), state,
                              [](const auto& each) { return each.second.state; });
  }
  // The primary of a group may be among the nodes that have not been asked yet.
  bool may_have_unasked_primary(const Group& group) const {
    if (!group.primary.empty()) return node(group.primary).state == State::waiting;
    return std::ranges::any_of(group.nodes, [this](const std::string& address) {
      const auto followed = survey_.nodes().find(node(address).facts.primary);
      return followed != survey_.nodes().end() && followed->second.state == State::waiting;
    });
  }

  void judge_slots() {
    const auto& slots = survey_.slots_without_owner();
    if (survey_.kind() != Kind::cluster || slots.empty()) return;
    const bool is_one = slots.size() == 1 && slots[0].first == slots[0].second;
    found_.push_back({Level::bad, "slots_unowned", "",
                      slots_text(slots) + (is_one ? " has no owner." : " have no owner."), "",
                      "Assign them with CLUSTER ADDSLOTSRANGE."});
  }

  void judge_group(const Group& group) {
    const std::string what = group.slots.empty() ? group.name : slots_text(group.slots);
    if (const Node* const primary = survey_.leader_of(group)) {
      if (const std::string& refusal = primary->facts.writes_refusal; !refusal.empty())
        found_.push_back({Level::bad, "writes_refused", group.primary,
                          fmt::format("{}: {} refuses writes.", what, group.primary),
                          sentence("It reports: " + refusal),
                          remedy_for(group.primary, *primary, refusal)});
      judge_delay(what, group.primary);
      judge_rivals(group);
      judge_successors(survey_, group, found_);
      judge_backups(group);
    } else if (may_have_unasked_primary(group)) {
      out_.is_searching = true;
    } else if (group.primary.empty() || node(group.primary).state == State::down) {
      found_.push_back({Level::bad, "no_primary", what, what + ": no primary is available.", "",
                        survey_.kind() == Kind::cluster
                            ? "Start it, or send CLUSTER FAILOVER FORCE to its best replica."
                            : "Start it, or promote the replica that has the most data."});
    } else {
      found_.push_back({Level::unknown, "primary_unseen", what,
                        fmt::format("{}: {} cannot be reached from here.", what, group.primary)});
    }
    judge_sentinels(survey_, group, found_);
    judge_voters(survey_, group, found_);
  }

  // A second primary is harmless in a cluster, where it owns no slots, and if it refuses writes.
  void judge_rivals(const Group& group) {
    for (const std::string& address : group.nodes) {
      const Facts& facts = node(address).facts;
      if (!node(address).is_up() || facts.is_replica ||
          facts.run_id == node(group.primary).facts.run_id)
        continue;
      const bool takes_writes = facts.writes_refusal.empty() && survey_.kind() != Kind::cluster;
      found_.push_back({Level::warn, takes_writes ? "two_primaries" : "former_primary", address,
                        fmt::format("{} also claims to be a primary, in addition to {}.", address,
                                    group.primary),
                        takes_writes ? "Both accept writes." : "", log_of(address, node(address))});
    }
  }

  // This is no outage yet, because a replica may catch up at any moment.
  void judge_delay(const std::string& what, const std::string& address) {
    const Facts& facts = node(address).facts;
    if (!facts.delays_writes || !facts.writes_refusal.empty()) return;
    found_.push_back(
        {Level::warn, "writes_delayed", address,
         fmt::format("{}: {} makes all writes wait.", what, address),
         fmt::format("No replica is within its primary-max-lag of {} ms.", facts.lag_bound_ms),
         remedy_for(address, node(address), "NOREPLICAS primary-max-lag")});
  }

  void judge_backups(const Group& group) {
    const std::optional<BackupAges> ages = survey_.backup_of(group);
    const std::string status =
        "systemctl status 'banyan-backup*'     # where the backups are taken";
    if (!ages && companions_.has_backups)
      found_.push_back({Level::warn, "backups_missing", group.primary,
                        fmt::format("No backup of {} has been reported.", group.primary), "",
                        status});
    if (ages && !ages->warnings().empty())
      found_.push_back(
          {Level::warn, "backups_behind", group.primary,
           fmt::format("The backups of {} are behind.", group.primary),
           fmt::format("The last report means that {}. If they were stopped on purpose, send it "
                       "REPLCONF BACKUP NONE.",
                       fmt::join(ages->warnings(), ", and ")),
           status});
  }

  void judge_proxies() {
    std::size_t down = 0, draining = 0;
    for (const ProxyView& proxy : companions_.proxies) {
      draining += proxy.state == ProxyView::State::draining;
      if (proxy.state != ProxyView::State::down) continue;
      ++down;
      found_.push_back({Level::warn, "proxy_down", proxy.address,
                        fmt::format("The proxy {} does not answer.", proxy.address),
                        sentence("The error is: " + proxy.error), "Start it, or remove it."});
    }
    if (down + draining > 0 && down + draining == companions_.proxies.size())
      found_.push_back({Level::bad, "no_proxy", "",
                        draining == 0 ? "No proxy answers." : "No proxy is offered to new clients.",
                        "", "Start a proxy, or resume one that is draining."});
  }

  void judge_silence(const std::string& address, const Node& silent) {
    if (silent.state == State::waiting) return;
    const bool is_down = silent.state == State::down;
    found_.push_back(
        {is_down ? Level::warn : Level::unknown, is_down ? "node_down" : "node_unseen", address,
         fmt::format("{}{} {}.", silent.is_sentinel ? "Sentinel " : "", address,
                     is_down                ? "is down"
                     : silent.refuses_login ? "refuses the login from here"
                                            : "cannot be reached from here"),
         sentence("The error is: " + silent.error),
         is_down                ? "Start it, or remove it from the deployment."
         : silent.refuses_login ? "Check the user and the password of who asks."
                                : "Check that it runs, its address, and the firewall."});
  }

  // If the name of a group is wrong, the search never ends, and must not keep looking harmless.
  void judge_search() {
    const bool has_none =
        survey_.groups().empty() || (survey_.kind() == Kind::cluster && !survey_.has_map());
    const bool has_asked_all = count(State::waiting) == 0;
    out_.is_searching |= has_none || count(State::up) == 0;
    if (count(State::up) == 0 && has_asked_all)
      found_.insert(found_.begin(), {Level::bad, "no_servers", "", "No server can be reached."});
    else if (has_none && has_asked_all && out_.find({"question_refused"}) != nullptr)
      found_.push_back({Level::bad, "no_servers", "", "The servers cannot be found."});
  }

  void write_headline() {
    const auto outage = std::ranges::find(found_, Level::bad, &Finding::level);
    const Finding* const unseen = out_.find({"primary_unseen"});
    if (count(State::up) > 0 || count(State::waiting) == 0) {
      if (outage != found_.end()) return conclude(Level::bad, outage->text);
      if (unseen != nullptr && count(State::unreachable) > 1)
        return conclude(Level::warn, fmt::format("Only {} of {} nodes can be reached from here.",
                                                 count(State::up), survey_.nodes().size()));
      if (unseen != nullptr) return conclude(Level::warn, unseen->text);
    }
    if (out_.is_searching) return void(out_.headline = "Looking for the servers.");
    const std::vector<std::string> failures = clauses_of_failures();
    const Resilience resilience = judge_resilience(survey_, companions_.proxies, found_);
    const std::string risk = clause_of_risk(resilience);
    const Bytes scope = resilience.knows_zones ? "machine or zone" : "machine";
    const std::string failed = fmt::format("{}", fmt::join(failures, ", "));
    if (failures.empty() && risk.empty())
      conclude(Level::fine, fmt::format("Serving; any one {} may fail.", scope));
    else if (risk.empty())
      conclude(Level::warn, fmt::format("Serving, but {}; any one {} may fail.", failed, scope));
    else
      conclude(Level::warn,
               fmt::format("Serving, but {}{}{}.", failed, failed.empty() ? "" : ", and ", risk));
  }

  void conclude(Level level, std::string headline) {
    out_.level = level;
    out_.headline = std::move(headline);
    out_.is_searching = false;
  }

  std::vector<std::string> clauses_of_failures() const {
    std::vector<std::string> clauses;
    for (const Clause& clause : kClauses) {
      std::set<std::string> subjects;
      for (const Finding& finding : found_)
        if (std::ranges::count(clause.codes, finding.code) > 0) subjects.insert(finding.subject);
      if (subjects.size() == 1)
        clauses.push_back(fmt::format(fmt::runtime(clause.one), *subjects.begin()));
      if (subjects.size() > 1)
        clauses.push_back(fmt::format(fmt::runtime(clause.several), subjects.size()));
    }
    return clauses;
  }

  static std::string clause_of_risk(const Resilience& resilience) {
    const auto &machines = resilience.critical_machines, &zones = resilience.critical_zones;
    if (machines.size() > 2) return fmt::format("{} machines must not fail", machines.size());
    if (!machines.empty()) return fmt::format("{} must not fail", fmt::join(machines, " and "));
    if (zones.size() > 2) return fmt::format("{} zones must not fail", zones.size());
    if (!zones.empty()) return fmt::format("zone {} must not fail", fmt::join(zones, " and zone "));
    return "";
  }

  const Survey& survey_;
  const Companions& companions_;
  Verdict out_;
  Findings& found_ = out_.findings;
};

}  // namespace

const Finding* Verdict::find(std::initializer_list<Bytes> codes) const {
  const auto found = std::ranges::find_first_of(findings, codes, {}, &Finding::code);
  return found == findings.end() ? nullptr : &*found;
}

Verdict judge(const Survey& survey, const Companions& companions) {
  return Judge(survey, companions).run();
}

}  // namespace banyan::operations
