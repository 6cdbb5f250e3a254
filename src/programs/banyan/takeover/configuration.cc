#include "programs/banyan/takeover/configuration.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/config.h"
#include "config/rewrite.h"
#include "config/words.h"

namespace banyan::takeover {

namespace {

// These settings concern the old server's own files, addresses or supervisor, and are not copied.
constexpr Bytes kOwn[] = {"dir",       "port",       "tls-port",  "logfile",   "pidfile",
                          "replicaof", "unixsocket", "daemonize", "supervised"};

// The setting of this name if it can pass from one running server to the other, or null.
const config::Setting* movable(const std::string& name) {
  const config::Setting* setting = config::find_setting(name);
  const bool stays = setting == nullptr || setting->name != name ||
                     std::ranges::count(kOwn, Bytes(name)) > 0 ||
                     setting->has(config::Flag::immutable);
  return stays ? nullptr : setting;
}

// Redis has defragmentation off by default, and Banyan has it on. Unless the file mentions it, the
// running value is not the operator's choice.
bool is_default_of_redis(const config::Places& places, const std::string& name, Bytes value) {
  return name == "activedefrag" && value == "no" && !places.contains(name);
}

// Applies the settings that were changed while Redis ran. Immutable settings keep the values from
// the file. `places` has the settings that the file mentions.
void add_running(config::Config& config, const config::Places& places,
                 const doctor::Fields& running, Configuration& to) {
  for (const auto& [name, value] : running) {
    const config::Setting* setting = movable(name);
    if (setting == nullptr || config::to_text(*setting, config.settings()) == value ||
        is_default_of_redis(places, name, value))
      continue;
    const config::NameAndValue change{name, value};
    const bool is_set = config.set({&change, 1}).has_value();
    to.notes.push_back(fmt::format(
        "{} differs from {}; {}", name,
        places.contains(setting->name) ? "the value in the file" : "Banyan's default",
        is_set ? "the running value is taken over" : "its running value cannot be taken over"));
  }
}

// Returns the log file of the Debian package for the default directory, or else one next to the
// data.
std::string log_of(const Options& options) {
  return options.directory == Options{}.directory ? "/var/log/banyan/banyan.log"
                                                  : options.directory + "/banyan.log";
}

// Returns the login that the servers use for each other. The password may have been changed since
// the file was read.
doctor::Access login_of(doctor::Access access, const config::Security& running,
                        std::span<const std::string> users) {
  const bool is_open = std::ranges::any_of(users, [](const std::string& line) {
    return line.starts_with("user default ") && line.contains(" nopass");
  });
  if (access.user.empty() && (is_open || !running.password.empty()))
    access.password = running.password;
  return access;
}

void adapt_to_new_server(config::Settings& settings, const doctor::Access& login,
                         const Options& options, Configuration& to) {
  to.socket = options.directory + "/banyan.sock";
  if (!settings.network.unix_socket.empty())
    to.notes.push_back(fmt::format(
        "the socket {} stays with Redis, which refuses writes as a replica. Its clients must "
        "connect to port {} instead, or to {}, which is open to Banyan's user and group",
        settings.network.unix_socket, settings.network.port, to.socket));
  settings.replication.primary_port = settings.network.port;
  settings.replication.primary_user = login.user;
  settings.replication.primary_password = to.password = login.password;
  settings.network.port = 0;
  settings.network.unix_socket = to.socket;
  settings.network.unix_socket_permissions = 0770;
  settings.process.daemonize = false;
  settings.process.supervised = config::Supervised::automatic;
  settings.process.pid_file.clear();
  settings.logging.file = log_of(options);
  settings.persistence.directory = options.directory;
  if (settings.security.acl_file.empty()) return;
  to.users_to = directory_of(options.file) + "/users.acl";
  settings.security.acl_file = to.users_to;
}

// Returns true if the default user has only the rules that requirepass alone would give it.
bool is_plain_default(std::vector<std::string> words, bool has_password) {
  std::erase_if(words, [](const std::string& word) {
    return word == "sanitize-payload" || word == "alldbs";
  });
  if (words.size() == 6 && has_password && words[2].starts_with('#')) words[2] = "nopass";
  return words == std::vector<std::string>{"default", "on", "nopass", "~*", "&*", "+@all"};
}

void add_users(std::span<const std::string> lines, config::Security& security, Configuration& to) {
  security.users.clear();
  security.roles.clear();
  for (const std::string& line : lines) {
    if (!to.users_to.empty()) {
      to.users += line + '\n';
      continue;
    }
    config::RawLine user;
    user.words = words_of_user(line);
    if (line.starts_with("role "))
      security.roles.push_back(std::move(user));
    else if (!is_plain_default(user.words, !security.password.empty()))
      security.users.push_back(std::move(user));
  }
}

}  // namespace

std::vector<std::string> words_of_user(const std::string& line) {
  std::vector<std::string> words;
  for (std::size_t at = line.find(' ') + 1; at <= line.size(); at += words.back().size() + 1)
    words.push_back(line.substr(at, line.find(' ', at) - at));
  return words;
}

Result<Configuration> make_configuration(Files& files, const doctor::Target& redis,
                                         const doctor::Fields& running,
                                         std::span<const std::string> users,
                                         const Options& options) {
  Configuration made;
  config::Loaded loaded = redis.loaded;
  TRY_DO(config::check_effects(loaded));
  config::Config config(std::move(loaded));
  add_running(config, redis.loaded.places, running, made);
  for (std::string& warning : config.take_warnings()) made.notes.push_back(std::move(warning));
  config.edit().replication.primary_host = redis.access.address.host;
  adapt_to_new_server(config.edit(), login_of(redis.access, config.settings().security, users),
                      options, made);
  add_users(users, config.edit().security, made);
  TRY(const std::string text, config::rewrite_text(files, options.file, "", config.settings()));
  made.text = fmt::format("# Taken over from {}; `man banyan.conf` describes the settings.\n{}",
                          redis.loaded.config_file, text);
  for (const config::RenamedCommand& renamed : config.settings().security.renamed_commands)
    made.text += fmt::format("rename-command {} {}\n", config::quote_if_needed(renamed.from),
                             config::quote_if_needed(renamed.to));
  return made;
}

doctor::Fields changed_settings(const doctor::Target& redis, const doctor::Fields& running,
                                const doctor::Fields& ours) {
  constexpr Bytes kOfTheLink[] = {"masterauth", "masteruser", "primaryauth", "primaryuser",
                                  "replica-read-only"};
  config::Config config(config::Loaded(redis.loaded));
  Configuration unused;
  // Afterwards, both values are formatted as Banyan does.
  add_running(config, redis.loaded.places, running, unused);
  doctor::Fields changed;
  for (const auto& [name, value] : ours) {
    const config::Setting* setting = movable(name);
    if (setting != nullptr && running.contains(name) &&
        std::ranges::count(kOfTheLink, Bytes(name)) == 0 &&
        config::to_text(*setting, config.settings()) != value)
      changed[name] = value;
  }
  return changed;
}

std::string without_secrets(const std::string& text) {
  std::string shown;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    const std::string line = text.substr(begin, end - begin);
    begin = end + 1;
    const std::string name = line.substr(0, line.find(' '));
    const config::Setting* setting = config::find_setting(name);
    const bool is_secret = name == "user" || name == "rename-command" ||
                           (setting != nullptr && setting->has(config::Flag::sensitive));
    if (!line.empty()) shown += "  " + (is_secret ? name + " ..." : line) + '\n';
  }
  return shown;
}

}  // namespace banyan::takeover
