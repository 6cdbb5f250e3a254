#include "programs/proxy/core/user_file.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "base/text_file.h"
#include "users/catalog/catalog.h"
#include "users/user_lines.h"

namespace banyan::proxy {
namespace {

using commands::Registry;

bool runs_script(const commands::CommandSpec& spec) {
  constexpr std::array<Bytes, 6> kNames = {"eval",       "eval_ro", "evalsha",
                                           "evalsha_ro", "fcall",   "fcall_ro"};
  return std::ranges::find(kNames, spec.name) != kNames.end();
}

}  // namespace

UserFile::UserFile(Files& files, std::string path)
    : files_(files), path_(std::move(path)), registry_(users::catalog()) {}

Result<SharedUsers> UserFile::read() const {
  TRY_IN(const std::string text, read_text_file(files_, path_), "ACL file");
  const auto users = std::make_shared<users::Users>(registry_);
  TRY(users::Definitions read, users::read_acl_file(text, path_, users->grammar()));
  users->edit_roles() = std::move(read.roles);
  for (auto& [name, rights] : read.users) {
    if (rights.limits_databases())
      return fail(fmt::format(
          "{}: the user '{}' is limited to some databases, which the proxy cannot enforce", path_,
          name));
    users->set(name, std::move(rights));
  }
  return SharedUsers(users);
}

std::string find_denial(const users::User& user, const Registry& registry,
                        std::span<const Bytes> words) {
  if (!user.is_limited) return {};
  // No rule can name this command, which concerns only the client's own connection.
  if (words.size() > 1 && equals_ignoring_case(words[0], "client") &&
      equals_ignoring_case(words[1], "maint_notifications"))
    return {};
  const commands::Found found = registry.resolve(words);
  // The command is unknown, as those of modules are, so its permissions cannot be checked.
  if (found.spec == nullptr)
    return fmt::format("NOPERM User {} has no permissions to run the '{}' command", user.name,
                       words[0]);
  if (found.only_key != 0 && found.only_key < words.size() &&
      user.rights().allows(found, words[found.only_key]))
    return {};
  if (const users::Denial denial = user.check(found, words))
    return "NOPERM " + users::describe(denial, user, *found.spec, words, false);
  // The server would run the commands in a script with the permissions of the pool's login.
  if (runs_script(*found.spec))
    return fmt::format(
        "NOPERM User {} may not run scripts through this proxy, because that requires all "
        "permissions",
        user.name);
  if (found.spec->reads_any_key != nullptr && found.spec->reads_any_key(words) &&
      !user.may_run(found, words, 0, true))
    return "ERR BY and GET of SORT denied due to insufficient ACL permissions.";
  return {};
}

}  // namespace banyan::proxy
