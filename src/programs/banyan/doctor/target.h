// Which server a person means: by its address, or by its configuration file, which also tells the
// password and the certificates.
//
// Threads   None.
// Failure   Result: the file cannot be read or is no configuration; the address is none.
#pragma once

#include "config/command_line.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::doctor {

struct Target {
  Access access{};
  std::string service{};    // its unit of systemd, if it is one of the package's
  config::Loaded loaded{};  // empty `config_file`: only the address is known
};

// `word`: FILE.conf, HOST:PORT, PORT, or the path of a socket. Where the server's own password is
// not known, $REDISCLI_AUTH is, as redis-cli does it.
Result<Target> target_of(Files& files, const std::string& word);
Result<Target> target_of_file(Files& files, const std::string& path);
// For connections to this server, if it wants them encrypted.
Result<> prepare_tls(Env& env, const Target& target);

}  // namespace banyan::doctor
