// Guard: what stands between the requests of a client and the servers, where an operator has set
// limits or named users. Other sessions have none.
//
// Invariants   A request that one limit refuses uses nothing of the others.
// Threads      The loop's.
// Failure      Errors are replies that name the limit, or what the user may not do.
#pragma once

#include <string>

#include "client/command_facts.h"
#include "programs/proxy/core/meters.h"
#include "programs/proxy/core/user_file.h"
#include "proxy_settings/operation.h"

namespace banyan::proxy {

class Guard {
 public:
  // `user_file`: that users are of; or null.
  Guard(Meters& meters, const Operation& operation, const UserFile* user_file)
      : meters_(meters), operation_(operation), user_file_(user_file) {}

  void set_address(Bytes host, Instant now);
  void set_user_name(Bytes name, Instant now);
  // Whose rights count; never null once it is set.
  void set_user(std::shared_ptr<const users::User> user) { user_ = std::move(user); }
  const users::User* user() const { return user_.get(); }

  // Returns the text of an error, or an empty one. `bytes` is the size of the request.
  std::string check(std::span<const Bytes> words, const client::CommandFacts* facts,
                    std::size_t bytes, Instant now);
  // What the reply to the request that was checked last counts for, beside the client; or null.
  Meter* payer() const { return payer_; }
  // False: it is too large for a client.
  bool allows_reply(std::size_t bytes, Meter* payer, Instant now);

 private:
  void find_key_meters(std::span<const Bytes> words, const client::CommandFacts& facts);

  Meters& meters_;
  const Operation& operation_;
  const UserFile* const user_file_;
  std::shared_ptr<const users::User> user_;
  Meters::Found of_address_, of_user_;
  std::vector<Meter*> all_;  // for the request that is looked at
  std::vector<std::size_t> keys_;
  Meter* payer_ = nullptr;
};

}  // namespace banyan::proxy
