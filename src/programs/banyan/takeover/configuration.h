// The configuration of our server, made of that of a running Redis.
//
// Threads   None.
// Failure   Result, with the setting that this server cannot take.
#pragma once

#include <span>

#include "programs/banyan/doctor/target.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::takeover {

struct Configuration {
  std::string text;                // of the file, with all that differs from the defaults
  std::string socket;              // where the new server is reached before it has a port
  std::string password;            // of both servers
  std::string users_to, users;     // the ACL file and its text, if Redis has one
  std::vector<std::string> notes;  // what a person should know of it
};

// The name and the rules in a line of ACL LIST.
std::vector<std::string> words_of_user(const std::string& line);

// `redis` is what its file says, `running` what it says itself (CONFIG GET *): settings may have
// been changed since the start, and so may `users`, the lines of ACL LIST. The server begins as a
// replica, without a port.
Result<Configuration> make_configuration(Files& files, const doctor::Target& redis,
                                         const doctor::Fields& running,
                                         std::span<const std::string> users,
                                         const Options& options);

// For the way back: the settings of both servers whose values differ, with those of ours.
doctor::Fields changed_settings(const doctor::Target& redis, const doctor::Fields& running,
                                const doctor::Fields& ours);

// For the screen: passwords are left out.
std::string without_secrets(const std::string& text);

}  // namespace banyan::takeover
