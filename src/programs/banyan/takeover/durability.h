// Ensures that a server has its copy of the data in its own files before it becomes the primary.
// Otherwise a crash would restart it empty, and the old primary, by then its replica, would be
// emptied too.
//
// Threads   The calling thread waits.
// Failure   An error includes the last warnings of the server's log, if that can be read.
#pragma once

#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

// After a full synchronisation, waits until the append-only file has the new data. If the server
// has only save points, it waits for a snapshot instead.
Result<> wait_until_durable(doctor::RemoteServer& replica);

// Checks, while writes are paused, that the files of `replica` are still complete. `before` is the
// INFO of `primary` from before wait_until_durable().
Result<> check_still_durable(doctor::RemoteServer& primary, doctor::RemoteServer& replica,
                             const doctor::Fields& before);

}  // namespace banyan::takeover
