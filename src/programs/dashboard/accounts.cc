#include "programs/dashboard/accounts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "users/secrets.h"

namespace banyan::dashboard {
namespace {

constexpr std::array kRoles = {"look", "read", "edit", "operate"};

Bytes take_word(Bytes& line) {
  line = trim(line);
  const std::size_t end = std::min(line.find_first_of(" \t"), line.size());
  const Bytes word = line.substr(0, end);
  line = trim(line.substr(end));
  return word;
}

bool is_digest(Bytes text) {
  return text.size() == 65 && text[0] == '#' &&
         text.find_first_not_of("0123456789abcdef", 1) == Bytes::npos;
}

}  // namespace

const char* name_of(Role role) { return kRoles.at(static_cast<std::size_t>(role)); }

Result<User> parse_user(Bytes name, Bytes role) {
  if (name.empty() || name.starts_with('#') || name.find_first_of(": \t\r\n") != Bytes::npos)
    return fail("a name must not be empty, begin with #, or contain a colon or a space");
  const auto found = std::ranges::find(kRoles, role);
  if (found == kRoles.end()) return fail("the role must be look, read, edit or operate");
  return User{std::string(name), static_cast<Role>(found - kRoles.begin())};
}

Result<std::string> make_account_line(const User& user, Bytes password, std::string salt) {
  if (password.empty()) return fail("the password is empty");
  ScryptHash hash{.salt = std::move(salt)};
  TRY(hash.key, derive_key(password, hash.salt, hash.cost));
  return fmt::format("{} {} {}", user.name, name_of(user.role), write_scrypt_hash(hash));
}

Result<Accounts> Accounts::read(Bytes file) {
  Accounts accounts;
  for (int number = 1; !file.empty(); ++number) {
    const std::size_t end = std::min(file.find('\n'), file.size());
    Bytes line = trim(file.substr(0, end));
    file.remove_prefix(std::min(end + 1, file.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::string place = fmt::format("line {}", number);
    const Bytes name = take_word(line), role = take_word(line);
    if (line.empty()) return fail(place + ": expected a name, a role and a password");
    TRY_IN(User user, parse_user(name, role), place);
    if (const Result<> added = accounts.add(std::move(user), line); !added)
      return std::unexpected(Error(added.error()).in(place));
  }
  if (accounts.empty()) return fail("the file defines no users");
  return accounts;
}

Result<> Accounts::add(User user, Bytes password) {
  for (const Account& each : accounts_)
    if (each.user.name == user.name) return fail(user.name + " is defined twice");
  Account account{.user = std::move(user)};
  if (password.starts_with(ScryptHash::kPrefix)) {
    TRY(ScryptHash hash, read_scrypt_hash(password));
    if (std::ranges::find(costs_, hash.cost) == costs_.end()) costs_.push_back(hash.cost);
    account.hash = std::move(hash);
  } else {
    account.digest =
        is_digest(password) ? std::string(password.substr(1)) : users::sha256_hex(password);
  }
  accounts_.push_back(std::move(account));
  return {};
}

std::vector<std::string> Accounts::weakly_stored() const {
  std::vector<std::string> names;
  for (const Account& each : accounts_)
    if (!each.hash) names.push_back(each.user.name);
  return names;
}

// The password is hashed once at each cost that occurs, although at most one of the results counts.
Result<const User*> Accounts::verify(Bytes name, Bytes password) const {
  const Account nobody{.user = {}};
  const Account* account = &nobody;
  for (const Account& each : accounts_)
    if (each.user.name == name) account = &each;
  const ScryptHash hash = account->hash.value_or(ScryptHash{.salt = "unused"});
  bool is_right = users::is_same_secret(users::sha256_hex(password), account->digest);
  for (const ScryptCost& cost : costs_) {
    TRY(const std::string key, derive_key(password, hash.salt, cost));
    is_right |= cost == hash.cost && users::is_same_secret(key, hash.key);
  }
  return is_right ? &account->user : nullptr;
}

}  // namespace banyan::dashboard
