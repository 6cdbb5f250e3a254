// Builds the configuration of Banyan's server from that of a running Redis.
//
// Threads   It does not use threads.
// Failure   An error names the setting that Banyan cannot accept.
#pragma once

#include <span>

#include "programs/banyan/doctor/target.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::takeover {

struct Configuration {
  std::string text;                // the file, with all settings that differ from the defaults
  std::string socket;              // where the new server is reached before it has a port
  std::string password;            // of both servers
  std::string users_to, users;     // the path and text of the ACL file, if Redis has one
  std::vector<std::string> notes;  // remarks for the operator
};

// The name and the rules in a line of ACL LIST.
std::vector<std::string> words_of_user(const std::string& line);

// `redis` has the settings from the file, `running` those from CONFIG GET *, and `users` the lines
// of ACL LIST. Settings and users may have been changed since the start. The new server starts as a
// replica, without a port.
Result<Configuration> make_configuration(Files& files, const doctor::Target& redis,
                                         const doctor::Fields& running,
                                         std::span<const std::string> users,
                                         const Options& options);

// For --back: returns the settings that both servers have and whose values differ, with Banyan's
// values.
doctor::Fields changed_settings(const doctor::Target& redis, const doctor::Fields& running,
                                const doctor::Fields& ours);

// Returns the configuration for display, without passwords.
std::string without_secrets(const std::string& text);

}  // namespace banyan::takeover
