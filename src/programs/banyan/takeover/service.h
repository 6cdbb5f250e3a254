// Our server as a process: started and stopped through systemd where the package's unit runs it,
// directly elsewhere.
//
// Threads   The caller's, which waits.
// Failure   Result.
#pragma once

#include "programs/banyan/doctor/remote_server.h"
#include "programs/banyan/takeover/options.h"

namespace banyan::takeover {

bool is_run_by_systemd(const Options& options);
Result<> start_server(const Options& options);
// Also whenever the machine starts, from now on.
Result<> start_at_boot(const Options& options);
// A unit of systemd would start it again after SHUTDOWN.
std::string line_that_ends_redis(std::int64_t process, std::uint16_t port);
Result<> wait_until_it_answers(doctor::RemoteServer& server);
// Returns when it has ended. Fine if none runs.
Result<> stop_server(const Options& options, doctor::RemoteServer& server);

}  // namespace banyan::takeover
