// Rights: what a user may do, and how it proves to be that user: the rules of ACL SETUSER, of an
// ACL file and of `user` lines.
//
// Vocabulary   The *root* selector has the permissions that stand outside of parentheses; each
//              "(...)" is a further one.
// Invariants   describe() gives rules that make new Rights equal to these, as does its text when it
//              is split at blanks. Passwords are kept as their SHA-256 only.
// Threads      None; a value.
// Failure      change() changes all or nothing.
#pragma once

#include "users/selector.h"

namespace banyan::users {

class Rights {
 public:
  // Of a new user: off, without a password, allowed nothing.
  explicit Rights(const Grammar& grammar) : selectors_{Selector(grammar)} {}
  // Of the default user when nothing is said of it: on, without a password, allowed everything.
  static Rights unlimited(const Grammar& grammar);

  // The rules one after another. A selector may be spread over several words.
  Result<> change(std::span<const std::string> rules, const Grammar& grammar);

  // Puts words that belong to one selector together: "(+get", "~a)" is "(+get ~a)".
  static Result<std::vector<std::string>> merge(std::span<const std::string> rules);
  // One of those; after an error, the rights are as they were.
  Result<> change_one(Bytes rule, const Grammar& grammar);

  bool is_on() const { return is_on_; }
  bool takes_any_password() const { return takes_any_password_; }
  // Takes the same time whichever password is right.
  bool is_password(Bytes password) const;
  // The requirepass setting; empty: any password will do.
  void set_password(Bytes password);

  // `keys` are those of the words (find_real_keys()).
  Denial check(const commands::Found& command, std::span<const Bytes> words,
               std::span<const commands::KeyPosition> keys, unsigned database = 0) const;
  bool allows(const commands::Found& command, Bytes key) const {
    for (const Selector& selector : selectors_)
      if (selector.allows(command, key)) return true;
    return false;
  }
  // Without a database: in any.
  bool may_read(Bytes key, std::optional<unsigned> database = {}) const {
    return std::ranges::any_of(selectors_, [&](const Selector& each) {
      return each.may_read(key) && (!database || each.has_database(*database));
    });
  }
  bool allows_channel(Bytes channel, bool is_pattern) const;
  bool has_all_channels() const;
  bool limits_databases() const {
    return !std::ranges::all_of(selectors_, &Selector::has_all_databases);
  }
  // Whether these have a pattern for channels that `later` lacks.
  bool loses_channels(const Rights& later) const;
  bool is_unlimited() const { return std::ranges::any_of(selectors_, &Selector::is_unlimited); }

  std::vector<std::string_view> flags() const;
  const std::vector<std::string>& password_hashes() const { return passwords_; }
  std::span<const Selector> selectors() const { return selectors_; }  // the root first
  std::string describe() const;

  friend bool operator==(const Rights&, const Rights&) = default;

 private:
  bool change_switch(Bytes rule, const Grammar& grammar);
  Result<> change_password(Bytes rule);
  Result<> add_selector(Bytes rules, const Grammar& grammar);

  bool is_on_ = false;
  bool takes_any_password_ = false;
  bool skips_sanitizing_ = false;  // only told: payloads are always checked
  std::vector<std::string> passwords_;
  std::vector<Selector> selectors_;
};

}  // namespace banyan::users
