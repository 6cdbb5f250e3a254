#include "users/rights.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/check.h"
#include "config/words.h"
#include "users/secrets.h"

namespace banyan::users {
namespace {

bool is_hash(Bytes text) {
  return text.size() == 64 && text.find_first_not_of("0123456789abcdef") == Bytes::npos;
}

constexpr Bytes kRolePrefix = "role=";

bool names_roles(Bytes rule) {
  return equals_ignoring_case(rule.substr(0, kRolePrefix.size()), kRolePrefix);
}

}  // namespace

Rights Rights::unlimited(const Grammar& grammar) {
  Rights rights(grammar);
  for (const Bytes rule : {"on", "nopass", "~*", "&*", "+@all"})
    CHECK(rights.change_one(rule, grammar));
  return rights;
}

Result<std::vector<std::string>> Rights::merge(std::span<const std::string> rules) {
  std::vector<std::string> merged;
  const std::string* opened = nullptr;
  for (const std::string& rule : rules) {
    if (opened != nullptr) {
      merged.back() += ' ' + rule;
    } else {
      merged.push_back(rule);
      if (!rule.starts_with('(')) continue;
    }
    opened = rule.ends_with(')') ? nullptr : opened != nullptr ? opened : &rule;
  }
  if (opened == nullptr) return merged;
  return fail(fmt::format("Unmatched parenthesis in acl selector starting at '{}'.", *opened));
}

Result<> Rights::change(std::span<const std::string> rules, const Grammar& grammar) {
  TRY(const std::vector<std::string> merged, merge(rules));
  Rights changed = *this;
  for (const std::string& rule : merged)
    if (const Result<> result = changed.change_one(rule, grammar); !result)
      return fail(
          fmt::format("Error in ACL SETUSER modifier '{}': {}", rule, result.error().text()));
  *this = std::move(changed);
  return {};
}

Result<> Rights::change_role(std::span<const std::string> rules, const Grammar& grammar) {
  TRY(const std::vector<std::string> merged, merge(rules));
  Rights changed = *this;
  for (const std::string& rule : merged) {
    Result<> result = check_role_rule(rule);
    if (result) result = changed.change_one(rule, grammar);
    if (!result)
      return fail(
          fmt::format("Error in ACL SETROLE modifier '{}': {}", rule, result.error().text()));
  }
  *this = std::move(changed);
  return {};
}

Result<> Rights::check_role_rule(Bytes rule) {
  constexpr Bytes kForUsers[] = {
      "on",    "off",        "nopass",           "resetpass",
      "reset", "resetroles", "sanitize-payload", "skip-sanitize-payload"};
  const auto is = [&](Bytes name) { return equals_ignoring_case(rule, name); };
  if (std::ranges::none_of(kForUsers, is) && rule.find_first_of("><#!") != 0 && !names_roles(rule))
    return {};
  return fail("A role has permissions only, and no passwords, flags or roles");
}

Result<> Rights::check_role_name(Bytes name) {
  if (name.empty()) return fail("Role names can't be empty");
  if (std::ranges::any_of(name, [](char c) { return c <= ' ' || c > '~'; }))
    return fail("Role names may have only printable ASCII characters, and no spaces");
  if (name.find_first_of(",\"'\\") != Bytes::npos)
    return fail("Role names can't contain commas, quotes or backslashes");
  return {};
}

void Rights::follow_roles(const Grammar& grammar) {
  selectors_.erase(selectors_.end() - static_cast<std::ptrdiff_t>(inherited_), selectors_.end());
  const std::size_t own = selectors_.size();
  for (const std::string& name : roles_) {
    CHECK(grammar.roles != nullptr && grammar.roles->contains(name));
    const std::span<const Selector> added = grammar.roles->at(name).selectors();
    selectors_.insert(selectors_.end(), added.begin(), added.end());
  }
  inherited_ = selectors_.size() - own;
}

// The list replaces the roles that the user had.
Result<> Rights::set_roles(Bytes list, const Grammar& grammar) {
  std::vector<std::string> names;
  for (std::size_t at = 0; at <= list.size();) {
    const Bytes name = list.substr(at, list.find(',', at) - at);
    at += name.size() + 1;
    if (name.empty()) return fail("Syntax error");
    if (grammar.roles == nullptr || !grammar.roles->contains(name))
      return fail("The role does not exist");
    if (std::ranges::find(names, name) == names.end()) names.emplace_back(name);
  }
  roles_ = std::move(names);
  follow_roles(grammar);
  return {};
}

Result<> Rights::change_one(Bytes rule, const Grammar& grammar) {
  if (rule.empty() || change_switch(rule, grammar)) return {};
  if (rule.find_first_of("><#!") == 0) return change_password(rule);
  if (names_roles(rule)) return set_roles(rule.substr(kRolePrefix.size()), grammar);
  if (rule.starts_with('(') && rule.ends_with(')'))
    return add_selector(rule.substr(1, rule.size() - 2), grammar);
  return selectors_.front().change(rule, grammar);
}

// Applies the rules that have no value.
bool Rights::change_switch(Bytes rule, const Grammar& grammar) {
  const auto is = [&](Bytes name) { return equals_ignoring_case(rule, name); };
  if (is("on") || is("off")) {
    is_on_ = is("on");
  } else if (is("nopass") || is("resetpass")) {
    takes_any_password_ = is("nopass");
    passwords_.clear();
  } else if (is("sanitize-payload") || is("skip-sanitize-payload")) {
    skips_sanitizing_ = is("skip-sanitize-payload");
  } else if (is("clearselectors")) {
    selectors_.erase(selectors_.begin() + 1, selectors_.begin() + std::ssize(own_selectors()));
  } else if (is("resetroles")) {
    roles_.clear();
    follow_roles(grammar);
  } else if (is("reset")) {
    *this = Rights(grammar);
  } else {
    return false;
  }
  return true;
}

// ">password" and "#hash" add a password. "<password" and "!hash" remove one.
Result<> Rights::change_password(Bytes rule) {
  const char sign = rule.front();
  const Bytes value = rule.substr(1);
  const bool is_hashed = sign == '#' || sign == '!';
  if (is_hashed && !is_hash(value))
    return fail(
        "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
        "characters");
  const std::string hash = is_hashed ? std::string(value) : sha256_hex(value);
  const auto known = std::ranges::find(passwords_, hash);
  if (sign == '<' || sign == '!') {
    if (known == passwords_.end())
      return fail("The password you are trying to remove from the user does not exist");
    passwords_.erase(known);
    return {};
  }
  if (known == passwords_.end()) passwords_.push_back(hash);
  takes_any_password_ = false;
  return {};
}

Result<> Rights::add_selector(Bytes rules, const Grammar& grammar) {
  const auto words = config::split_words(rules);
  if (!words) return fail("Syntax error");
  Selector added(grammar);
  for (const std::string& word : *words) TRY_DO(added.change(word, grammar));
  selectors_.insert(selectors_.begin() + std::ssize(own_selectors()), std::move(added));
  return {};
}

bool Rights::is_password(Bytes password) const {
  if (takes_any_password_) return true;
  const std::string hash = sha256_hex(password);
  bool found = false;
  for (const std::string& known : passwords_) found |= is_same_secret(hash, known);
  return found;
}

void Rights::set_password(Bytes password) {
  passwords_.clear();
  takes_any_password_ = password.empty();
  if (!password.empty()) passwords_.push_back(sha256_hex(password));
}

Denial Rights::check(const commands::Found& command, std::span<const Bytes> words,
                     std::span<const commands::KeyPosition> keys, unsigned database) const {
  Denial reported;
  for (const Selector& selector : selectors_) {
    const Denial denial = selector.check(command, words, keys, database);
    if (!denial) return {};
    if (std::pair(denial.what, denial.word) > std::pair(reported.what, reported.word))
      reported = denial;
  }
  return reported;
}

bool Rights::allows_channel(Bytes channel, bool is_pattern) const {
  return std::ranges::any_of(selectors_, [&](const Selector& selector) {
    return selector.allows_channel(channel, is_pattern);
  });
}

bool Rights::has_all_channels() const {
  return std::ranges::any_of(selectors_, &Selector::has_all_channels);
}

bool Rights::loses_channels(const Rights& later) const {
  if (later.has_all_channels()) return false;
  const auto keeps = [&](const Pattern& channel) {
    return std::ranges::any_of(later.selectors_, [&](const Selector& selector) {
      return std::ranges::find(selector.channels(), channel) != selector.channels().end();
    });
  };
  return std::ranges::any_of(selectors_, [&](const Selector& selector) {
    return selector.has_all_channels() || !std::ranges::all_of(selector.channels(), keeps);
  });
}

std::vector<std::string_view> Rights::flags() const {
  std::vector<std::string_view> flags = {is_on_ ? "on" : "off"};
  if (takes_any_password_) flags.emplace_back("nopass");
  flags.emplace_back(skips_sanitizing_ ? "skip-sanitize-payload" : "sanitize-payload");
  return flags;
}

std::string Rights::describe() const {
  std::string text;
  for (const std::string_view flag : flags()) text.append(flag) += ' ';
  for (const std::string& hash : passwords_) text += '#' + hash + ' ';
  text += describe_selectors();
  if (!roles_.empty()) text += fmt::format(" {}{}", kRolePrefix, fmt::join(roles_, ","));
  return text;
}

std::string Rights::describe_selectors() const {
  std::string text = selectors_.front().describe(false);
  for (const Selector& selector : own_selectors().subspan(1))
    text += " (" + selector.describe(true) + ')';
  return text;
}

}  // namespace banyan::users
