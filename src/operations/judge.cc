// Finds the outages, applies the other rules, and concludes the verdict.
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

class Judge {
 public:
  Judge(const Survey& survey, const Companions& companions)
      : survey_(survey), companions_(companions) {}

  Verdict run() {
    judge_slots();
    for (const auto& [number, group] : survey_.groups())
      if (survey_.serves_keys(group)) judge_group(group);
    judge_silence(scene_, companions_.proxies, found_);
    for (const auto& [address, node] : survey_.nodes())
      if (node.is_up()) judge_node(scene_, address, node, found_);
    judge_certificates(scene_, companions_.proxies, found_);
    judge_search();
    found_.insert(found_.begin(), companions_.findings.begin(), companions_.findings.end());
    conclude();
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
    found_.push_back({Level::bad, Code::slots_unowned, "",
                      slots_text(slots) + (is_one ? " has no owner." : " have no owner."), "",
                      assign_slots()});
    for (const auto& [number, group] : survey_.groups())
      if (survey_.leader_of(group) != nullptr) found_.back().nodes.insert(group.primary);
  }

  Remedy assign_slots() const {
    client::Words words = {"CLUSTER", "ADDSLOTSRANGE"};
    for (const auto& [first, last] : survey_.slots_without_owner())
      words.insert(words.end(), {std::to_string(first), std::to_string(last)});
    const std::string advice = "If no node has their keys, assign them to a primary.";
    for (const auto& [number, group] : survey_.groups())
      if (survey_.leader_of(group) != nullptr)
        return scene_.platform.send(advice, {{group.primary, std::move(words)}});
    return {advice};
  }

  static std::string evidence_of_refusal(const Facts& facts) {
    const std::string memory =
        refusal_of(facts.writes_refusal) == Refusal::memory ? memory_evidence(facts) : "";
    return sentence("It reports: " + facts.writes_refusal) + (memory.empty() ? "" : " " + memory);
  }

  void judge_group(const Group& group) {
    const std::string what = group.slots.empty() ? group.name : slots_text(group.slots);
    if (const Node* const primary = survey_.leader_of(group)) {
      if (const std::string& refusal = primary->facts.writes_refusal; !refusal.empty())
        found_.push_back({Level::bad, Code::writes_refused, group.primary,
                          fmt::format("{}: {} refuses writes.", what, group.primary),
                          evidence_of_refusal(primary->facts),
                          end_refusal(scene_, group.primary, refusal),
                          suspects_of(scene_, group.primary, refusal)});
      if (count_owners(survey_).all > 1 && fails_searches(*primary))
        found_.push_back({Level::bad, Code::searches_fail, group.primary,
                          fmt::format("Searches that are sent to {} fail.", group.primary),
                          "The other shards refuse its masteruser and masterauth.",
                          copy_login(scene_, group, group.primary)});
      judge_delay(what, group.primary);
      judge_rivals(group);
      judge_successors(scene_, group, found_);
      judge_backups(group);
    } else if (may_have_unasked_primary(group)) {
      out_.is_searching = true;
    } else if (group.primary.empty() || node(group.primary).state == State::down) {
      found_.push_back({Level::bad,
                        Code::no_primary,
                        what,
                        what + ": no primary is available.",
                        "",
                        replace_primary(scene_, group),
                        {group.nodes.begin(), group.nodes.end()}});
    } else if (!node(group.primary).turns_clients_away()) {
      found_.push_back({Level::unknown,
                        Code::primary_unseen,
                        what,
                        fmt::format("{}: {} cannot be reached from here.", what, group.primary),
                        "",
                        {},
                        {group.primary}});
    }
    judge_passwords(scene_, group, found_);
    judge_sentinels(scene_, group, found_);
    judge_voters(scene_, group, found_);
  }

  // A second primary is harmless in a cluster, where it owns no slots, and if it refuses writes.
  void judge_rivals(const Group& group) {
    for (const std::string& address : group.nodes) {
      const Facts& facts = node(address).facts;
      if (!node(address).is_up() || facts.is_replica ||
          facts.run_id == node(group.primary).facts.run_id)
        continue;
      const bool takes_writes = facts.writes_refusal.empty() && survey_.kind() != Kind::cluster;
      found_.push_back({Level::warn, takes_writes ? Code::two_primaries : Code::former_primary,
                        address,
                        fmt::format("{} also claims to be a primary, in addition to {}.", address,
                                    group.primary),
                        takes_writes ? "Both accept writes." : "", demote(scene_, group, address)});
    }
  }

  // This is no outage yet, because a replica may catch up at any moment.
  void judge_delay(const std::string& what, const std::string& address) {
    constexpr Bytes kRefusal = "NOREPLICAS primary-max-lag";
    const Facts& facts = node(address).facts;
    if (!facts.delays_writes || !facts.writes_refusal.empty()) return;
    found_.push_back(
        {Level::warn, Code::writes_delayed, address,
         fmt::format("{}: {} makes all writes wait.", what, address),
         fmt::format("No replica is within its primary-max-lag of {} ms.", facts.lag_bound_ms),
         end_refusal(scene_, address, kRefusal), suspects_of(scene_, address, kRefusal)});
  }

  void judge_backups(const Group& group) {
    const std::optional<BackupAges> ages = survey_.backup_of(group);
    if (!ages && companions_.has_backups)
      found_.push_back({Level::warn,
                        Code::backups_missing,
                        group.primary,
                        fmt::format("No backup of {} has been reported.", group.primary),
                        "",
                        restart_backups(scene_),
                        {kBackupProgram}});
    if (ages && !ages->warnings().empty())
      found_.push_back(
          {Level::warn,
           Code::backups_behind,
           group.primary,
           fmt::format("The backups of {} are behind.", group.primary),
           fmt::format("The last report means that {}. If they were stopped on purpose, send it "
                       "REPLCONF BACKUP NONE.",
                       fmt::join(ages->warnings(), ", and ")),
           restart_backups(scene_),
           {kBackupProgram}});
  }

  // If the name of a group is wrong, the search never ends, and must not keep looking harmless.
  void judge_search() {
    const bool has_none =
        survey_.groups().empty() || (survey_.kind() == Kind::cluster && !survey_.has_map());
    const bool has_asked_all = count(State::waiting) == 0;
    out_.is_searching |= has_none || count(State::up) == 0;
    const auto is_refusing = [](const auto& entry) { return entry.second.turns_clients_away(); };
    Finding none = {Level::bad, Code::no_servers, "", "No server can be reached."};
    for (const auto& [address, its] : survey_.nodes()) none.nodes.insert(address);
    if (count(State::up) > 0) none.text = "The servers cannot be found.";
    if (std::ranges::any_of(survey_.nodes(), is_refusing) && count(State::up) == 0)
      none.text = "No server accepts this client.";
    if (has_asked_all &&
        (count(State::up) == 0 || (has_none && out_.find({Code::question_refused}))))
      found_.insert(found_.begin(), std::move(none));
  }

  void form_incidents() {
    std::set<std::pair<Code, std::string>> seen;
    std::erase_if(found_,
                  [&](const Finding& its) { return !seen.emplace(its.code, its.subject).second; });
    std::ranges::stable_sort(found_, std::ranges::greater(), &Finding::level);
    for (Finding& finding : found_) scene_.platform.add_login(finding.remedy);
    out_.incidents = incidents_of(found_);
  }

  // What may fail next is asked only of a deployment that serves.
  void conclude() {
    const bool has_answers = count(State::up) > 0 || count(State::waiting) == 0;
    const bool has_outage =
        has_answers && std::ranges::count(found_, Level::bad, &Finding::level) > 0;
    const bool is_unseen = has_answers && out_.find({Code::primary_unseen}) != nullptr;
    out_.is_searching &= !has_outage && !is_unseen;
    const Resilience resilience = has_outage || is_unseen || out_.is_searching
                                      ? Resilience()
                                      : judge_resilience(scene_, companions_.proxies, found_);
    form_incidents();
    if (out_.is_searching) return void(out_.headline = "Looking for the servers.");
    if (has_outage)
      out_.headline = headline_of_outage(survey_, out_);
    else if (!is_unseen)
      out_.headline = headline_of_service(out_, resilience);
    else if (count(State::unreachable) > 1)
      out_.headline = fmt::format("Only {} of {} nodes can be reached from here.", count(State::up),
                                  survey_.nodes().size());
    else
      out_.headline = out_.find({Code::primary_unseen})->text;
    out_.level = has_outage                               ? Level::bad
                 : out_.headline.starts_with("Serving; ") ? Level::fine
                                                          : Level::warn;
  }

  const Survey& survey_;
  const Scene scene_{survey_};
  const Companions& companions_;
  Verdict out_;
  Findings& found_ = out_.findings;
};

}  // namespace

const Finding* Verdict::find(std::initializer_list<Code> codes) const {
  const auto found = std::ranges::find_first_of(findings, codes, {}, &Finding::code);
  return found == findings.end() ? nullptr : &*found;
}

Verdict judge(const Survey& survey, const Companions& companions) {
  return Judge(survey, companions).run();
}

}  // namespace banyan::operations
