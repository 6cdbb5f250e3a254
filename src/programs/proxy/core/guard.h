// Guard: checks the requests of one client against the limits and the user's permissions. A session
// has a Guard only if the proxy has limits or a file of users.
//
// Invariants   A request that one limit refuses does not count toward the other limits.
// Threads      Only the worker's thread uses it.
// Failure      A refusal is an error reply that names the limit or the missing permission.
#pragma once

#include <string>

#include "client/facts/command_facts.h"
#include "programs/proxy/core/meters.h"
#include "programs/proxy/core/user_file.h"
#include "proxy_settings/operation.h"

namespace banyan::proxy {

class Guard {
 public:
  // `user_file` is the file that defines the users, or null.
  Guard(Meters& meters, const Operation& operation, const UserFile* user_file)
      : meters_(meters), operation_(operation), user_file_(user_file) {}

  void set_address(Bytes host, Instant now);
  void set_user_name(Bytes name, Instant now);
  // Sets the user whose permissions apply. Once set, the user is never null again.
  void set_user(std::shared_ptr<const users::User> user) { user_ = std::move(user); }
  const users::User* user() const { return user_.get(); }
  const std::shared_ptr<const users::User>& shared_user() const { return user_; }

  // Returns the text of an error, or an empty one. `bytes` is the size of the request.
  std::string check(std::span<const Bytes> words, const client::CommandFacts* facts,
                    std::size_t bytes, Instant now);
  // Returns the key limit that the reply to the last checked request counts toward, in addition to
  // the client's limits. Returns null if there is none.
  Meter* key_meter() const { return key_meter_; }
  // Counts a reply toward the limits. Returns false if it exceeds --max-reply.
  bool allows_reply(std::size_t bytes, Meter* key_meter, Instant now);

 private:
  void find_key_meters(std::span<const Bytes> words, const client::CommandFacts& facts);

  Meters& meters_;
  const Operation& operation_;
  const UserFile* const user_file_;
  std::shared_ptr<const users::User> user_;
  Meters::Found of_address_, of_user_;
  std::vector<Meter*> all_;  // the meters of the request being checked
  std::vector<std::size_t> keys_;
  Meter* key_meter_ = nullptr;
};

}  // namespace banyan::proxy
