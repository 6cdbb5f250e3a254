// The passwords of a resource.
//
// Vocabulary   The *users' Secret* has a key for each user, and `password` for the user default.
//              The *internal Secret* is mounted in the pods. It has the internal password, the ACL
//              files, and the hashes that are *retired*: gone from the users' Secret, but accepted
//              until their grace time is over.
// Invariants   The internal Secret is written before any server hears of a password, so a pod that
//              starts meanwhile accepts it too. The operator changes only Secrets that it has made.
// Threads      None.
// Failure      The error names the Secret and its key, and never a password.
#pragma once

#include "base/env.h"
#include "deploy/accounts.h"
#include "programs/operator/resource.h"

namespace banyan::kubernetes {

struct Passwords {
  std::string internal = {};
  deploy::HashesByUser hashes = {};
};

// Generates what is missing and brings the internal Secret up to date, unless the resource is
// paused. `on_write` is called for each Secret that was written.
Result<Passwords> keep_passwords(Env& env, const Api& api, const Resource& resource,
                                 const std::function<void(const std::string&)>& on_write);

// Returns the decoded keys of a Secret.
Texts texts_in(const Object& secret);

}  // namespace banyan::kubernetes
