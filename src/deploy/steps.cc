#include "deploy/steps.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "deploy/cluster_view.h"
#include "deploy/settings.h"

namespace banyan::deploy {
namespace {

Mode mode_of(const View& view) {
  return view.description.is_cluster ? cluster_mode() : group_mode();
}

// On plain machines, a member keeps a change only if it writes it to its files. The files of a pod
// are made anew from the description.
bool keeps_files(const View& view) { return !view.description.machines.empty(); }

// Users that a person has created stay, because they have no mark.
std::vector<client::Words> user_changes(const View& view, const Seen& member) {
  std::vector<client::Words> commands;
  HashesByUser others = member.hashes;
  for (const Account& account : accounts_of(view.description, view.hashes, member.is_sentinel)) {
    const auto present = others.extract(account.user.name);
    if (!present.empty() && present.mapped() == account.with_mark()) continue;
    client::Words words = account.rules();
    words.insert(words.begin(), {"ACL", "SETUSER", account.user.name, "reset"});
    commands.push_back(std::move(words));
  }
  for (const auto& [name, hashes] : others)
    if (std::ranges::any_of(hashes, is_mark)) commands.push_back({"ACL", "DELUSER", name});
  return commands;
}

// The settings that differ, and the defaults of those that the description no longer has.
std::vector<Setting> setting_changes(const View& view, const Seen& member) {
  if (member.is_sentinel || !member.is_up()) return {};
  const std::vector<Setting>& wanted = view.description.settings;
  const auto value_of = [&](Bytes name) {
    const auto found = member.settings.find(name);
    return found == member.settings.end() ? Bytes() : Bytes(found->second);
  };
  std::vector<Setting> changes;
  for (const Setting& setting : wanted)
    if (value_of(setting.name) != setting.value) changes.push_back(setting);
  for (const std::string& name : words_in(value_of("described-settings")))
    if (const auto reset = default_of(name);
        reset && std::ranges::count(wanted, name, &Setting::name) == 0)
      changes.push_back(*reset);
  return changes;
}

NextStep change_users(const View& view) {
  std::vector<Wire::Call> calls;
  std::set<std::string> names;
  for (const Seen* member : members_where(view, &Seen::is_up)) {
    std::vector<client::Words> commands = user_changes(view, *member);
    if (commands.empty()) continue;
    for (const client::Words& words : commands) names.insert(words[2]);
    if (keeps_files(view)) commands.push_back({"ACL", "SAVE"});
    calls.push_back({member->reach, std::move(commands)});
  }
  if (calls.empty()) return std::nullopt;
  return sending(fmt::format("Updating the users: {}.", fmt::join(names, ", ")), std::move(calls));
}

NextStep change_settings_of(const View& view, const Seen& member) {
  client::Words words = {"CONFIG", "SET"};
  std::vector<std::string> names;
  std::vector<Setting> listed = view.description.settings;
  for (const Setting& change : setting_changes(view, member)) {
    if (change.is_start_only && std::ranges::count(listed, change.name, &Setting::name) == 0)
      listed.push_back(change);  // it stays in the list until a restart has reset it
    if (change.is_start_only) continue;
    words.insert(words.end(), {change.name, change.value});
    names.push_back(change.name);
  }
  const std::string list = names_of(listed);
  const auto present = member.settings.find("described-settings");
  if (names.empty() && (present == member.settings.end() || present->second == list))
    return std::nullopt;
  words.insert(words.end(), {"described-settings", list});
  Wire::Call call{member.reach, {std::move(words)}};
  if (keeps_files(view)) call.commands.push_back({"CONFIG", "REWRITE"});
  if (names.empty()) names.emplace_back("described-settings");
  return sending(fmt::format("Setting {} on {}.", fmt::join(names, ", "), member.name), {call});
}

// Replicas come first, so that a value that a server refuses never reaches a primary. An outdated
// member gets its settings when it restarts, and may not know all of them before.
NextStep change_settings(const View& view) {
  for (const bool are_replicas : {true, false})
    for (const Seen& member : view.members)
      if (member.is_up() && member.is_wanted && !member.is_outdated && !member.facts.is_loading &&
          member.facts.is_replica == are_replicas)
        if (NextStep step = change_settings_of(view, member)) return step;
  return std::nullopt;
}

Step restart_of(const Seen& member) {
  return {
      .kind = Step::Kind::restart, .text = "Restarting " + member.name + ".", .member = &member};
}

// Replicas come first, then primaries, which hand their role over, and then Sentinels.
NextStep restart_next(const View& view) {
  const std::vector<const Seen*> outdated = members_where(view, &Seen::is_outdated);
  if (outdated.empty()) return std::nullopt;
  const Seen& next = *std::ranges::min(outdated, {}, [](const Seen* member) {
    return std::pair(member->is_sentinel, member->leads());
  });
  if (NextStep step = next.leads() ? mode_of(view).hand_over(view, next) : std::nullopt)
    return step;
  return restart_of(next);
}

NextStep check_durability(const View& view) {
  const Bytes wanted = view.description.has_quorum ? "quorum" : "async";
  for (const Seen& member : view.members)
    if (const auto mode = member.settings.find("repl-ack-mode");
        mode != member.settings.end() && mode->second != wanted)
      return make_step(Step::Kind::blocked, "{} has the durability {}, which cannot be changed.",
                       member.name, mode->second);
  return std::nullopt;
}

void add_once(std::vector<std::string>& sentences, std::string sentence) {
  if (std::ranges::count(sentences, sentence) == 0) sentences.push_back(std::move(sentence));
}

}  // namespace

Step next_step(const View& view) {
  if (NextStep step = check_durability(view)) return *step;
  // If an update has broken a member, the next update repairs it, and so must not wait for that
  // member to come up.
  if (const Seen* broken = first_where(view, [](const Seen& member) {
        return member.is_outdated && !member.is_up() && !member.trouble.empty();
      }))
    return restart_of(*broken);
  const Mode mode = mode_of(view);
  const NextStep joining = mode.join(view);
  if (joining && joining->kind == Step::Kind::send) return *joining;
  // Users and settings do not wait for a member that is down.
  for (const auto change : {change_users, change_settings})
    if (NextStep step = change(view)) return *step;
  if (joining) return *joining;
  for (const auto change : {mode.reshape, restart_next, mode.finish})
    if (NextStep step = change(view)) return *step;
  return {.text = "The servers are as described."};
}

Outlook outlook_of(const View& view) {
  Outlook outlook;
  const bool is_cluster = view.description.is_cluster;
  for (const Seen& member : view.members) {
    const std::string what = member.is_sentinel ? "the Sentinel " + member.name
                             : is_cluster ? fmt::format("{} (shard {})", member.name, member.shard)
                                          : member.name;
    if (!member.is_wanted) {
      outlook.changes.push_back(fmt::format("Remove {}, and shut it down.", what));
      outlook.removes = true;
    } else if (!mode_of(view).has_joined(view, member)) {
      outlook.changes.push_back(fmt::format("Join {}.", what));
    }
  }
  outlook.creates = first_where(view, [&](const Seen& member) {
                      return member.facts.keys > 0 || mode_of(view).has_joined(view, member) ||
                             !member.is_wanted || !member.facts.watched.empty();
                    }) == nullptr;
  if (is_cluster && !has_even_slots(view))
    outlook.changes.push_back(
        fmt::format("Divide the slots evenly among {} shards.", view.description.shards));
  for (const Seen* member : members_where(view, &Seen::is_up)) {
    for (const client::Words& words : user_changes(view, *member))
      add_once(outlook.changes,
               fmt::format("{} the user {}.",
                           words[1] == "DELUSER" ? "Delete" : "Set the passwords and rules of",
                           words[2]));
    for (const Setting& change :
         member->is_wanted ? setting_changes(view, *member) : std::vector<Setting>())
      add_once(change.is_start_only ? outlook.at_restart : outlook.changes,
               fmt::format("Set {} to \"{}\".", change.name, change.value));
  }
  return outlook;
}

}  // namespace banyan::deploy
