#include "programs/banyan/takeover/way_back.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <thread>

#include "client/sentinels.h"
#include "programs/banyan/takeover/configuration.h"

namespace banyan::takeover {

using doctor::Fields;
using doctor::RemoteServer;

namespace {

using RulesByName = std::map<std::string, std::vector<std::string>>;

// `keyword` is "user " or "role ".
Result<RulesByName> rules_of(RemoteServer& server, Bytes keyword) {
  TRY(const std::vector<std::string> lines, users_of(server));
  RulesByName users;
  for (const std::string& line : lines) {
    const std::vector<std::string> words = words_of_user(line);
    if (line.starts_with(keyword) && !words.empty())
      users[words[0]].assign(words.begin() + 1, words.end());
  }
  return users;
}

Result<> carry_users(RemoteServer& ours, RemoteServer& redis, bool has_file) {
  TRY(const RulesByName roles, rules_of(ours, "role "));
  TRY(const RulesByName present_roles, rules_of(redis, "role "));
  TRY(const RulesByName wanted, rules_of(ours, "user "));
  TRY(const RulesByName present, rules_of(redis, "user "));
  for (const auto& [name, rules] : roles) {
    std::vector<std::string> command{"ACL",       "SETROLE",       name,     "clearselectors",
                                     "resetkeys", "resetchannels", "alldbs", "-@all"};
    command.insert(command.end(), rules.begin(), rules.end());
    if (const auto set = redis.ask(command); !set)
      return fail(fmt::format("Redis refuses the role {}: {}", name, set.error().text()));
  }
  for (const auto& [name, rules] : wanted) {
    std::vector<std::string> command{"ACL", "SETUSER", name, "reset"};
    command.insert(command.end(), rules.begin(), rules.end());
    if (const auto set = redis.ask(command); !set)
      return fail(fmt::format("Redis refuses the user {}: {}", name, set.error().text()));
  }
  for (const auto& [name, rules] : present)
    if (!wanted.contains(name)) TRY_DO(redis.ask({"ACL", "DELUSER", name}));
  for (const auto& [name, rules] : present_roles)
    if (!roles.contains(name)) TRY_DO(redis.ask({"ACL", "DELROLE", name}));
  if (has_file) TRY_DO(redis.ask({"ACL", "SAVE"}));
  return {};
}

// The result is empty if the command is forbidden or renamed.
std::map<std::string, std::string> libraries_of(RemoteServer& server) {
  std::map<std::string, std::string> libraries;
  const resp::Value listed = server.ask({"FUNCTION", "LIST", "WITHCODE"}).value_or(resp::Value());
  for (const resp::Value& library : listed.items) {
    const resp::Value* const name = client::find_field(library, "library_name");
    const resp::Value* const code = client::find_field(library, "library_code");
    if (name != nullptr && code != nullptr) libraries[name->text] = code->text;
  }
  return libraries;
}

// As a replica, Redis has been sent each library, so it has refused those that it still lacks when
// it has caught up.
Result<> check_libraries(RemoteServer& ours, RemoteServer& redis) {
  constexpr int kAttemptsMax = 1000;
  const auto wanted = libraries_of(ours);
  if (wanted.empty()) return {};
  TRY(const Fields leader, ours.info("replication"));
  for (int attempt = 0; attempt < kAttemptsMax; ++attempt) {
    TRY(const Fields follower, redis.info("replication"));
    if (doctor::number(follower, "slave_repl_offset") >=
        doctor::number(leader, "master_repl_offset"))
      break;
    std::this_thread::sleep_for(10ms);
  }
  auto present = libraries_of(redis);
  for (const auto& [name, code] : wanted)
    if (present[name] != code)
      return fail(fmt::format(
          "Redis on {} has not loaded the library {}; its log says why. It would exit if it copied "
          "the data again. Banyan continues to serve. Replace that library with one that Redis "
          "accepts, or delete it, and try again.",
          redis.name(), name));
  return {};
}

// Each set of rules is tried on a role without users, which is deleted again.
Result<> check_roles(RemoteServer& ours, RemoteServer& redis) {
  const std::string trial = "banyan-takeover-trial";
  TRY(const RulesByName wanted, rules_of(ours, "role "));
  for (const auto& [name, rules] : wanted) {
    std::vector<std::string> command{"ACL", "SETROLE", trial};
    command.insert(command.end(), rules.begin(), rules.end());
    if (const auto set = redis.ask(command); !set)
      return fail(fmt::format("Redis refuses the role {}: {}", name, set.error().text()));
    TRY_DO(redis.ask({"ACL", "DELROLE", trial}));
  }
  return {};
}

// Each set of rules is tried on a disabled user, which is deleted again.
Result<> check_users(RemoteServer& ours, RemoteServer& redis) {
  const std::string trial = "banyan-takeover-trial";
  TRY(const RulesByName wanted, rules_of(ours, "user "));
  Result<> outcome;
  for (const auto& [name, rules] : wanted) {
    std::vector<std::string> command{"ACL", "SETUSER", trial, "reset"};
    command.insert(command.end(), rules.begin(), rules.end());
    // The roles are carried over later, and check_roles() tries their rules.
    if (command.back().starts_with("role=")) command.pop_back();
    command.emplace_back("off");
    if (const auto set = redis.ask(command); !set && outcome)
      outcome = fail(fmt::format("Redis refuses the user {}: {}", name, set.error().text()));
  }
  const auto deleted = redis.ask({"ACL", "DELUSER", trial});
  if (outcome && !deleted) return std::unexpected(deleted.error());
  return outcome;
}

}  // namespace

Result<> examine_refusals(RemoteServer& ours, RemoteServer& redis) {
  TRY_DO(check_libraries(ours, redis));
  TRY_DO(check_roles(ours, redis));
  return check_users(ours, redis);
}

Result<std::vector<std::string>> users_of(RemoteServer& server) {
  TRY_IN(const resp::Value listed, server.ask({"ACL", "LIST"}), "the users cannot be taken over");
  std::vector<std::string> users;
  for (const resp::Value& line : listed.items) users.push_back(line.text);
  return users;
}

Result<std::vector<std::string>> carry_back(RemoteServer& ours, RemoteServer& redis,
                                            const doctor::Target& redis_file) {
  TRY(const Fields running, redis.config("*"));
  TRY(const Fields own, ours.config("*"));
  std::vector<std::string> notes;
  for (const auto& [name, value] : changed_settings(redis_file, running, own)) {
    const auto set = redis.ask({"CONFIG", "SET", name, value});
    notes.push_back(
        set ? fmt::format("{} was changed in Redis to Banyan's value", name)
            : fmt::format("Redis keeps its own value of {}: {}", name, set.error().text()));
  }
  TRY_DO(carry_users(ours, redis, !redis_file.loaded.settings.security.acl_file.empty()));
  TRY_DO(ours.ask(
      {"CONFIG", "SET", "masteruser", ours.access().user, "masterauth", ours.access().password}));
  return notes;
}

}  // namespace banyan::takeover
