// Durability: a server that is about to lead has its copy of the data in its own files. Once the
// old primary follows it, a crash before that would empty both.
//
// Threads   The caller's, which waits.
// Failure   Result, with the last warnings of the server's log if that can be read.
#pragma once

#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

// After a full synchronisation: until the append-only file has the new data, or a snapshot has them
// if the server has only save points.
Result<> wait_until_durable(doctor::RemoteServer& replica);

// While writes are held back: the files of `replica` are still complete. `before` is the INFO of
// `primary` from before wait_until_durable().
Result<> check_still_durable(doctor::RemoteServer& primary, doctor::RemoteServer& replica,
                             const doctor::Fields& before);

}  // namespace banyan::takeover
