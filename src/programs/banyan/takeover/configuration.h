// The configuration of our server, made of that of a running Redis.
//
// Threads   None.
// Failure   Result, with the setting that this server cannot take.
#pragma once

#include "programs/banyan/doctor/target.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::takeover {

struct Configuration {
  std::string text;                // of the file, with all that differs from the defaults
  std::string socket;              // where the new server is reached before it has a port
  std::string password;            // of both servers
  std::string users_from;          // Redis's ACL file, if it has one
  std::string users_to;            // and where its copy belongs
  std::vector<std::string> notes;  // what a person should know of it
};

// `redis` is what its file says, `running` what it says itself (CONFIG GET *): settings may have
// been changed since the start. The server begins as a replica, without a port.
Result<Configuration> make_configuration(Files& files, const doctor::Target& redis,
                                         const doctor::Fields& running, const Options& options);

// For the screen: passwords are left out.
std::string without_secrets(const std::string& text);

}  // namespace banyan::takeover
