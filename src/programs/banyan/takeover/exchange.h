// Exchange: two servers on one machine change places. The primary has the port that clients know,
// and the other one follows it; afterwards it is the other way round, and no acknowledged write is
// missing.
//
//   1  the primary holds back writes, until the replica has all of them
//   2  the replica leads; it has no port that clients know
//   3  the primary gives up its port, and follows
//   4  the new primary opens the port, and clients are sent to it
//
// Invariants   Never do both take writes: the one that follows is read-only, and a setting of
//              `replica-read-only no` moves to the one that leads.
//              Until step 4 has succeeded everything is taken back when
//              something fails; should this program die, the old primary goes on by itself after
//              kPause, unless it has given up its port already (one command before step 4).
// Threads      The caller's.
// Failure      Result: the old primary serves again, or the error says that it could not be told.
#pragma once

#include <functional>

#include "programs/banyan/doctor/remote_server.h"

namespace banyan::takeover {

struct Side {
  doctor::RemoteServer& server;
  // Ports that it may use instead of the one that clients know, the first one that is free.
  std::vector<std::uint16_t> other_ports;
};

inline constexpr std::chrono::seconds kPause{30};

// Returns the port that the old primary has now.
// `verify` runs after step 1, and may refuse.
Result<std::uint16_t> exchange(Side primary, Side replica, std::uint16_t port,
                               const std::function<Result<>()>& verify = {});

// Until `server` follows its primary and has all data; fails when it makes no progress.
// `may_go_on` is asked while it does not follow, and may refuse.
Result<> wait_until_it_follows(doctor::RemoteServer& server,
                               const std::function<Result<>()>& may_go_on = {});

// Makes `replica` take a full synchronisation, and waits for it. Nothing else shows that a Redis
// has all data: it skips writes that it cannot run, and a restart makes it forget that it did.
// Returns its INFO from before.
Result<doctor::Fields> copy_afresh(doctor::RemoteServer& primary, doctor::RemoteServer& replica);

}  // namespace banyan::takeover
