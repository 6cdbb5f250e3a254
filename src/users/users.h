// Users: the users of a node, by name. One is always there: `default`, which clients are until they
// log in.
//
// Vocabulary   A user is *limited* if there is a command, key or channel that it may not use.
// Invariants   Sessions share their User: changed rights hold for all its clients at once. A user
//              that was removed lives on, unchanged, until its last client has gone.
// Threads      Any, inside the gate; changes are made alone on the node.
#pragma once

#include <map>
#include <memory>

#include "commands/session.h"
#include "users/rights.h"

namespace banyan::users {

inline constexpr Bytes kDefaultName = "default";

class User final : public commands::UserBase {
 public:
  User(Bytes its_name, Rights rights) : UserBase(its_name), rights_(std::move(rights)) {
    is_limited = !rights_.is_unlimited();
  }

  const Rights& rights() const { return rights_; }
  Denial check(const commands::Found& command, std::span<const Bytes> words,
               unsigned database = 0) const;
  bool may_run(const commands::Found& command, std::span<const Bytes> words, unsigned database,
               bool reads_all) const override;
  // As a line of an ACL file or of a configuration.
  std::string line() const { return "user " + name + ' ' + rights_.describe(); }

 private:
  friend class Users;
  void change(Rights rights) {
    rights_ = std::move(rights);
    is_limited = !rights_.is_unlimited();
  }
  Rights rights_;
};

// Of a session that has one.
inline const User& user_of(const commands::Session& session) {
  return static_cast<const User&>(*session.user);
}

// "User bob has no permissions to run the 'get' command". `names_word`: the key or channel, too.
std::string describe(const Denial& denial, const User& user, const commands::CommandSpec& spec,
                     std::span<const Bytes> words, bool names_word);

class Users {
 public:
  using ByName = std::map<std::string, std::shared_ptr<User>, std::less<>>;

  explicit Users(const commands::Registry& registry);

  // acl-pubsub-default; users that exist stay as they are.
  void set_channels_default(bool all) { grammar_.all_channels = all; }
  const Grammar& grammar() const { return grammar_; }

  const std::shared_ptr<User>& default_user() const { return default_; }
  // Clients must log in: the default user is off, or has a password.
  bool needs_password() const {
    return !default_->rights().is_on() || !default_->rights().takes_any_password();
  }
  const ByName& all() const { return users_; }
  std::shared_ptr<User> find(Bytes name) const {  // null: there is none
    const auto found = users_.find(name);
    return found == users_.end() ? nullptr : found->second;
  }

  // Changes the user, or makes a new one.
  void set(Bytes name, Rights rights);
  // False when there is none. Not the default user.
  bool remove(Bytes name);

 private:
  Grammar grammar_;
  ByName users_;
  std::shared_ptr<User> default_;
};

}  // namespace banyan::users
