#include "deploy/accounts.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/take_until.h"
#include "users/catalog/catalog.h"
#include "users/rights.h"
#include "users/secrets.h"

namespace banyan::deploy {
namespace {

// Finding a password whose hash begins like this, and continues with given digits, is as hard as
// breaking SHA-256.
constexpr Bytes kMarkPrefix = "0000000000000000";

// Returns the rules in one form for each meaning, without the passwords. The catalog lacks the
// commands of Sentinels, so the rules for those stay as they are.
Result<std::string> normal_form(const std::vector<std::string>& rules,
                                const users::Grammar& grammar) {
  std::vector<std::string> known;
  std::string others;
  for (const std::string& rule : rules)
    if (rule.starts_with("+sentinel") || rule.starts_with("-sentinel"))
      others += " " + rule;
    else if (!rule.starts_with('#'))
      known.push_back(rule);
  users::Rights rights(grammar);
  TRY_DO(rights.change(known, grammar));
  return rights.describe() + others;
}

}  // namespace

bool is_mark(Bytes hash) { return hash.starts_with(kMarkPrefix); }

Hashes Account::with_mark() const {
  Hashes all = hashes;
  all.insert(users::sha256_hex(fmt::format("{}", fmt::join(user.rules, " ")))
                 .replace(0, kMarkPrefix.size(), kMarkPrefix));
  return all;
}

std::vector<std::string> Account::rules() const {
  std::vector<std::string> all = {"on", "resetchannels"};
  for (const std::string& hash : with_mark()) all.push_back("#" + hash);
  all.insert(all.end(), user.rules.begin(), user.rules.end());
  return all;
}

Result<> check_rules(const std::vector<std::string>& rules) {
  for (const std::string& rule : rules)
    if (Bytes("><#!").contains(rule[0]) || equals_ignoring_case(rule, "nopass") ||
        equals_ignoring_case(rule, "resetpass") || equals_ignoring_case(rule, "reset"))
      return fail("the rules may not set or remove passwords. Each user gets a separate password.");
  const commands::Registry registry(users::catalog());
  const users::Grammar grammar{.registry = registry};
  return users::Rights(grammar).change(rules, grammar);
}

Hashes hashes_of(const std::vector<std::string>& passwords) {
  Hashes hashes;
  for (const std::string& password : passwords) hashes.insert(users::sha256_hex(password));
  return hashes;
}

std::vector<Account> accounts_of(const Description& description, const HashesByUser& hashes,
                                 bool is_sentinel) {
  const std::string internal(kInternalUser);
  std::vector<Account> accounts = {{{internal, {"~*", "&*", "+@all"}}, hashes.at(internal)}};
  for (const User& user : description.users) {
    Account& account = accounts.emplace_back(Account{user, hashes.at(user.name)});
    if (!is_sentinel) continue;
    account.user.rules = {"&*",       "+@connection", "-@admin", "+@pubsub",
                          "-publish", "+info",        "+role"};
    for (const Bytes view :
         {"get-master-addr-by-name", "master", "masters", "replicas", "slaves", "sentinels"})
      account.user.rules.push_back(fmt::format("+sentinel|{}", view));
  }
  return accounts;
}

std::string acl_file_of(const std::vector<Account>& accounts) {
  std::string text;
  for (const Account& account : accounts)
    text += fmt::format("user {} {}\n", account.user.name, fmt::join(account.rules(), " "));
  return text;
}

bool has_rights_of(const Account& account, Bytes line, bool has_all_channels) {
  const commands::Registry registry(users::catalog());
  const users::Grammar grammar{.registry = registry, .all_channels = has_all_channels};
  std::vector<std::string> listed;
  for (int place = 0; !line.empty(); ++place)
    if (const Bytes word = take_until(line, ' '); place >= 2) listed.emplace_back(word);
  const Result<std::string> present = normal_form(listed, grammar);
  const Result<std::string> wanted = normal_form(account.rules(), grammar);
  return present && wanted && *present == *wanted;
}

HashesByUser read_hashes(Bytes lines) {
  HashesByUser all;
  while (!lines.empty()) {
    Bytes line = take_until(lines, '\n');
    if (take_until(line, ' ') != "user") continue;
    Hashes& hashes = all[std::string(take_until(line, ' '))];
    while (!line.empty())
      if (const Bytes rule = take_until(line, ' '); rule.starts_with('#'))
        hashes.emplace(rule.substr(1));
  }
  return all;
}

}  // namespace banyan::deploy
