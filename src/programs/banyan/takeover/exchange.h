// Exchange: two servers on one machine swap roles without losing an acknowledged write. At first
// the primary has the port that clients know, and the other server is its replica.
//
//   1  The primary pauses writes until the replica has all of them.
//   2  The replica is promoted. It does not have the clients' port yet.
//   3  The old primary gives up its port and becomes a replica.
//   4  The new primary opens the port, and the clients are disconnected so that they reconnect.
//
// Invariants   The two servers never accept writes at the same time: the replica is read-only, and
//              a setting of `replica-read-only no` moves to the new primary.
//              If anything fails before step 4 has succeeded, all steps are undone. If this program
//              dies, the old primary resumes writes by itself after kPause, unless it has already
//              given up its port (one command before step 4).
// Threads      The calling thread waits.
// Failure      After an error the old primary serves again, or the error says that it could not be
//              restored.
#pragma once

#include <functional>

#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

struct Side {
  doctor::RemoteServer& server;
  // The ports that it may move to when it gives up the clients' port. It takes the first free one.
  std::vector<std::uint16_t> other_ports;
};

inline constexpr std::chrono::seconds kPause{30};

// Returns the port that the old primary has now.
// `verify` runs after step 1, and may refuse.
Result<std::uint16_t> exchange(Side primary, Side replica, std::uint16_t port,
                               const std::function<Result<>()>& verify = {});

// Waits until `server` is linked to its primary and has all data. Fails if it makes no progress.
// `may_go_on` is called while it waits, and may end the wait with an error.
Result<> wait_until_it_follows(doctor::RemoteServer& server,
                               const std::function<Result<>()>& may_go_on = {});

// Makes `replica` take a full synchronisation, and waits for it. This is the only way to be sure
// that a Redis has all data, because it skips writes that it cannot run, and forgets at a restart
// that it did. Returns its INFO from before the synchronisation.
Result<doctor::Fields> copy_afresh(doctor::RemoteServer& primary, doctor::RemoteServer& replica);

}  // namespace banyan::takeover
