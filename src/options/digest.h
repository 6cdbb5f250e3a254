// The digest of a program's options. A proxy and a backup program report theirs, so that
// `banyan deploy` can tell whether they run with the options that it has rendered.
//
// Invariants   Passwords are left out, because clients can see the digest.
// Threads      None; a pure function.
#pragma once

#include <string>

#include "options/table.h"

namespace banyan::options {

// `words` are the arguments, with the contents of an options file in place of its name.
std::string digest_of(Words words);

}  // namespace banyan::options
