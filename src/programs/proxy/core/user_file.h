// UserFile: the users of a proxy, in a file with the ACL format of Redis 7.2 (--acl-file). The
// servers do not know these users, and see all requests as coming from the pool's login.
//
// Threads   Any thread may use it.
// Failure   A file with an error yields no users at all. The error names the lines.
#pragma once

#include <memory>
#include <string>

#include "base/env.h"
#include "users/users.h"

namespace banyan::proxy {

// The users are immutable. Reading the file again creates a new object.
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

// Returns the text of an error if the user may not run the command, or an empty text.
std::string find_denial(const users::User& user, const commands::Registry& registry,
                        std::span<const Bytes> words);

}  // namespace banyan::proxy
