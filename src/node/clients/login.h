// The command with which this node logs in to another one.
//
// Threads   None; pure functions. The words refer to the arguments.
#pragma once

#include <vector>

#include "base/bytes.h"
#include "config/settings.h"

namespace banyan::node {

// Returns no words if there is no password. An empty user stands for the default user.
inline std::vector<Bytes> login_words(Bytes user, Bytes password) {
  if (password.empty()) return {};
  if (user.empty()) return {"AUTH", password};
  return {"AUTH", user, password};
}

// With masteruser and masterauth.
inline std::vector<Bytes> login_words(const config::Settings& settings) {
  return login_words(settings.replication.primary_user, settings.replication.primary_password);
}

}  // namespace banyan::node
