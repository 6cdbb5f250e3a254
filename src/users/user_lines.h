// Parses lines of the form `user <name> <rule> ...`, from a configuration file or from an ACL file
// (the `aclfile` setting).
//
// Threads   Pure functions.
// Failure   Errors name the file and the line. For an ACL file, all errors are reported together.
#pragma once

#include <map>

#include "config/settings.h"
#include "users/rights.h"

namespace banyan::users {

using RightsByName = std::map<std::string, Rights, std::less<>>;

// Returns the words that follow "user" in a configuration line.
std::vector<std::string> words_of(Bytes name, const Rights& rights);
Result<RightsByName> read_configured(std::span<const config::RawLine> lines,
                                     const Grammar& grammar);
// `path` is used only in error messages.
Result<RightsByName> read_acl_file(Bytes text, Bytes path, const Grammar& grammar);

}  // namespace banyan::users
