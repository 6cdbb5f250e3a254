// The rights that a user needs for an index. As in Redis, the user must be allowed to read every
// key that begins with one of its prefixes. Totals, scores and the words that a pattern matches
// would otherwise reveal what other keys contain.
//
// Threads   The caller must keep the user from being changed while a Permit runs.
#pragma once

#include <fmt/core.h>

#include <array>

#include "search/coordinator/coordinator.h"
#include "users/users.h"

namespace banyan::search {

inline Permit permit_for(std::shared_ptr<const users::User> user, commands::Found command,
                         std::span<const Bytes> words, unsigned database) {
  // Rules look at most at the first two arguments.
  Words head(words.begin(), words.begin() + std::min<std::ptrdiff_t>(3, std::ssize(words)));
  return [user = std::move(user), command, head = std::move(head), database](
             const Definition& definition, bool deletes) -> Result<> {
    const auto use =
        deletes ? commands::KeyUse::reads | commands::KeyUse::writes : commands::KeyUse::reads;
    for (const std::string& prefix : definition.prefixes)
      if (!user->rights().allows_prefix(command, views_of(head), prefix, use, database))
        return fail(Errc::custom,
                    fmt::format("NOPERM User {} has no permissions to {} all keys of this index",
                                user->name, deletes ? "delete" : "read"));
    return {};
  };
}

// As for any command, one selector must allow both the command and the key.
inline KeyPermit key_permit_for(std::shared_ptr<const users::User> user, commands::Found command,
                                unsigned database) {
  return [user = std::move(user), command, database](Bytes key) -> Result<> {
    const std::array<Bytes, 1> words = {command.spec->name};
    for (const users::Selector& each : user->rights().selectors())
      if (each.may_read(key) && !each.check(command, words, {}, database)) return {};
    return fail(Errc::custom,
                "NOPERM TSDB: current user doesn't have read permission to one or more keys that "
                "match the specified filter");
  };
}

}  // namespace banyan::search
