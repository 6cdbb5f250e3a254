// The users of a deployment as its servers and Sentinels have them.
//
// Vocabulary   An *account* is a user with the hashes of all passwords that are accepted for it.
//              Each account has one more hash, its *mark*, which is made from its rules and which
//              no known password has. The mark distinguishes our accounts from users that a person
//              has created, and changes with the described rules.
// Threads      None; pure functions.
#pragma once

#include <map>
#include <set>

#include "base/result.h"
#include "deploy/description.h"

namespace banyan::deploy {

using Hashes = std::set<std::string>;
using HashesByUser = std::map<std::string, Hashes, std::less<>>;

struct Account {
  User user;
  Hashes hashes;

  Hashes with_mark() const;
  std::vector<std::string> rules() const;  // all of them, for a user that has been reset
};

// Rules may only grant and deny: they must not change the passwords.
Result<> check_rules(const std::vector<std::string>& rules);
Hashes hashes_of(const std::vector<std::string>& passwords);

// The internal user and those of the description. `hashes` must have an entry for each. On a
// Sentinel, the users of the description may only ask where the servers are.
std::vector<Account> accounts_of(const Description& description, const HashesByUser& hashes,
                                 bool is_sentinel);
std::string acl_file_of(const std::vector<Account>& accounts);

// Whether this line of ACL LIST gives the user just the rights of the account, however it puts
// them. `has_all_channels` is what the server's acl-pubsub-default gives a selector.
bool has_rights_of(const Account& account, Bytes line, bool has_all_channels);

// Reads the lines of ACL LIST or of an ACL file. The hashes include the marks.
HashesByUser read_hashes(Bytes lines);
bool is_mark(Bytes hash);

}  // namespace banyan::deploy
