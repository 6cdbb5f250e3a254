// The server that the user means, given by its address or by its configuration file. The file also
// supplies the password and the certificates.
//
// Threads   It does not use threads.
// Failure   An error is returned if the file cannot be read or parsed, or the address is invalid.
#pragma once

#include "config/command_line.h"
#include "programs/banyan/doctor/remote_server.h"

namespace banyan::doctor {

enum class Modules : std::uint8_t { refused, skipped };  // the lines of a file that concern them

struct Target {
  Access access{};
  std::string service{};    // its systemd unit, if it is a service of the package
  config::Loaded loaded{};  // `config_file` is empty if only the address is known
};

// `word` is FILE.conf, HOST:PORT, PORT, or the path of a socket. If the server's own password is
// not known, $REDISCLI_AUTH is used, as redis-cli does.
Result<Target> target_of(Files& files, const std::string& word);
Result<Target> target_of_file(Files& files, const std::string& path,
                              Modules modules = Modules::refused);
std::string password_from_environment();  // $REDISCLI_AUTH
// Configures TLS for connections to this server, if it requires TLS.
Result<> prepare_tls(Env& env, const Target& target);

}  // namespace banyan::doctor
