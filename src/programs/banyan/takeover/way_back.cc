#include "programs/banyan/takeover/way_back.h"

#include <fmt/format.h>

#include <map>

#include "programs/banyan/takeover/configuration.h"

namespace banyan::takeover {

using doctor::Fields;
using doctor::RemoteServer;

namespace {

using RulesByName = std::map<std::string, std::vector<std::string>>;

Result<RulesByName> rules_of(RemoteServer& server) {
  TRY(const std::vector<std::string> lines, users_of(server));
  RulesByName users;
  for (const std::string& line : lines) {
    const std::vector<std::string> words = words_of_user(line);
    if (!words.empty()) users[words[0]].assign(words.begin() + 1, words.end());
  }
  return users;
}

Result<> carry_users(RemoteServer& ours, RemoteServer& redis, bool has_file) {
  TRY(const RulesByName wanted, rules_of(ours));
  TRY(const RulesByName present, rules_of(redis));
  for (const auto& [name, rules] : wanted) {
    std::vector<std::string> command{"ACL", "SETUSER", name, "reset"};
    command.insert(command.end(), rules.begin(), rules.end());
    if (const auto set = redis.ask(command); !set)
      return fail(fmt::format("Redis refuses the user {}: {}", name, set.error().text()));
  }
  for (const auto& [name, rules] : present)
    if (!wanted.contains(name)) TRY_DO(redis.ask({"ACL", "DELUSER", name}));
  if (has_file) TRY_DO(redis.ask({"ACL", "SAVE"}));
  return {};
}

}  // namespace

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
