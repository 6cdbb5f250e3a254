// KeyHome: finds the primary that holds a key, and recognises replies that say it is elsewhere.
//
// Vocabulary   The *place* of a key is its slot or, in a deployment without slots, the number of
//              its group in the Survey. A key keeps its place through failovers and slot moves.
// Invariants   In sharded groups, the dashboard's own keys and the keys of closed slots have no
//              home, so nothing reads or changes them.
// Threads      None; pure functions.
// Failure      The error says why there is no home at the moment.
#pragma once

#include <optional>
#include <string>

#include "operations/caller.h"
#include "operations/survey.h"
#include "programs/dashboard/core/operations.h"

namespace banyan::dashboard {

// The texts of the two errors after which the same request may succeed.
inline constexpr Bytes kSlotMoves = "The slot of this key is being moved. Try again.";
inline constexpr Bytes kKeyChanged = "The key has changed in the meantime.";

struct Home {
  Destination server;
  // In sharded groups, the version of the SlotMap according to which the server holds the key.
  std::optional<std::uint64_t> map_version = {};
  bool is_banyan = false;
};

struct Homes {
  const Survey& survey;
  const topology::SlotMap* map;  // null unless the groups are sharded
  std::int64_t database;

  // `group` is the name of the key's group. It is needed if there are several without slots.
  Result<Home> of_key(Bytes key, Bytes group) const;
  Result<Home> of_place(std::size_t place) const;
};

// Returns the EVAL command for a script. In sharded groups, the script fails with MOVED unless its
// server has the same SlotMap, because a slot move would not carry over a later change. The guard
// appends one key and one argument.
client::Words guarded_script(const Home& home, Bytes script, client::Words keys,
                             const client::Words& arguments);

// Turns an error reply into an error. Redirections become kSlotMoves, and WRONGTYPE kKeyChanged.
Result<> check_reply(const resp::Value& reply);

}  // namespace banyan::dashboard
