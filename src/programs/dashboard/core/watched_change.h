// WatchedChange: changes a key if all of it is still as the user has seen it.
//
// How it works  A script would hold the server for too long if it compared a whole page. Instead,
//               the dashboard sends WATCH, reads and compares the page itself, and then runs the
//               change in a transaction. It starts again if a client touches the key in between.
// Threads       The event loop's thread.
// Failure       The server's error, or kKeyChanged after kWatchAttemptsMax aborted transactions.
#pragma once

#include <functional>
#include <optional>

#include "programs/dashboard/core/key_reader.h"

namespace banyan::dashboard {

inline constexpr int kWatchAttemptsMax = 5;

struct WatchedChange {
  Home home;
  std::string key;
  std::function<bool(const Page& page)> is_as_seen;
  client::Words change;  // a reply of 0 means that it has not changed the key
  // Set this unless the change is a guarded_script(). In sharded groups, the SlotMap is then
  // watched too.
  bool needs_guard = false;
  // Redis refuses every transaction at maxmemory. A change that frees memory is then sent on its
  // own, directly after the comparison.
  bool frees_memory = false;
  bool is_careful = false;  // as in PageRequest
  // Receives no page if the change was made, and otherwise the page that differs.
  std::function<void(const Result<std::optional<Page>>& different)> on_end;
};

void run_watched(Caller& caller, WatchedChange change);

}  // namespace banyan::dashboard
