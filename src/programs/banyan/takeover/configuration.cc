#include "programs/banyan/takeover/configuration.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/config.h"
#include "config/rewrite.h"
#include "config/words.h"

namespace banyan::takeover {

namespace {

// They belong to the old server's places, or to its supervisor.
constexpr Bytes kOwn[] = {"dir",       "port",       "tls-port",  "logfile",   "pidfile",
                          "replicaof", "unixsocket", "daemonize", "supervised"};

// What was changed while it ran. Settings that only a start can change are as the file has them.
void add_running(config::Config& config, const doctor::Fields& running, Configuration& to) {
  for (const auto& [name, value] : running) {
    const config::Setting* setting = config::find_setting(name);
    if (setting == nullptr || setting->name != name || std::ranges::count(kOwn, Bytes(name)) > 0 ||
        setting->has(config::Flag::immutable) ||
        config::to_text(*setting, config.settings()) == value)
      continue;
    const config::NameAndValue change{name, value};
    const bool is_set = config.set({&change, 1}).has_value();
    to.notes.push_back(fmt::format(
        "{} is not what the file says: {}", name,
        is_set ? "the running value is taken over" : "its running value cannot be taken over"));
  }
}

// The defaults of Debian's package, or a place beside the data.
std::string log_of(const Options& options) {
  return options.directory == Options{}.directory ? "/var/log/banyan/banyan.log"
                                                  : options.directory + "/banyan.log";
}

void settle_in(config::Settings& settings, const Options& options, Configuration& to) {
  to.socket = options.directory + "/banyan.sock";
  if (!settings.network.unix_socket.empty())
    to.notes.push_back(
        fmt::format("the socket {} becomes {}", settings.network.unix_socket, to.socket));
  settings.replication.primary_port = settings.network.port;
  settings.replication.primary_password = to.password = settings.security.password;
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
  to.users_from = std::exchange(settings.security.acl_file, to.users_to);
}

}  // namespace

Result<Configuration> make_configuration(Files& files, const doctor::Target& redis,
                                         const doctor::Fields& running, const Options& options) {
  Configuration made;
  config::Loaded loaded = redis.loaded;
  TRY_DO(config::check_effects(loaded));
  config::Config config(std::move(loaded));
  add_running(config, running, made);
  for (std::string& warning : config.take_warnings()) made.notes.push_back(std::move(warning));
  config.edit().replication.primary_host = redis.access.address.host;
  settle_in(config.edit(), options, made);
  TRY(const std::string text, config::rewrite_text(files, options.file, "", config.settings()));
  made.text = fmt::format("# Taken over from {}; `man banyan.conf` describes the settings.\n{}",
                          redis.loaded.config_file, text);
  return made;
}

std::string without_secrets(const std::string& text) {
  std::string shown;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    const std::string line = text.substr(begin, end - begin);
    begin = end + 1;
    const std::string name = line.substr(0, line.find(' '));
    const config::Setting* setting = config::find_setting(name);
    const bool is_secret =
        name == "user" || (setting != nullptr && setting->has(config::Flag::sensitive));
    if (!line.empty()) shown += "  " + (is_secret ? name + " ..." : line) + '\n';
  }
  return shown;
}

}  // namespace banyan::takeover
