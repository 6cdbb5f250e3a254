// Parses lines of the form `user <name> <rule> ...` and `role <name> <rule> ...`, from a
// configuration file or from an ACL file (the `aclfile` setting). A role may follow its users.
//
// Threads   Pure functions.
// Failure   Errors name the file and the line. For an ACL file, all errors are reported together.
#pragma once

#include <map>

#include "config/settings.h"
#include "users/rights.h"

namespace banyan::users {

struct Definitions {
  RightsByName roles, users;
};

// Returns the words that follow "user" in a configuration line.
std::vector<std::string> words_of(Bytes name, const Rights& rights);
std::vector<std::string> words_of_role(Bytes name, const Rights& role);
Result<Definitions> read_configured(const config::Security& security, Grammar grammar);
// `path` is used only in error messages.
Result<Definitions> read_acl_file(Bytes text, Bytes path, Grammar grammar);

}  // namespace banyan::users
