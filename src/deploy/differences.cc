#include "deploy/differences.h"

#include <algorithm>

#include "deploy/configuration.h"
#include "deploy/settings.h"
#include "users/secrets.h"

namespace banyan::deploy {
namespace {

// The internal user keeps a password for as long as a member logs in with it.
HashesByUser wanted_hashes(const View& view, const Seen& member) {
  HashesByUser hashes = view.hashes;
  const auto present = member.hashes.find(kInternalUser);
  if (present == member.hashes.end()) return hashes;
  std::set<Bytes> in_use;
  for (const Seen& other : view.members) in_use.insert(password_of(other));
  for (const Bytes password : in_use)
    if (const std::string hash = users::sha256_hex(password); present->second.contains(hash))
      hashes[present->first].insert(hash);
  return hashes;
}

// What the described file has beside the description's settings. A running Sentinel can change only
// its own settings, and not those that it shares with servers.
std::vector<Setting> placed_settings(const View& view, const Seen& member) {
  const std::string file = described_file(view.description, {}, member, member.paths);
  std::vector<Setting> settings = settings_in(file);
  for (const Bytes optional : {"availability-zone", "metrics-port"})
    if (!member.is_sentinel && std::ranges::count(settings, optional, &Setting::name) == 0)
      settings.push_back(*default_of(optional));
  // Servers would otherwise show new certificates before the Sentinels trust their authority.
  const bool has_new_authority = value_in(values_of(settings), "tls-ca-cert-file") !=
                                 value_in(member.settings, "tls-ca-cert-file");
  for (Setting& setting : settings)
    setting.is_start_only |=
        member.is_sentinel || (has_new_authority && setting.name.starts_with("tls-"));
  for (Bytes rest = file; !rest.empty();)
    if (Bytes line = take_until(rest, '\n'); take_until(line, ' ') == "sentinel") {
      const Bytes name = take_until(line, ' ');
      settings.push_back({std::string(name), std::string(line)});
    }
  std::erase_if(settings, [&](const Setting& setting) {
    return !member.settings.contains(setting.name) || setting.name == "described-settings" ||
           (!member.is_sentinel &&
            std::ranges::count(view.description.settings, setting.name, &Setting::name) > 0);
  });
  return settings;
}

}  // namespace

Bytes password_of(const Seen& member) {
  return value_in(member.settings, member.is_sentinel ? "sentinel-pass" : "masterauth");
}

// Users that a person has created stay, because they have no mark.
std::vector<client::Words> user_changes(const View& view, const Seen& member) {
  const bool has_all_channels = value_in(member.settings, "acl-pubsub-default") == "allchannels";
  std::vector<client::Words> commands;
  HashesByUser others = member.hashes;
  for (const Account& account :
       accounts_of(view.description, wanted_hashes(view, member), member.is_sentinel)) {
    const auto present = others.extract(account.user.name);
    if (!present.empty() && present.mapped() == account.with_mark() &&
        has_rights_of(account, member.users.at(account.user.name), has_all_channels))
      continue;
    client::Words words = account.rules();
    words.insert(words.begin(), {"ACL", "SETUSER", account.user.name, "reset"});
    commands.push_back(std::move(words));
  }
  for (const auto& [name, hashes] : others)
    if (std::ranges::any_of(hashes, is_mark)) commands.push_back({"ACL", "DELUSER", name});
  return commands;
}

std::vector<Setting> setting_changes(const View& view, const Seen& member) {
  if (!member.is_up() || !member.is_wanted) return {};
  std::vector<Setting> changes = placed_settings(view, member);
  const std::vector<Setting>& wanted = view.description.settings;
  if (!member.is_sentinel) changes.insert(changes.end(), wanted.begin(), wanted.end());
  std::erase_if(changes, [&](const Setting& setting) {
    return value_in(member.settings, setting.name) == setting.value;
  });
  for (const std::string& name : words_in(value_in(member.settings, "described-settings")))
    if (const auto reset = default_of(name);
        reset && std::ranges::count(wanted, name, &Setting::name) == 0)
      changes.push_back(*reset);
  return changes;
}

SettingValues settings_to_come(const View& view, const Seen& member) {
  SettingValues values = values_of(setting_changes(view, member));
  values.insert(member.settings.begin(), member.settings.end());
  return values;
}

}  // namespace banyan::deploy
