// ServingLocks: the locks that are needed to serve the clients that wait for keys, so that a writer
// of a key can take them before it begins.
//
// Vocabulary   A waiting client's *awaited* partitions are those of the keys it waits for; its
//              command *needs* these and those of all its other keys (BLMOVE's destination).
// Invariants   The *reach* of partition p is the union of the other partitions that the clients
//              need which wait for a key of p. An empty reach takes no memory.
// Threads      A partition's part: under its lock. any(): a thread that has locked a partition sees
//              all clients that wait there.
#pragma once

#include <array>
#include <memory>

#include "base/check.h"
#include "data/store/interest.h"
#include "data/store/lock_set.h"

namespace banyan::dispatch {

class ServingLocks {
 public:
  void add(const store::LockSet& awaited, const store::LockSet& needed) {
    for_each_pair(awaited, needed, [](std::unique_ptr<Reach>& reach, unsigned other) {
      if (reach == nullptr) reach = std::make_unique<Reach>();
      if (reach->clients[other]++ == 0) reach->partitions.add(other);
    });
    clients_.raise();
  }
  void remove(const store::LockSet& awaited, const store::LockSet& needed) {
    for_each_pair(awaited, needed, [](std::unique_ptr<Reach>& reach, unsigned other) {
      CHECK(reach != nullptr && reach->clients[other] > 0);
      if (--reach->clients[other] == 0) reach->partitions.remove(other);
      if (reach->partitions.empty()) reach.reset();
    });
    clients_.lower();
  }

  bool any() const { return clients_.any(); }
  // The next two require that the partitions are locked.
  bool has_reach(unsigned partition) const { return reaches_[partition] != nullptr; }
  // `held`, and what serving clients that wait there takes.
  store::LockSet with_reach(const store::LockSet& held) const {
    store::LockSet all = held;
    held.for_each([&](unsigned partition) {
      if (has_reach(partition)) all |= reaches_[partition]->partitions;
    });
    return all;
  }

 private:
  struct Reach {
    store::LockSet partitions;
    std::array<std::uint32_t, store::kPartitionsMax> clients{};  // how many need each partition
  };

  template <class Fn>
  void for_each_pair(const store::LockSet& awaited, const store::LockSet& needed, const Fn& fn) {
    awaited.for_each([&](unsigned partition) {
      needed.for_each([&](unsigned other) {
        if (other != partition) fn(reaches_[partition], other);
      });
    });
  }

  store::Interest clients_;
  std::array<std::unique_ptr<Reach>, store::kPartitionsMax> reaches_;
};

}  // namespace banyan::dispatch
