// Limits: how much users, client addresses and keys may ask for, as operators write it.
//
//     user:app=1000/s       1,000 requests a second of the user `app`
//     user=1000/s           the same of every user that no other limit names
//     address=5mb/s         5 MiB a second, requests and replies together, of every client address
//     key:session:=500/s    500 requests a second for all keys that begin with `session:`
//
// Vocabulary   The *subject* is what a limit is for: before '=', which may also be in its name.
// Threads      Pure functions.
// Failure      What is wrong, for the user.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::proxy {

struct Limit {
  enum class Subject : std::uint8_t { user, address, key };

  Subject subject = Subject::user;
  std::string name = {};    // empty: each one has as much
  std::int64_t amount = 1;  // a second
  bool is_in_bytes = false;
  std::string text = {};  // as it was written
};

Result<Limit> parse_limit(const std::string& text);

}  // namespace banyan::proxy
