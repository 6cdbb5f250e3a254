// Limits: the rate limits for users, client addresses and keys, in the syntax that operators write.
//
//     user:app=1000/s       1,000 requests a second of the user `app`
//     user=1000/s           the same of every user that no other limit names
//     address=5mb/s         5 MiB a second, requests and replies together, of every client address
//     key:session:=500/s    500 requests a second for all keys that begin with `session:`
//
// Vocabulary   The *subject* is what a limit applies to. It is the text before the last '=',
//              because its name may contain that character too.
// Threads      These are pure functions.
// Failure      An error tells the user what is wrong with the limit.
#pragma once

#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/result.h"

namespace banyan::proxy {

struct Limit {
  enum class Subject : std::uint8_t { user, address, key };

  Subject subject = Subject::user;
  std::string name = {};    // if empty, the limit applies to each subject separately
  std::int64_t amount = 1;  // per second
  bool is_in_bytes = false;
  std::string text = {};  // as it was written
};

Result<Limit> parse_limit(const std::string& text);

}  // namespace banyan::proxy
