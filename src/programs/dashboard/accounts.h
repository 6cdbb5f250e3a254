// Accounts: the users of the dashboard, their roles and their passwords. Each is a line of a file:
//
//     ann operate $scrypt$ln=15,r=8,p=3$...
//     bob look    #<SHA-256 of the password, in hex>
//     cy  read    the password itself
//
// Vocabulary   Each *role* includes the rights of the roles listed above it.
// Invariants   verify() does the same work whatever name it is given, so that its duration does not
//              show which users exist.
// Threads      Any; the accounts never change. verify() is too slow for an event loop.
// Failure      An error names the line that is wrong, and never quotes a password.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "programs/dashboard/scrypt.h"

namespace banyan::dashboard {

enum class Role : std::uint8_t {
  look,     // may see the state of the servers
  read,     // may also read keys and values
  edit,     // may also change keys and values
  operate,  // may also change the servers
};
const char* name_of(Role role);

struct User {
  std::string name;
  Role role;
};

// Fails unless a line of the file can hold this name and this role.
Result<User> parse_user(Bytes name, Bytes role);
// Returns a line for the file, without a line break.
Result<std::string> make_account_line(const User& user, Bytes password, std::string salt);

class Accounts {
 public:
  static Result<Accounts> read(Bytes file);
  // `password` may have any of the three forms.
  Result<> add(User user, Bytes password);

  bool empty() const { return accounts_.empty(); }
  // Returns the names of the users whose passwords are not stored with scrypt.
  std::vector<std::string> weakly_stored() const;

  // Returns null if the name or the password is wrong.
  Result<const User*> verify(Bytes name, Bytes password) const;

 private:
  struct Account {
    User user;
    std::optional<ScryptHash> hash = {};
    std::string digest = {};  // without a hash, the SHA-256 of the password in hex
  };

  std::vector<Account> accounts_;
  std::vector<ScryptCost> costs_;  // each distinct cost of the accounts' hashes
};

}  // namespace banyan::dashboard
