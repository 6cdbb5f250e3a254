// Rights: what a user may do, and how the user authenticates. They are set by the rules of ACL
// SETUSER, of an ACL file and of `user` lines.
//
// Vocabulary   The *root* selector has the permissions that are written outside of parentheses.
//              Each "(...)" adds another selector. A *role* is a named Rights that has only
//              selectors. A user with `role=a,b` has copies of theirs after its own.
// Invariants   describe() returns rules that recreate these Rights, even when its text is split at
//              blanks. Passwords are stored only as their SHA-256.
// Threads      None; a value.
// Failure      If change() fails, the rights are unchanged.
#pragma once

#include "users/selector.h"

namespace banyan::users {

class Rights {
 public:
  // Creates the rights of a new user, who is disabled and has no password and no permissions.
  explicit Rights(const Grammar& grammar) : selectors_{Selector(grammar)} {}
  // Returns the initial rights of the default user: enabled, with no password and all permissions.
  static Rights unlimited(const Grammar& grammar);

  // Applies the rules in order. A selector may be spread over several words.
  Result<> change(std::span<const std::string> rules, const Grammar& grammar);

  // The same for a role, which refuses the rules about logins and roles.
  Result<> change_role(std::span<const std::string> rules, const Grammar& grammar);
  static Result<> check_role_rule(Bytes rule);
  static Result<> check_role_name(Bytes name);
  // Copies the selectors of this user's roles again, after one of them has changed.
  void follow_roles(const Grammar& grammar);

  // Joins the words that belong to one selector, so that "(+get", "~a)" becomes "(+get ~a)".
  static Result<std::vector<std::string>> merge(std::span<const std::string> rules);
  // Applies one rule from merge(). After an error, the rights are unchanged.
  Result<> change_one(Bytes rule, const Grammar& grammar);

  bool is_on() const { return is_on_; }
  bool takes_any_password() const { return takes_any_password_; }
  // Takes the same time regardless of which password matches.
  bool is_password(Bytes password) const;
  // Applies the requirepass setting. If `password` is empty, any password is accepted.
  void set_password(Bytes password);

  // `keys` are the positions of the keys in `words`, from find_real_keys().
  Denial check(const commands::Found& command, std::span<const Bytes> words,
               std::span<const commands::KeyPosition> keys, unsigned database = 0) const;
  bool allows(const commands::Found& command, Bytes key) const {
    for (const Selector& selector : selectors_)
      if (selector.allows(command, key)) return true;
    return false;
  }
  // If no database is given, permission in any database is enough.
  bool may_read(Bytes key, std::optional<unsigned> database = {}) const {
    return std::ranges::any_of(selectors_, [&](const Selector& each) {
      return each.may_read(key) && (!database || each.has_database(*database));
    });
  }
  // Returns whether one selector allows both the command and every key that begins with `prefix`.
  bool allows_prefix(const commands::Found& command, std::span<const Bytes> words, Bytes prefix,
                     commands::KeyUse use, unsigned database) const {
    return std::ranges::any_of(selectors_, [&](const Selector& each) {
      return !each.check(command, words, {}, database) && each.allows_prefix(prefix, use);
    });
  }
  bool allows_channel(Bytes channel, bool is_pattern) const;
  bool has_all_channels() const;
  bool limits_databases() const {
    return !std::ranges::all_of(selectors_, &Selector::has_all_databases);
  }
  // Returns whether these rights have a channel pattern that `later` lacks.
  bool loses_channels(const Rights& later) const;
  bool is_unlimited() const { return std::ranges::any_of(selectors_, &Selector::is_unlimited); }

  std::vector<std::string_view> flags() const;
  const std::vector<std::string>& password_hashes() const { return passwords_; }
  std::span<const Selector> selectors() const { return selectors_; }  // the root first
  std::span<const Selector> own_selectors() const {
    return selectors().first(selectors_.size() - inherited_);
  }
  const std::vector<std::string>& roles() const { return roles_; }
  bool has_role(Bytes name) const { return std::ranges::find(roles_, name) != roles_.end(); }
  std::string describe() const;
  std::string describe_selectors() const;  // all that a role has

  friend bool operator==(const Rights&, const Rights&) = default;

 private:
  bool change_switch(Bytes rule, const Grammar& grammar);
  Result<> change_password(Bytes rule);
  Result<> set_roles(Bytes list, const Grammar& grammar);
  Result<> add_selector(Bytes rules, const Grammar& grammar);

  bool is_on_ = false;
  bool takes_any_password_ = false;
  bool skips_sanitizing_ = false;  // only reported, since payloads are always checked
  std::vector<std::string> passwords_;
  std::vector<std::string> roles_;
  std::vector<Selector> selectors_;
  std::size_t inherited_ = 0;  // so many selectors at the end come from roles
};

}  // namespace banyan::users
