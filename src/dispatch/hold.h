// Holds: what protects a command while it runs, so that no other thread changes what it reads or
// sees its half-made changes: the locks of its keys' partitions, shared reads of them, or the gate
// alone. (Rules R1 and R2 in docs/ARCHITECTURE.md.)
//
// Invariants   Locks always include those that are needed to serve the clients that wait for keys
//              there (serving_locks.h). Before the caller releases a hold, it reports its changes
//              to all that must know them. A worker that holds locks takes no second hold.
// Threads      One per worker, inside the gate. alone() leaves the gate while it waits, so
//              everything may have changed when it returns.
#pragma once

#include "dispatch/batch.h"
#include "dispatch/shared.h"

namespace banyan::dispatch {

enum class Hold : std::uint8_t { nothing, locks, alone, shared, group };  // see write_group.h

class Holds {
 public:
  // The requests that the functions take are those of `batch`.
  Holds(Shared& shared, const Batch& batch, unsigned worker)
      : keyspace_(shared.keyspace),
        gate_(shared.gate),
        serving_locks_(shared.interest.serving_locks()),
        batch_(batch),
        worker_(worker) {}

  Hold lock(const Request& request) {
    if (keyspace_.is_threaded()) lock_partitions_of(request);
    return Hold::locks;
  }
  Hold lock(const store::LockSet& set);
  // For a command with Flag::follows_links.
  Hold lock_with_links(const Request& request, const commands::Context& context, unsigned database);
  // Adds the lock of one partition to those that are held, unless that would mean waiting or need
  // more locks.
  bool try_add(unsigned partition) {
    if (held_.contains(partition)) return true;
    if (!keyspace_.try_lock(partition)) return false;
    const bool suffices = !serving_locks_.any() || !serving_locks_.has_reach(partition);
    suffices ? held_.add(partition) : keyspace_.unlock(store::LockSet(partition));
    return suffices;
  }
  Hold alone() {
    gate_.enter_alone(worker_);
    return Hold::alone;
  }
  // Of a command that changes nothing: beside others, where that pays. `may_share`: no locks are
  // needed for other reasons.
  Hold read(const Request& request, bool may_share);
  void release(Hold hold);
  // The same as release(Hold::locks).
  void unlock() {
    if (held_.empty()) return;
    keyspace_.unlock(held_);
    held_.clear();
  }

 private:
  void lock_partitions_of(const Request& request);
  void lock_held();

  store::Keyspace& keyspace_;
  store::Gate& gate_;
  const ServingLocks& serving_locks_;
  const Batch& batch_;
  unsigned worker_;
  store::LockSet held_;  // always empty if there is only one worker
};

}  // namespace banyan::dispatch
