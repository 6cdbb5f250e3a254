// Keeps passwords out of the errors that a program prints about its command line. Errors end up in
// the journal of a service, which more people can read than its settings file.
//
// Vocabulary   A word may contain a password as the login of a URL (redis://user:password@host),
//              as the value in --name=value, or as the value of a property whose name contains
//              "pass" or "secret" (sasl.password=value).
// Threads      None; pure functions.
// Failure      Nothing fails.
#pragma once

#include <string>

#include "options/table.h"

namespace banyan::options {

inline constexpr Bytes kHidden = "***";

// Returns `text` with kHidden in the place of the password wherever it quotes one of `words`.
std::string without_passwords(Bytes text, Words words);

// Returns the line with which `program` refuses the command line `words`, including its line end.
std::string refusal(Bytes program, const Error& error, Words words);

}  // namespace banyan::options
