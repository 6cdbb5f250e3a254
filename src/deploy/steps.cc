#include "deploy/steps.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/too_old.h"
#include "deploy/cluster_view.h"
#include "deploy/differences.h"
#include "deploy/losses.h"
#include "deploy/memory_limit.h"
#include "deploy/settings.h"
#include "deploy/slot_moves.h"
#include "resp/info_text.h"

namespace banyan::deploy {
namespace {

Mode mode_of(const View& view) {
  if (view.description.is_cluster) return cluster_mode();
  return view.description.has_sentinels ? group_mode() : single_mode();
}

// On plain machines, a member keeps a change only if it writes it to its files. The files of a pod
// are made anew from the description.
bool keeps_files(const View& view) { return !view.description.machines.empty(); }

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
  const Bytes present = value_in(member.settings, "described-settings");
  std::vector<Setting> listed = view.description.settings;
  for (const Setting& change : setting_changes(view, member)) {
    if (!change.is_start_only) {
      words.insert(words.end(), {change.name, change.value});
      names.push_back(change.name);
    } else if (std::ranges::count(listed, change.name, &Setting::name) == 0 &&
               std::ranges::count(words_in(present), change.name) > 0) {
      listed.push_back(change);  // it stays in the list until a restart has reset it
    }
  }
  const std::string list = names_of(listed);
  if (names.empty() && (!member.settings.contains("described-settings") || present == list))
    return std::nullopt;
  if (member.is_sentinel)
    words.insert(words.begin(), "SENTINEL");
  else
    words.insert(words.end(), {"described-settings", list});
  Wire::Call call{member.reach, {std::move(words)}};
  // A pod, too, starts with the memory limit that it has saved, if that is not the tighter one.
  if (!member.is_sentinel && (keeps_files(view) || std::ranges::any_of(names, is_limit_setting)))
    call.commands.push_back({"CONFIG", "REWRITE"});
  if (names.empty()) names.emplace_back("described-settings");
  Step step =
      sending(fmt::format("Setting {} on {}.", fmt::join(names, ", "), member.name), {call});
  if (gets_tighter_limit(view, member)) step.squeezed = &member;
  return step;
}

// Replicas come first, so that a value that a server refuses never reaches a primary. An outdated
// member gets its settings when it restarts, and may not know all of them before.
NextStep change_settings(const View& view) {
  if (NextStep step = refuse_losses(view, losses_of_settings(view))) return step;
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

// A Sentinel that has just started gives no lease for the length of one, because it may have
// promised that time to another server. Without the next Sentinel, the primary would lose its
// lease.
NextStep wait_for_leases(const View& view, const Seen& next) {
  const Seen* const primary = first_where(
      view, [](const Seen& member) { return member.leads() && member.facts.needs_lease; });
  if (primary == nullptr) return std::nullopt;
  const auto lease = primary->settings.find("primary-lease");
  const std::int64_t lease_ms =
      parse_int(lease == primary->settings.end() ? default_lease().value : lease->second)
          .value_or(0);
  const Seen* const young = first_where(view, [&](const Seen& member) {
    return member.is_sentinel && &member != &next && member.is_up() &&
           member.facts.uptime_s * 1000 <= lease_ms;
  });
  if (young == nullptr) return std::nullopt;
  return make_step(Step::Kind::wait, "Waiting until {} gives leases again.", young->name);
}

NextStep wait_for_indexes(const View& view) {
  const Seen* const busy = first_where(
      view, [](const Seen& member) { return member.is_up() && member.facts.is_indexing; });
  if (busy == nullptr) return std::nullopt;
  return make_step(
      Step::Kind::wait, "Waiting for {} to build its indexes{}.", busy->name,
      busy->facts.indexes.empty() ? "" : fmt::format(" ({} %)", busy->facts.indexes[0].percent));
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
  if (NextStep step = next.is_sentinel ? wait_for_leases(view, next) : std::nullopt) return step;
  return restart_of(next);
}

// A replica that cannot connect to its running primary serves nobody, and a restart may be what it
// needs, as when it logs in with a wrong password.
NextStep restart_stranded(const View& view) {
  constexpr std::int64_t kStrandedS = 10;
  if (wait_for_absent(view)) return std::nullopt;
  for (const Seen* replica : members_where(view, &Seen::is_outdated)) {
    const operations::Facts& facts = replica->facts;
    const std::int64_t down_s = replica->figure("master_link_down_since_seconds");
    if (facts.is_replica && !facts.is_linked && !facts.is_loading && facts.copy_error.empty() &&
        replica->figure("master_sync_in_progress") == 0 &&
        (down_s < 0 ? facts.uptime_s : down_s) >= kStrandedS &&
        first_where(view, [&](const Seen& its) {
          return its.shard == replica->shard && its.leads() && its.facts.reads_refusal.empty();
        }))
      return restart_of(*replica);
  }
  return std::nullopt;
}

NextStep wait_for_disks(const View& view) {
  const Seen* const failed = first_where(view, has_failed_disk);
  if (failed == nullptr) return std::nullopt;
  return make_step(Step::Kind::wait, "Waiting for {} to take writes: {}", failed->name,
                   failed->facts.writes_refusal);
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

// Voters and Sentinels know a server by its address, so under another one it is a stranger.
NextStep check_names(const View& view) {
  for (const Seen& member : view.members)
    if (const Bytes name = value_in(member.settings, "replica-announce-ip");
        keeps_files(view) && member.is_wanted && !name.empty() && name != member.host &&
        (member.facts.is_replica || !member.facts.replicas.empty() || !member.facts.voters.empty()))
      return make_step(Step::Kind::blocked, "{}", renaming_refusal(name, member.host));
  return std::nullopt;
}

void add_once(std::vector<std::string>& sentences, std::string sentence) {
  if (std::ranges::count(sentences, sentence) == 0) sentences.push_back(std::move(sentence));
}

}  // namespace

Step next_step(const View& view) {
  for (const auto check : {check_durability, check_names})
    if (NextStep step = check(view)) return *step;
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
  if (joining) return restart_stranded(view).value_or(*joining);
  // The restarts may bring the memory that a move of slots lacks.
  if (NextStep step = mode.reshape(view))
    return step->kind == Step::Kind::blocked ? restart_next(view).value_or(*step) : *step;
  for (const auto change : {wait_for_indexes, restart_next, mode.finish, wait_for_disks})
    if (NextStep step = change(view)) return *step;
  return {.text = "The servers are as described."};
}

NextStep change_without_losses(const View& view) {
  if (NextStep step = change_users(view)) return step;
  for (const Seen* member : members_where(view, &Seen::is_up)) {
    client::Words words = {"CONFIG", "SET"};
    for (const Setting& change : setting_changes(view, *member))
      if (!member->is_sentinel && !change.is_start_only && !is_limit_setting(change.name) &&
          change.name != "appendonly" && change.name != "save" &&
          member->settings.contains(change.name))
        words.insert(words.end(), {change.name, change.value});
    if (words.size() > 2)
      return sending(fmt::format("Changing the settings of {}.", member->name),
                     {{member->reach, {std::move(words)}}});
  }
  return std::nullopt;
}

Step decide(Wire& wire, View& view) {
  const Step step = next_step(view);
  return step.kind == Step::Kind::blocked && measure_moves(wire, view) ? next_step(view) : step;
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
  if (is_cluster && (!has_wanted_owners(view) || !moves_of(view).empty()))
    outlook.changes.push_back(
        fmt::format("Divide the slots evenly among {} shards.", view.description.shards));
  for (const Seen* member : members_where(view, &Seen::is_up)) {
    for (const client::Words& words : user_changes(view, *member))
      add_once(outlook.changes,
               fmt::format("{} the user {}.",
                           words[1] == "DELUSER" ? "Delete" : "Set the passwords and rules of",
                           words[2]));
    for (const Setting& change : setting_changes(view, *member))
      add_once(change.is_start_only ? outlook.at_restart : outlook.changes,
               fmt::format("Set {} to \"{}\"{}.", change.name, change.value,
                           member->is_sentinel ? " on the Sentinels" : ""));
    if (const Bytes version = resp::info_field(member->info, "banyan_version"); is_too_old(version))
      outlook.warnings.push_back(too_old(member->name, version) + ".");
  }
  outlook.losses = losses_of_settings(view);
  std::ranges::move(losses_of_moves(view, true), std::back_inserter(outlook.losses));
  if (const int lost = operations::count_slots(lost_slots(view)); lost > 0)
    outlook.losses.push_back(fmt::format(
        "No copy is left of {} slots. They will be served again without their keys.", lost));
  return outlook;
}

}  // namespace banyan::deploy
