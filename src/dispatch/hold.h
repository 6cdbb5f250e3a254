// Holds: what protects a command while it runs, so that no other thread changes what it reads or
// sees its half-made changes: the locks of its keys' partitions, shared reads of them, or the gate
// alone. (Rules R1 and R2 in docs/ARCHITECTURE.md.)
//
// Invariants   Locks always include those that are needed to serve the clients that wait for keys
//              there (serving_locks.h). Before the caller releases a hold, it reports its changes
//              to all that must know them.
// Threads      One per worker, inside the gate. alone() leaves the gate while it waits, so
//              everything may have changed when it returns.
#pragma once

#include "dispatch/batch.h"
#include "dispatch/shared.h"

namespace banyan::dispatch {

struct Hold {
  enum class Kind : std::uint8_t { nothing, locks, alone, shared, group };  // see write_group.h
  Kind kind = Kind::nothing;
  store::LockSet locks = 0;
};

class Holds {
 public:
  Holds(Shared& shared, unsigned worker)
      : keyspace_(shared.keyspace),
        gate_(shared.gate),
        serving_locks_(shared.interest.serving_locks()),
        worker_(worker) {}

  Hold lock(store::LockSet set) {
    keyspace_.lock(set);
    if (serving_locks_.any()) [[unlikely]]
      set = lock_more(set);
    return {.kind = Hold::Kind::locks, .locks = set};
  }
  // Adds the lock of one partition to `held`, unless that would mean waiting or need more locks.
  bool try_add(store::LockSet& held, store::LockSet one) {
    if ((held & one) != 0) return true;
    if (!keyspace_.try_lock(one)) return false;
    const bool suffices = !serving_locks_.any() || serving_locks_.with_reach(one) == one;
    suffices ? void(held |= one) : keyspace_.unlock(one);
    return suffices;
  }
  Hold alone() {
    gate_.enter_alone(worker_);
    return {.kind = Hold::Kind::alone};
  }
  // Of a command that changes nothing: beside others, where that pays. `may_share`: no locks are
  // needed for other reasons.
  Hold read(const Request& request, bool may_share);
  void release(const Hold& hold);

 private:
  store::LockSet lock_more(store::LockSet held);

  store::Keyspace& keyspace_;
  store::Gate& gate_;
  const ServingLocks& serving_locks_;
  unsigned worker_;
};

}  // namespace banyan::dispatch
