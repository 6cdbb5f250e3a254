// Starts and stops Banyan's server process. This goes through systemd if the package's unit runs
// the server, and is done directly otherwise.
//
// Threads   The calling thread waits.
// Failure   Errors are returned to the caller.
#pragma once

#include "programs/banyan/doctor/remote_server.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::takeover {

bool is_run_by_systemd(const Options& options);
Result<> start_server(const Options& options);
// Enables the service, so that it also starts whenever the machine boots.
Result<> start_at_boot(const Options& options);
// Returns the shell command that stops Redis. If Redis runs as a systemd unit, the command disables
// the unit, because systemd would start it again after SHUTDOWN.
std::string command_to_stop_redis(std::int64_t process, std::uint16_t port);
Result<> wait_until_it_answers(doctor::RemoteServer& server);
// Returns when the server has exited. It is not an error if none is running.
Result<> stop_server(const Options& options, doctor::RemoteServer& server);

}  // namespace banyan::takeover
