// MovedKeys: files with the keys that MIGRATE has taken out of migrating slots, as commands
// that restore them. MIGRATE deletes a key at once, and this node may persist that before the
// target persists the key.
//
// Invariants   A file is removed when the new owners of all its slots have saved them
//              (protocols/cluster/departures.h). If that is in doubt, as it is after a restart, it
//              becomes a file of dropped writes.
// Threads      The main worker's; the files are written in the background.
// Failure      If a file cannot be written, that is logged and the keys move anyway, because moving
//              them may be the remedy for a full disk.
#pragma once

#include <list>
#include <set>

#include "node/cluster/slot_migration/membership.h"
#include "node/migration/migration.h"
#include "protocols/cluster/departures.h"

namespace banyan::node {

class MovedKeys {
 public:
  explicit MovedKeys(Membership& member) : member_(member), node_(member.node()) {}

  void start();
  // Calls `go_on` when the keys may be deleted.
  void add(LeavingKeys keys, Task go_on);
  void tick();
  cluster::SlotSet slots() const;

 private:
  class Output;
  struct Part {
    std::shared_ptr<Output> output;
    cluster::Departures departures{};
    std::size_t bytes = 0;
    bool is_in_doubt = false;
  };
  std::string prefix() const;
  void close(const std::shared_ptr<Output>& output, bool is_needed);

  Membership& member_;
  Node& node_;
  std::list<Part> parts_;
  std::set<std::weak_ptr<void>, std::owner_less<>> unfinished_;  // values, in the last part
  std::size_t unsynced_bytes_ = 0;
};

}  // namespace banyan::node
