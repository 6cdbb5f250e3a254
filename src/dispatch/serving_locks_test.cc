#include "dispatch/serving_locks.h"

#include <gtest/gtest.h>

namespace banyan::dispatch {
namespace {

const store::LockSet kA(0), kB(64), kC(65), kD(1023);

TEST(ServingLocks, are_those_of_all_clients_that_wait_in_held_partitions) {
  ServingLocks locks;
  EXPECT_FALSE(locks.any());
  EXPECT_EQ(locks.with_reach(kA | kD), kA | kD);
  locks.add(kA, kA | kB);       // BLMOVE a b
  locks.add(kB | kC, kB | kC);  // BLPOP b c
  EXPECT_TRUE(locks.any());
  EXPECT_EQ(locks.with_reach(kA), kA | kB);
  EXPECT_EQ(locks.with_reach(kA | kB), kA | kB | kC)
      << "serving the first client may serve the second";
  EXPECT_EQ(locks.with_reach(kD), kD) << "no client waits there";
}

TEST(ServingLocks, are_needed_until_the_last_waiting_client_is_gone) {
  ServingLocks locks;
  locks.add(kA, kA | kB);
  locks.add(kA, kA | kB);
  locks.remove(kA, kA | kB);
  EXPECT_EQ(locks.with_reach(kA), kA | kB);
  locks.remove(kA, kA | kB);
  EXPECT_EQ(locks.with_reach(kA), kA);
  EXPECT_FALSE(locks.has_reach(0));
  EXPECT_FALSE(locks.any());
}

}  // namespace
}  // namespace banyan::dispatch
