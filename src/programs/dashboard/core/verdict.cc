#include "programs/dashboard/core/verdict.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace banyan::dashboard {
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

// The first sentence of a server's refusal.
std::string refusal_text(Bytes refusal) {
  refusal = refusal.substr(0, refusal.find(". "));
  return fmt::format("{}{}", refusal, refusal.ends_with('.') ? "" : ".");
}

class Judge {
 public:
  explicit Judge(const Survey& survey) : survey_(survey) {}

  Verdict run() {
    find_outages();
    find_refusals();
    find_silent_nodes();
    find_weak_groups();
    find_weak_sentinels();
    write_headline();
    std::ranges::stable_sort(out_.problems, std::ranges::greater(), &Problem::level);
    return std::move(out_);
  }

 private:
  void add(Level level, std::string text) { out_.problems.push_back({level, std::move(text)}); }
  const Node& node(const std::string& address) const { return survey_.nodes().at(address); }
  bool leads(const Group& group) const {
    return !group.primary.empty() && node(group.primary).is_up();
  }
  // In a cluster, a primary without slots serves no keys.
  bool serves_keys(const Group& group) const {
    return survey_.kind() != Kind::cluster || !group.slots.empty();
  }

  void find_outages() {
    if (survey_.kind() == Kind::cluster && survey_.has_map() &&
        !survey_.slots_without_owner().empty()) {
      const auto& slots = survey_.slots_without_owner();
      const bool is_one = slots.size() == 1 && slots[0].first == slots[0].second;
      outages_.push_back(slots_text(slots) + (is_one ? " has no owner." : " have no owner."));
      add(Level::bad, outages_.back() + " Assign them with CLUSTER ADDSLOTSRANGE.");
    }
    for (const auto& [number, group] : survey_.groups()) {
      if (!serves_keys(group) || leads(group)) continue;
      const std::string what = group.slots.empty() ? group.name : slots_text(group.slots);
      const bool is_down = group.primary.empty() || node(group.primary).state == State::down;
      if (is_down) {
        outages_.push_back(fmt::format("{}: no primary serves.", what));
        add(Level::bad, outages_.back());
      } else if (hidden_.empty()) {
        hidden_ = fmt::format("{}: {} cannot be reached from here.", what, group.primary);
      }
    }
  }

  // What the servers say themselves.
  void find_refusals() {
    for (const auto& [number, group] : survey_.groups()) {
      if (!serves_keys(group) || !leads(group)) continue;
      const std::string& refusal = node(group.primary).facts.writes_refusal;
      if (refusal.empty()) continue;
      const std::string what = group.slots.empty() ? group.name : slots_text(group.slots);
      outages_.push_back(fmt::format("{}: {} takes no writes.", what, group.primary));
      add(Level::bad, fmt::format("{} It says: {}", outages_.back(), refusal_text(refusal)));
    }
    for (const auto& [address, each] : survey_.nodes())
      if (each.is_up() && each.facts.is_replica && each.facts.is_linked &&
          !each.facts.reads_refusal.empty())
        add(Level::warn, fmt::format("{} serves no reads. It says: {}", address,
                                     refusal_text(each.facts.reads_refusal)));
  }

  void find_silent_nodes() {
    for (const auto& [address, each] : survey_.nodes()) {
      const char* const name = each.is_sentinel ? "Sentinel " : "";
      if (each.state == State::down)
        add(Level::warn, fmt::format("{}{} is down: {}.", name, address, each.error));
      if (each.state == State::unreachable)
        add(Level::warn,
            fmt::format("{}{} cannot be reached from here: {}.", name, address, each.error));
      if (each.is_up() && !each.refusal.empty())
        add(Level::warn, fmt::format("{}{} refuses to tell: {}.", name, address, each.refusal));
      if (!each.is_up() || each.is_sentinel) continue;
      if (each.facts.is_loading) add(Level::warn, fmt::format("{} loads its data.", address));
      if (!each.facts.copy_error.empty())
        add(Level::warn,
            fmt::format("{} is no copy of its primary. It {}.", address, each.facts.copy_error));
      else if (each.facts.is_replica && !each.facts.is_linked)
        add(Level::warn, fmt::format("{} is cut off from its primary {}, and its data are old.",
                                     address, each.facts.primary));
      if (!each.facts.dropped_file.empty())
        add(Level::warn, fmt::format("{} has saved writes that its new primary lacked to {}.",
                                     address, each.facts.dropped_file));
      for (const std::string& warning : each.facts.backup.warnings())
        add(Level::warn, fmt::format("The backups of {} are behind: {}.", address, warning));
      if (each.facts.memory_max > 0 && each.facts.memory > each.facts.memory_max / 10 * 9)
        add(Level::warn, fmt::format("{} has used 90 % of its maxmemory.", address));
    }
  }

  // A replica that could take over if `lost` fails.
  bool has_successor(const Group& group, const std::string& lost) const {
    return std::ranges::any_of(group.nodes, [&](const std::string& address) {
      const Node& each = node(address);
      return address != group.primary && each.is_up() && each.facts.is_replica &&
             each.facts.is_linked && machine_of(address) != lost;
    });
  }

  void find_weak_groups() {
    for (const auto& [number, group] : survey_.groups()) {
      if (!serves_keys(group) || !leads(group)) continue;
      if (!has_successor(group, ""))
        add(Level::warn, fmt::format("{} has no replica that could take over from {}.", group.name,
                                     group.primary));
      for (const std::string& address : group.nodes)
        if (address != group.primary && node(address).is_up() && !node(address).facts.is_replica)
          add(Level::warn,
              fmt::format("{} says that it is a primary, too, beside {}.", address, group.primary));
    }
    if (survey_.kind() == Kind::servers && survey_.nodes().size() > 1)
      add(Level::fine, "No Sentinels are known here, so a failed primary is not replaced.");
  }

  void find_weak_sentinels() {
    if (survey_.kind() != Kind::sentinels) return;
    const auto [all, up] = sentinels_without("");
    if (all < 3)
      add(Level::warn,
          "There are fewer than three Sentinels: if one fails, a failed primary is not replaced.");
    if (!is_majority(up, all))
      add(Level::warn, "Too few Sentinels answer: a failed primary is not replaced.");
  }

  std::pair<std::size_t, std::size_t> sentinels_without(const std::string& lost) const {
    std::size_t all = 0, up = 0;
    for (const auto& [address, each] : survey_.nodes()) {
      if (!each.is_sentinel) continue;
      ++all;
      up += each.is_up() && machine_of(address) != lost;
    }
    return {all, up};
  }

  static bool is_majority(std::size_t part, std::size_t all) { return part * 2 > all; }

  // Whether those that decide on a new primary would still be enough.
  bool can_replace_without(const std::string& lost) const {
    if (survey_.kind() == Kind::servers) return false;
    if (survey_.kind() == Kind::sentinels) {
      const auto [all, up] = sentinels_without(lost);
      return is_majority(up, all) && up >= static_cast<std::size_t>(survey_.quorum());
    }
    std::size_t voters = 0, left = 0;
    for (const auto& [number, group] : survey_.groups()) {
      if (group.slots.empty()) continue;
      ++voters;
      left += leads(group) && machine_of(group.primary) != lost;
    }
    return is_majority(left, voters);
  }

  bool would_serve_without(const std::string& lost) const {
    const bool can_replace = can_replace_without(lost);
    if (survey_.kind() == Kind::cluster && !can_replace) return false;
    return std::ranges::all_of(survey_.groups(), [&](const auto& entry) {
      const Group& group = entry.second;
      return !serves_keys(group) || machine_of(group.primary) != lost ||
             (can_replace && has_successor(group, lost));
    });
  }

  std::size_t count(State state) const {
    return static_cast<std::size_t>(std::ranges::count(
        survey_.nodes(), state, [](const auto& each) { return each.second.state; }));
  }

  // What is wrong at this moment. False: nothing.
  bool write_outage() {
    out_.level = Level::bad;
    const std::size_t up = count(State::up), all = survey_.nodes().size();
    if (up == 0) {
      const bool is_waiting = count(State::waiting) > 0;
      out_.headline = is_waiting ? "Looking for the servers." : "No server can be reached.";
      if (is_waiting) out_.level = Level::fine;
    } else if (!outages_.empty()) {
      out_.headline = outages_[0];
    } else if (count(State::unreachable) > 1) {
      out_.level = Level::warn;
      out_.headline = fmt::format(
          "This dashboard reaches {} of {} nodes, and these reach the others.", up, all);
    } else if (!hidden_.empty()) {
      out_.level = Level::warn;
      out_.headline = hidden_;
    }
    return !out_.headline.empty();
  }

  void write_headline() {
    if (write_outage()) return;
    out_.level = Level::fine;
    if (survey_.groups().empty() || (survey_.kind() == Kind::cluster && !survey_.has_map())) {
      out_.headline = "Looking for the servers.";
      return;
    }
    std::set<std::string> critical;
    for (const auto& [address, each] : survey_.nodes())
      if (each.is_up() && !would_serve_without(machine_of(address)))
        critical.insert(machine_of(address));
    for (const std::string& machine : critical)
      if (survey_.kind() == Kind::cluster && !can_replace_without(machine))
        add(Level::warn,
            fmt::format("Without {}, the cluster has no majority of its primaries: let "
                        "replicas elsewhere take over.",
                        machine));
    if (critical.empty()) {
      out_.headline = "Serving; any one machine may fail.";
      return;
    }
    out_.level = Level::warn;
    out_.headline =
        critical.size() > 2
            ? fmt::format("Serving, but {} machines must not fail.", critical.size())
            : fmt::format("Serving, but {} must not fail.", fmt::join(critical, " and "));
  }

  const Survey& survey_;
  Verdict out_;
  std::vector<std::string> outages_;
  std::string hidden_;  // what may be an outage, or only seen from here
};

}  // namespace

Verdict judge(const Survey& survey) { return Judge(survey).run(); }

}  // namespace banyan::dashboard
