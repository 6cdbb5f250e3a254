#include "users/users.h"

#include <fmt/format.h>

#include "base/check.h"

namespace banyan::users {

Denial User::check(const commands::Found& command, std::span<const Bytes> words,
                   unsigned database) const {
  std::vector<commands::KeyPosition> keys;
  (void)commands::find_real_keys(*command.spec, words, keys);  // the handler refuses a bad count
  return rights_.check(command, words, keys, database);
}

bool User::may_run(const commands::Found& command, std::span<const Bytes> words, unsigned database,
                   bool reads_all) const {
  std::vector<commands::KeyPosition> keys;
  (void)commands::find_real_keys(*command.spec, words, keys);
  return std::ranges::any_of(rights_.selectors(), [&](const Selector& selector) {
    return !selector.check(command, words, keys, database) &&
           (!reads_all || selector.may_read_all_keys());
  });
}

std::string describe(const Denial& denial, const User& user, const commands::CommandSpec& spec,
                     std::span<const Bytes> words, bool names_word) {
  if (denial.what == Denied::command)
    return fmt::format("User {} has no permissions to run the '{}' command", user.name, spec.name);
  // No argument names the selected database, or the databases that FLUSHALL affects.
  if (denial.what == Denied::database && names_word && denial.word == 0)
    return fmt::format("User {} has no permissions to access a database that '{}' uses", user.name,
                       spec.name);
  if (denial.what == Denied::database)
    return names_word ? fmt::format("User {} has no permissions to access database {}", user.name,
                                    words[denial.word])
                      : "No permissions to access database";
  if (denial.what == Denied::key && denial.word == 0)
    return fmt::format("User {} has no permissions to access all keys, as '{}' does", user.name,
                       spec.name);
  const std::string_view kind = denial.what == Denied::key ? "key" : "channel";
  if (!names_word) return fmt::format("No permissions to access a {}", kind);
  return fmt::format("User {} has no permissions to access the '{}' {}", user.name,
                     words[denial.word], kind);
}

Users::Users(const commands::Registry& registry)
    : grammar_{.registry = registry, .roles = &roles_} {
  set(kDefaultName, Rights::unlimited(grammar_));
  default_ = find(kDefaultName);
}

void Users::set(Bytes name, Rights rights) {
  ++changes_;
  if (const auto known = users_.find(name); known != users_.end())
    return known->second->change(std::move(rights));
  users_.emplace(name, std::make_shared<User>(name, std::move(rights)));
}

std::vector<std::string> Users::holders_of(Bytes role) const {
  std::vector<std::string> names;
  for (const auto& [name, user] : users_)
    if (user->rights().has_role(role)) names.push_back(name);
  return names;
}

std::vector<std::string> Users::lines() const {
  std::vector<std::string> all;
  all.reserve(roles_.size() + users_.size());
  for (const auto& [name, role] : roles_)
    all.push_back(fmt::format("role {} {}", name, role.describe_selectors()));
  for (const auto& [name, user] : users_) all.push_back(user->line());
  return all;
}

bool Users::remove(Bytes name) {
  CHECK(name != kDefaultName);
  const auto known = users_.find(name);
  if (known == users_.end()) return false;
  known->second->change(Rights(grammar_));
  users_.erase(known);
  return true;
}

}  // namespace banyan::users
