// A file that holds passwords, one in each line. Blanks around a password and empty lines do not
// count, so it does not matter how an editor has saved the file.
//
// Threads   None.
// Failure   The error names the file. A file without a password is an error, because an empty
//           password would leave a server open.
#pragma once

#include <string>
#include <vector>

#include "base/files.h"

namespace banyan {

std::vector<std::string> split_passwords(Bytes text);
Result<std::vector<std::string>> read_passwords(Files& files, const std::string& path);
// Returns the first of them, which is the one that a program uses.
Result<std::string> read_password(Files& files, const std::string& path);

}  // namespace banyan
