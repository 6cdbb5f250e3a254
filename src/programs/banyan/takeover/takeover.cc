#include "programs/banyan/takeover/takeover.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <thread>

#include "base/text_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "programs/banyan/doctor/target.h"
#include "programs/banyan/takeover/configuration.h"
#include "programs/banyan/takeover/durability.h"
#include "programs/banyan/takeover/exchange.h"
#include "programs/banyan/takeover/included_files.h"
#include "programs/banyan/takeover/obstacles.h"
#include "programs/banyan/takeover/service.h"
#include "programs/banyan/takeover/way_back.h"

namespace banyan::takeover {

using doctor::field;
using doctor::Fields;
using doctor::number;
using doctor::RemoteServer;
using doctor::Target;

namespace {

constexpr const char* kKept = ".before-takeover";
constexpr int kOtherPorts = 20;

class Takeover {
 public:
  Takeover(Env& env, Loop& loop, Options options)
      : env_(env), files_(env.files()), loop_(loop), options_(std::move(options)) {}

  Result<> go();
  Result<> go_back();

 private:
  void print_plan(const Fields& redis, const Configuration& configuration) const;
  Result<> carry_out(const Target& redis, RemoteServer& old, const Configuration& configuration);
  Result<> write_files(const Configuration& configuration);
  Result<> move_data_aside(const config::Persistence& names);
  Result<std::uint16_t> follow_and_exchange(RemoteServer& old, RemoteServer& ours,
                                            std::uint16_t port);
  void restore(RemoteServer& ours);
  // Writes the current roles and ports to the configuration file, so that they survive a restart.
  bool persist_roles(RemoteServer& server, const std::string& file);
  void persist_roles_of_redis(RemoteServer& redis, const std::string& file);
  Result<> keep(const std::string& path);
  Result<Target> target_of(const std::string& file);

  Env& env_;
  Files& files_;
  Loop& loop_;
  const Options options_;
  bool was_running_ = false;  // Banyan was running before the takeover
  bool has_written_ = false;
  std::optional<std::string> before_{};  // Banyan's previous configuration, if any
};

// Switching back is possible only if the old primary follows the new one.
void report_replication(RemoteServer& old, Bytes name, std::uint16_t port) {
  const std::string where = port == 0 ? "" : fmt::format(" on port {}", port);
  if (const Result<> follows = wait_until_it_follows(old); follows) {
    fmt::print("{} is now its replica{}.\n", name, where);
  } else {
    fmt::print("{}{} is not replicating from it: {}\n", name, where, follows.error().text());
  }
}

// `before` is the server's INFO from before it copied the data.
Bytes with_which_data(RemoteServer& server, const Fields& before) {
  return loses_keys(server.info("default").value_or(Fields{}), before)
             ? "and evicts keys to stay within maxmemory"
             : "with all data";
}

// Without these settings, Banyan would refuse the old server as a replica once it has a key of one
// of these modules.
void admit_replicas_with(Configuration& configuration, const std::vector<std::string>& modules,
                         bool is_valkey) {
  if (modules.empty()) return;
  configuration.text += fmt::format("replicas-have-modules {}\n", fmt::join(modules, " "));
  if (is_valkey && std::ranges::contains(modules, Bytes("json")))
    configuration.text += "rdb-format valkey\n";
  configuration.notes.push_back(
      fmt::format("replicas-have-modules lets the old server follow with its modules. Any other "
                  "replica that runs Redis or Valkey needs them too: {}",
                  fmt::join(modules, ", ")));
}

// Checks for resources that the two servers cannot use at the same time.
Result<> check_conflicts(const Fields& running, const Options& options) {
  if (number(running, "tls-port") != 0)
    return fail(
        "This Redis has a TLS port, which cannot be handed over. docs/migration.md shows the "
        "manual steps.");
  std::error_code is_missing;
  if (std::filesystem::equivalent(field(running, "dir"), options.directory, is_missing))
    return fail(fmt::format("Redis keeps its data in {}. Name another folder with --data.",
                            options.directory));
  return {};
}

std::string shell_word(const std::string& word) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || Bytes("/._-+:@").contains(c);
  };
  if (std::ranges::all_of(word, is_plain)) return word;
  std::string quoted = "'";
  for (const char c : word) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

// The options that differ from their defaults.
std::string places_of(const Options& options) {
  return (options.file == Options{}.file ? "" : " --to " + shell_word(options.file)) +
         (options.directory == Options{}.directory ? ""
                                                   : " --data " + shell_word(options.directory)) +
         (options.user.empty() ? "" : " --user " + shell_word(options.user));
}

std::vector<std::uint16_t> ports_after(std::uint16_t port) {
  std::vector<std::uint16_t> ports;
  for (int i = 1; i <= kOtherPorts && port + i <= 65535; ++i)
    ports.push_back(static_cast<std::uint16_t>(port + i));
  return ports;
}

Result<Target> Takeover::target_of(const std::string& file) {
  TRY(Target target, doctor::target_of_file(files_, file, doctor::Modules::skipped));
  if (options_.user.empty()) return target;
  const char* const password = std::getenv("REDISCLI_AUTH");
  if (password == nullptr) return fail("--user needs the password of that user in REDISCLI_AUTH.");
  target.access.user = options_.user;
  target.access.password = password;
  return target;
}

// Saves a copy next to the file. An existing copy is not replaced, because it is the original.
Result<> Takeover::keep(const std::string& path) {
  const std::string copy = path + kKept;
  if (!files_.exists(path) || files_.exists(copy)) return {};
  TRY(const std::string text, read_whole_file(files_, path));
  TRY_DO(write_whole_file(files_, copy, text));
  files_.copy_access(path, copy);
  return {};
}

void Takeover::print_plan(const Fields& redis, const Configuration& configuration) const {
  fmt::print("Banyan can replace {} on port {}. The takeover would\n", doctor::product_of(redis),
             field(redis, "tcp_port"));
  fmt::print(
      "- write {0} (the present one is kept as {0}{1}):\n"
      "{2}- start Banyan, which copies the data ({3}) into {4} while Redis serves\n"
      "- pause writes for a moment and move the port to Banyan; clients then reconnect\n"
      "- keep Redis running as a replica on another port, so that you can switch back\n",
      options_.file, kKept, without_secrets(configuration.text), field(redis, "used_memory_human"),
      options_.directory);
  if (number(redis, "maxmemory") > 0 && !options_.allows_eviction)
    fmt::print("It stops before the port moves if the copy does not fit into maxmemory.\n");
  for (const std::string& note : configuration.notes) fmt::print("Note: {}\n", note);
}

Result<> Takeover::go() {
  TRY(const Target redis, target_of(options_.redis_file));
  if (redis.access.is_encrypted || redis.access.address.port == 0)
    return fail("This Redis has no port without TLS. docs/migration.md shows the manual steps.");
  RemoteServer old(loop_, redis.access);
  TRY(const Fields info, examine_redis(old, doctor::inspect_machine(files_)));
  TRY(const Fields running, old.config("*"));
  TRY_DO(check_conflicts(running, options_));
  TRY(const std::vector<std::string> users, users_of(old));
  TRY_DO(examine_users(users));
  TRY(Configuration configuration, make_configuration(files_, redis, running, users, options_));
  admit_replicas_with(configuration, declarable_modules(old), info.contains("valkey_version"));
  if (std::string note = note_on_modules(old); !note.empty())
    configuration.notes.push_back(std::move(note));
  if (files_.exists(options_.file)) {
    TRY(const Target present, target_of(options_.file));
    RemoteServer server(loop_, present.access);
    TRY(was_running_, is_ours_running(server));
    if (was_running_ && options_.is_confirmed) TRY_DO(stop_server(options_, server));
  }
  if (!options_.is_confirmed) {
    print_plan(info, configuration);
    fmt::print("\nNothing has been changed. Add --yes to carry out this plan.\n");
    return {};
  }
  return carry_out(redis, old, configuration);
}

Result<> Takeover::write_files(const Configuration& configuration) {
  TRY_DO(files_.make_directories(options_.directory));
  if (files_.exists(options_.file)) {
    TRY(before_, read_whole_file(files_, options_.file));
  }
  TRY_DO(keep(options_.file));
  has_written_ = true;
  TRY_DO(write_whole_file(files_, options_.file, configuration.text));
  if (configuration.users_to.empty()) return {};
  TRY_DO(keep(configuration.users_to));
  TRY_DO(write_whole_file(files_, configuration.users_to, configuration.users));
  files_.copy_access(options_.file, configuration.users_to);
  return {};
}

// A replica replaces its data with those of its primary. Existing files are moved aside first,
// because they may still be needed.
Result<> Takeover::move_data_aside(const config::Persistence& names) {
  const std::string aside =
      fmt::format("{}/before-takeover-{}", options_.directory, env_.unix_ms());
  for (const std::string& name : {names.rdb_file, names.aof_directory}) {
    const std::string path = options_.directory + "/" + name;
    if (!files_.exists(path)) continue;
    TRY_DO(files_.make_directories(aside));
    TRY_DO(files_.rename(path, aside + "/" + name));
    fmt::print("{} already existed and was moved to {}\n", path, aside);
  }
  return {};
}

Result<std::uint16_t> Takeover::follow_and_exchange(RemoteServer& old, RemoteServer& ours,
                                                    std::uint16_t port) {
  TRY(const Fields commands, old.info("commandstats"));
  TRY_DO(start_server(options_));
  TRY_DO(wait_until_it_answers(ours));
  fmt::print("Banyan has started and is copying the data.\n");
  TRY_DO(wait_until_it_follows(ours));
  TRY(const Fields stats, old.info("stats"));
  TRY_DO(wait_until_durable(ours));
  TRY_DO(examine_memory(ours, options_.allows_eviction));
  TRY_DO(old.ask(
      {"CONFIG", "SET", "masteruser", ours.access().user, "masterauth", ours.access().password}));
  const auto verify = [&]() -> Result<> {
    TRY_DO(examine_vector_sets(old, ours, commands));
    return check_still_durable(old, ours, stats);
  };
  return exchange({.server = old, .other_ports = ports_after(port)},
                  {.server = ours, .other_ports = {}}, port, verify);
}

void Takeover::restore(RemoteServer& ours) {
  if (const Result<> stopped = stop_server(options_, ours); !stopped)
    fmt::print(stderr, "{}\n", stopped.error().text());
  if (has_written_) {
    const Result<> restored =
        before_ ? write_whole_file(files_, options_.file, *before_) : files_.remove(options_.file);
    if (!restored) fmt::print(stderr, "{}\n", restored.error().text());
  }
  if (was_running_) (void)start_server(options_);
}

bool Takeover::persist_roles(RemoteServer& server, const std::string& file) {
  Result<> noted = keep(file);
  if (noted)
    if (const auto written = server.ask({"CONFIG", "REWRITE"}); !written)
      noted = std::unexpected(written.error());
  if (!noted)
    fmt::print(
        "Note: {} could not be updated ({}). Change port and replicaof in it before the next start "
        "of that server.\n",
        file, noted.error().text());
  return noted.has_value();
}

void Takeover::persist_roles_of_redis(RemoteServer& redis, const std::string& file) {
  const Result<std::string> before = read_whole_file(files_, file);
  if (!persist_roles(redis, file)) return;
  const auto users = [&]() -> Result<std::vector<std::string>> {
    TRY(const Fields running, redis.config("*"));
    if (!before) return std::unexpected(before.error());
    return correct_rewritten_file(files_, file, running, *before);
  }();
  if (!users)
    fmt::print(
        "Note: {} could not be checked against the files that it includes ({}). Check its port "
        "and its users before the next start of Redis.\n",
        file, users.error().text());
  else if (!users->empty())
    fmt::print(
        "Note: at its next start, Redis reads these users from a file that {} includes: {}. If "
        "you have changed or deleted them since, do the same in that file.\n",
        file, fmt::join(*users, ", "));
}

Result<> Takeover::carry_out(const Target& redis, RemoteServer& old,
                             const Configuration& configuration) {
  const std::uint16_t port = redis.access.address.port;
  doctor::Access access = redis.access;
  access.address = {.host = "", .port = 0, .path = configuration.socket};
  access.password = configuration.password;
  RemoteServer ours(loop_, access);
  // This also stops a unit that is not running, because systemd may be about to restart it with the
  // old configuration.
  Result<> prepared = stop_server(options_, ours);
  if (prepared) prepared = write_files(configuration);
  if (prepared) prepared = move_data_aside(redis.loaded.settings.persistence);
  const Result<std::uint16_t> other =
      prepared ? follow_and_exchange(old, ours, port) : std::unexpected(prepared.error());
  if (!other) {
    restore(ours);
    return fail(fmt::format("{}\nRedis serves port {} as before.", other.error().text(), port));
  }
  persist_roles(ours, options_.file);
  persist_roles_of_redis(old, redis.loaded.config_file);
  if (const Result<> lasts = start_at_boot(options_); !lasts)
    fmt::print(stderr, "{}\n", lasts.error().text());
  fmt::print("Banyan serves port {} {}.\n", port, with_which_data(ours, {}));
  report_replication(old, "Redis", *other);
  for (const std::string& note : configuration.notes) fmt::print("Note: {}\n", note);
  fmt::print(
      "\nTo switch back:                   banyan takeover --back {}{} --yes\n"
      "To stop Redis once you are sure:  {}\n",
      shell_word(options_.redis_file), places_of(options_),
      command_to_stop_redis(number(old.info("server").value_or(Fields{}), "process_id"), *other));
  return {};
}

// Banyan's password may have changed since the takeover. Redis then still accepts the one that it
// uses for replication.
doctor::Access access_of_replica(const Target& redis) {
  const config::Settings& settings = redis.loaded.settings;
  doctor::Access access = redis.access;
  if (!settings.replication.primary_password.empty() &&
      access.user == settings.replication.primary_user &&
      (!access.user.empty() || settings.security.password.empty()))
    access.password = settings.replication.primary_password;
  return access;
}

Result<> Takeover::go_back() {
  TRY(const Target present, target_of(options_.file));
  TRY(const Target redis, target_of(options_.redis_file));
  RemoteServer ours(loop_, present.access);
  RemoteServer old(loop_, access_of_replica(redis));
  TRY_DO(examine_pair(ours, old));
  TRY_DO(examine_refusals(ours, old));
  const std::uint16_t port = present.access.address.port;
  if (!options_.is_confirmed) {
    fmt::print(
        "Redis on port {} would copy all data again. It would get port {} back, with the settings "
        "and users that Banyan has now, and Banyan would become its replica.\n"
        "Nothing has been changed. Add --yes to carry out this plan.\n",
        redis.access.address.port, port);
    return {};
  }
  fmt::print("Redis is copying the data again while Banyan continues to serve.\n");
  TRY(const Fields before, copy_afresh(ours, old));
  if (const std::string& users = redis.loaded.settings.security.acl_file; !users.empty())
    TRY_DO(keep(users));
  TRY(const std::vector<std::string> notes, carry_back(ours, old, redis));
  TRY(const Fields stats, ours.info("stats"));
  // Not earlier, because Redis may just have got `appendonly` or `save`.
  TRY_DO(wait_until_durable(old));
  TRY_DO(examine_memory(old, options_.allows_eviction));
  const auto verify = [&]() -> Result<> {
    TRY_DO(examine_copy(ours, old, before));
    return check_still_durable(ours, old, stats);
  };
  TRY_DO(exchange({.server = ours, .other_ports = {0}}, {.server = old, .other_ports = {}}, port,
                  verify));
  persist_roles(ours, options_.file);
  persist_roles_of_redis(old, redis.loaded.config_file);
  fmt::print("Redis serves port {} again, {}.\n", port, with_which_data(old, before));
  report_replication(ours, "Banyan", 0);
  for (const std::string& note : notes) fmt::print("Note: {}\n", note);
  if (const std::string& socket = redis.loaded.settings.network.unix_socket; !socket.empty())
    fmt::print(
        "Note: the socket {} stays with Banyan, which refuses writes as a replica. Its clients "
        "must connect to {} again\n",
        present.loaded.settings.network.unix_socket, socket);
  fmt::print("To stop Banyan: {}\n",
             is_run_by_systemd(options_)
                 ? "systemctl disable --now banyan"
                 : "redis-cli -s " + options_.directory + "/banyan.sock SHUTDOWN");
  return {};
}

}  // namespace

int run_takeover(Env& env, std::span<const std::string> words) {
  Result<Options> parsed = parse_options(words);
  if (!parsed) {
    fmt::print(stderr, "{}\n\n{}", options::without_passwords(parsed.error().text(), words),
               options::render_help(describe_program()));
    return 2;
  }
  if (parsed->wants_help) {
    fmt::print("{}", options::render_help(describe_program()));
    return 0;
  }
  const bool goes_back = parsed->goes_back;
  Takeover takeover(env, env.start_worker("connections"), *std::move(parsed));
  const Result<> done = goes_back ? takeover.go_back() : takeover.go();
  if (done) return 0;
  fmt::print(stderr, "{}\n", done.error().text());
  return 1;
}

}  // namespace banyan::takeover
