#include "deploy/settings.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/glob.h"
#include "base/number.h"
#include "base/take_until.h"
#include "config/setting.h"
#include "config/words.h"

namespace banyan::deploy {
namespace {

// Returns why a description may not have this setting, or an empty text.
Bytes objection_to(const config::Setting& setting, const Description& description) {
  constexpr Bytes kOwned = "the deployment determines this setting.";
  constexpr std::pair<Bytes, Bytes> kPatterns[] = {
      {"maxmemory", "use the key 'memory'."},
      {"data-disk-size", "use the key 'disk'."},
      {"repl-ack-mode", "use the key 'durability'."},
      {"requirepass*", "passwords are not part of a description."},
      {"availability-zone", "use the key 'zone' of a machine."},
      {"tls-*-file", "use the key 'tls'."},
      {"tls-port", "use the key 'tls'."},
      {"tls-replication", "use the key 'tls'."},
      {"tls-cluster", "use the key 'tls'."},
      {"tls-auth-clients", kOwned},
      {"port", kOwned},
      {"metrics-port", kOwned},
      {"bind*", kOwned},
      {"dir", kOwned},
      {"logfile", kOwned},
      {"pidfile", kOwned},
      {"unixsocket", kOwned},
      {"daemonize", kOwned},
      {"supervised", kOwned},
      {"aclfile", kOwned},
      {"master[au]*", kOwned},
      {"replicaof", kOwned},
      {"repl-voters", kOwned},
      {"replica-announce*", kOwned},
      {"replica-priority", "it would be the same on all servers, and 0 would prevent failovers."},
      {"cluster-enabled", kOwned},
      {"cluster-port", kOwned},
      {"cluster-announce-*", kOwned},
      {"cluster-allow-replica-migration", kOwned},
      {"described-settings", kOwned},
      {"active-[^e]*", "a description cannot have active sites."}};
  for (const auto& [pattern, why] : kPatterns)
    if (glob_match(pattern, setting.name) && !setting.name.starts_with("active-defrag")) return why;
  if (description.has_quorum && (setting.name == "appendonly" || setting.name == "appendfsync"))
    return "'durability: quorum' determines this setting.";
  if (setting.name == "primary-lease" && !description.has_sentinels)
    return description.is_cluster ? "a cluster has no leases." : "a single server has no lease.";
  if (setting.name == "databases" && description.is_cluster) return "use cluster-databases.";
  if (setting.has(config::Flag::sensitive)) return "passwords are not part of a description.";
  return setting.effect == config::Effect::refused ? "Banyan does not support this setting." : "";
}

Setting setting_in(const config::Setting& setting, const config::Settings& values) {
  return {std::string(setting.name), config::to_text(setting, values),
          setting.has(config::Flag::immutable) || setting.has(config::Flag::guarded)};
}

Result<Setting> parse_setting(const config::Setting& setting, const std::string& value) {
  std::vector<std::string> words = {value};
  if (setting.has(config::Flag::several_words) && !value.empty())
    words = config::split_words(value).value_or(words);
  config::Settings values;
  TRY_DO(config::assign(setting, values, words, nullptr));
  values.process.hz = std::clamp(values.process.hz, config::kHzMin, config::kHzMax);
  return setting_in(setting, values);
}

// Kubernetes reads an unquoted yes or no as a truth value.
Result<Setting> make_setting(const config::Setting& setting, const std::string& value) {
  Result<Setting> made = parse_setting(setting, value);
  if (made || (value != "true" && value != "false")) return made;
  return parse_setting(setting, value == "true" ? "yes" : "no");
}

std::map<Bytes, std::string> defaults_for(const Description& description, Platform platform) {
  constexpr std::int64_t kBacklogMin = 1 << 20, kBacklogMax = 64 << 20;
  // The backlog lets a restarted replica continue without a full synchronisation.
  const std::int64_t backlog = description.memory == 0
                                   ? kBacklogMax
                                   : std::clamp(description.memory / 16, kBacklogMin, kBacklogMax);
  std::map<Bytes, std::string> defaults = {{"appendonly", "yes"},
                                           {"repl-backlog-size", std::to_string(backlog)}};
  if (description.memory != 0) defaults["maxmemory"] = std::to_string(description.memory);
  if (description.disk != 0) defaults["data-disk-size"] = std::to_string(description.disk);
  if (description.memory == 0 || platform == Platform::kubernetes)
    defaults["maxmemory-auto"] = "yes";
  if (description.has_quorum) defaults["appendfsync"] = "always";
  if (!description.has_quorum && description.has_sentinels)
    defaults["primary-lease"] = default_lease().value;
  if (description.is_ephemeral) {
    defaults["appendonly"] = "no";
    defaults["save"] = "";
  }
  if (description.balance.mode != balancer::Mode::off)
    defaults["cluster-slot-stats-enabled"] = "yes";
  if (description.tls) defaults["tls-auto-reload-interval"] = "60";
  // The servers of several shards share each machine.
  if (description.is_cluster && platform == Platform::machines) defaults["threads"] = "1";
  return defaults;
}

// The number of replicas without which a primary with this setting refuses writes.
std::optional<std::int64_t> replicas_demanded_by(const Setting& setting) {
  if (setting.name == "min-replicas-to-write") return parse_int(setting.value);
  if (setting.name == "primary-max-lag" && setting.value != "0") return 1;
  return std::nullopt;
}

Keys::Names all_setting_names() {
  Keys::Names names;
  for (const auto& group : config::all_settings())
    for (const config::Setting& setting : group) names.push_back(setting.name);
  return names;
}

}  // namespace

std::vector<Setting> read_settings(const Keys& keys, const Description& description,
                                   Platform platform) {
  std::map<std::string, Setting> chosen;
  for (const Tree* entry : keys.entries("settings")) {
    const std::string path = "settings." + entry->key;
    const config::Setting* const setting = config::find_setting(entry->key);
    if (setting == nullptr) {
      keys.refuse(*entry, path,
                  "there is no such setting." + suggestion(entry->key, all_setting_names()));
    } else if (const Bytes why = objection_to(*setting, description); !why.empty()) {
      keys.refuse(*entry, path, why);
    } else if (const Result<Setting> made = make_setting(*setting, entry->text); !made) {
      keys.refuse(*entry, path, made.error().text());
    } else if (replicas_demanded_by(*made) >= description.copies) {
      keys.refuse(*entry, path,
                  "a primary would never take writes, because 'copies' includes the primary.");
    } else if (made->name == "cluster-slot-stats-enabled" && made->value == "no" &&
               description.balance.mode != balancer::Mode::off) {
      keys.refuse(*entry, path, "'balance' needs the statistics of the slots.");
    } else if (!chosen.emplace(made->name, *made).second) {
      keys.refuse(*entry, path, "this setting is given twice, under two of its names.");
    }
  }
  for (const auto& [name, value] : defaults_for(description, platform))
    if (const Result<Setting> made = make_setting(*config::find_setting(name), value))
      chosen.emplace(made->name, *made);
  std::vector<Setting> settings;
  for (auto& [name, setting] : chosen) settings.push_back(std::move(setting));
  return settings;
}

std::optional<Setting> default_of(Bytes name) {
  const config::Setting* const setting = config::find_setting(name);
  if (setting == nullptr) return std::nullopt;
  return setting_in(*setting, config::Settings());
}

std::vector<Setting> settings_in(Bytes file) {
  config::Settings values;
  std::vector<Setting> settings;
  while (!file.empty()) {
    const auto words = config::split_words(take_until(file, '\n'));
    if (!words || words->size() < 2) continue;
    const config::Setting* const setting = config::find_setting(words->front());
    if (setting != nullptr &&
        config::assign(*setting, values, config::Words(*words).subspan(1), nullptr))
      settings.push_back(setting_in(*setting, values));
  }
  return settings;
}

SettingValues values_of(const std::vector<Setting>& settings) {
  SettingValues values;
  for (const Setting& setting : settings) values[setting.name] = setting.value;
  return values;
}

Bytes value_in(const SettingValues& values, Bytes name) {
  const auto found = values.find(name);
  return found == values.end() ? Bytes() : Bytes(found->second);
}

std::vector<std::string> settings_question(const Description& description, bool is_sentinel) {
  // What the described files have beside the description's settings, and what decides on losses.
  constexpr Bytes kOfAll =
      "bind bind-source-addr port metrics-port logfile aclfile masterauth-file tls-port "
      "tls-cert-file tls-key-file tls-ca-cert-file tls-auth-clients tls-replication ";
  constexpr Bytes kOfSentinels =
      "tls-auto-reload-interval resolve-hostnames announce-hostnames announce-ip sentinel-user "
      "sentinel-pass";
  constexpr Bytes kOfServers =
      "masteruser masterauth tls-cluster availability-zone repl-ack-mode replica-announce-ip "
      "cluster-enabled cluster-allow-replica-migration cluster-announce-ip "
      "cluster-announce-hostname described-settings acl-pubsub-default appendonly save maxmemory "
      "maxmemory-auto maxmemory-policy memory-budget repl-backlog-size replica-priority "
      "data-disk-size";
  std::vector<std::string> words = {"CONFIG", "GET"};
  for (Bytes names : {kOfAll, is_sentinel ? kOfSentinels : kOfServers})
    while (!names.empty()) words.emplace_back(take_until(names, ' '));
  if (is_sentinel)
    words.insert(words.begin(), "SENTINEL");
  else
    for (const Setting& setting : description.settings) words.push_back(setting.name);
  return words;
}

std::string line_of(const Setting& setting) {
  return fmt::format("{} {}\n", setting.name, config::quote_if_needed(setting.value));
}

std::string names_of(const std::vector<Setting>& settings) {
  std::string names;
  for (const Setting& setting : settings) names += (names.empty() ? "" : ",") + setting.name;
  return names;
}

}  // namespace banyan::deploy
