// UserFile: the users of a proxy, in a file as Redis 7.2 has them (--acl-file). Servers behind do
// not know of them: there, all requests come from the login of the pool.
//
// Threads   Any.
// Failure   A file with an error gives no users at all; the text names its lines.
#pragma once

#include <memory>
#include <string>

#include "base/env.h"
#include "users/users.h"

namespace banyan::proxy {

// Never changes: another reading makes others.
using SharedUsers = std::shared_ptr<const users::Users>;

class UserFile {
 public:
  UserFile(Files& files, std::string path);

  Result<SharedUsers> read() const;
  const std::string& path() const { return path_; }
  const commands::Registry& registry() const { return registry_; }

 private:
  Files& files_;
  const std::string path_;
  const commands::Registry registry_;  // without handlers
};

// What a user may not do: the text of an error, or an empty one.
std::string find_denial(const users::User& user, const commands::Registry& registry,
                        std::span<const Bytes> words);

}  // namespace banyan::proxy
