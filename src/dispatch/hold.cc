#include "dispatch/hold.h"

namespace banyan::dispatch {

// Each round adds a partition, so there are few rounds. At the end, every client that waits in a
// held partition needs only held partitions.
store::LockSet Holds::lock_more(store::LockSet held) {
  if (!keyspace_.is_threaded()) return held;
  while (true) {
    const store::LockSet all = serving_locks_.with_reach(held);
    if (all == held) return held;
    keyspace_.unlock(held);
    keyspace_.lock(all);
    held = all;
  }
}

Hold Holds::read(const Request& request, bool may_share) {
  // A union or an intersection, even of two, lasts longer than locks cost.
  const bool is_long =
      request.key_count > 1 && !has(request.found.spec->flags, commands::Flag::fast);
  const auto partitions = static_cast<std::size_t>(std::popcount(request.locks));
  if (may_share && (is_long || partitions > kFewPartitions) &&
      keyspace_.begin_shared(worker_, request.locks))
    return {.kind = Hold::Kind::shared, .locks = request.locks};
  return lock(request.locks);
}

void Holds::release(const Hold& hold) {
  switch (hold.kind) {
    case Hold::Kind::nothing:
    case Hold::Kind::group:  // which releases its locks itself
      return;
    case Hold::Kind::locks:
      return keyspace_.unlock(hold.locks);
    case Hold::Kind::alone:
      return gate_.leave_alone(worker_);
    case Hold::Kind::shared:
      return keyspace_.end_shared(worker_);
  }
}

}  // namespace banyan::dispatch
