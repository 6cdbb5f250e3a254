// Users: the users of a node, by name. The user `default` always exists, and clients have that user
// until they log in.
//
// Vocabulary   A user is *limited* if there is a command, key or channel that it may not use.
// Invariants   Sessions share their User, so changed rights apply to all its clients at once. A
//              user that was removed stays in memory, without any rights, until its last client
//              has disconnected.
// Threads      Any thread may read inside the gate. Changes require exclusive access to the node.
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
  // Returns the user as a line of an ACL file or a configuration file.
  std::string line() const { return "user " + name + ' ' + rights_.describe(); }

 private:
  friend class Users;
  void change(Rights rights) {
    rights_ = std::move(rights);
    is_limited = !rights_.is_unlimited();
  }
  Rights rights_;
};

// The session must have a user.
inline const User& user_of(const commands::Session& session) {
  return static_cast<const User&>(*session.user);
}

// Returns a message such as "User bob has no permissions to run the 'get' command". With
// `names_word`, the message also names the key or channel.
std::string describe(const Denial& denial, const User& user, const commands::CommandSpec& spec,
                     std::span<const Bytes> words, bool names_word);

class Users {
 public:
  using ByName = std::map<std::string, std::shared_ptr<User>, std::less<>>;

  explicit Users(const commands::Registry& registry);
  Users(const Users&) = delete;  // the grammar points to the roles
  Users& operator=(const Users&) = delete;

  // Applies acl-pubsub-default. Existing users are not changed.
  void set_channels_default(bool all) { grammar_.all_channels = all; }
  const Grammar& grammar() const { return grammar_; }

  const std::shared_ptr<User>& default_user() const { return default_; }
  // Returns whether clients must log in, because the default user is disabled or has a password.
  bool needs_password() const {
    return !default_->rights().is_on() || !default_->rights().takes_any_password();
  }
  const ByName& all() const { return users_; }
  std::shared_ptr<User> find(Bytes name) const {  // null if there is no such user
    const auto found = users_.find(name);
    return found == users_.end() ? nullptr : found->second;
  }

  // Changes the user, or makes a new one.
  void set(Bytes name, Rights rights);
  // Returns false if there is no such user. The default user must not be removed.
  bool remove(Bytes name);
  std::uint64_t changes() const { return changes_; }  // the calls of set() so far

  const RightsByName& roles() const { return roles_; }
  // The caller sets the users that have a changed role again, and removes no role that one has.
  RightsByName& edit_roles() { return roles_; }
  std::vector<std::string> holders_of(Bytes role) const;
  // Returns the lines of an ACL file: the roles, and then the users.
  std::vector<std::string> lines() const;

 private:
  RightsByName roles_;
  Grammar grammar_;
  ByName users_;
  std::shared_ptr<User> default_;
  std::uint64_t changes_ = 0;
};

}  // namespace banyan::users
