// The settings whose passwords can come from files: requirepass and masterauth.
//
// Invariants   A password that has a file is never written to the configuration file, so the next
//              start takes it from its own file again.
// Threads      None.
// Failure      The error names the setting and the file, and never the password.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "config/settings.h"

namespace banyan::config {

// Reads the files at the start. A relative name counts from `directory`, and is made absolute.
Result<> load_password_files(Files& files, const std::string& directory, Settings& settings);
// Reads the files again, and returns the settings whose passwords differ, with their new values.
Result<std::vector<std::pair<std::string, std::string>>> changed_passwords(Files& files,
                                                                           Settings settings);
Settings without_passwords_of_files(Settings settings);
// Returns the file of the setting with this name, or an empty text.
std::string password_file_of(Bytes name, Settings settings);

}  // namespace banyan::config
