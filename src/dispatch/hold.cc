#include "dispatch/hold.h"

#include "commands/linked_keys.h"

namespace banyan::dispatch {

Hold Holds::lock(const store::LockSet& set) {
  if (!keyspace_.is_threaded()) return Hold::locks;
  CHECK(held_.empty());
  held_ |= set;
  lock_held();
  return Hold::locks;
}

void Holds::lock_partitions_of(const Request& request) {
  CHECK(held_.empty());
  batch_.add_locks(request, held_);
  lock_held();
}

// Taking more locks first releases those that are held. The links may change meanwhile, so they are
// read again until the held locks cover them.
Hold Holds::lock_with_links(const Request& request, const commands::Context& context,
                            unsigned database) {
  (void)lock(request);
  while (commands::links_need_locks(keyspace_)) {
    store::LockSet needed = held_;
    add_linked_locks(context, database, *request.found.spec, batch_.keys(request), needed);
    if (needed.size() == held_.size()) break;
    keyspace_.unlock(held_);
    held_ = needed;
    lock_held();
  }
  return Hold::locks;
}

// Each round adds a partition, so there are few rounds. At the end, every client that waits in a
// held partition needs only held partitions.
void Holds::lock_held() {
  keyspace_.lock(held_);
  while (serving_locks_.any()) {
    const store::LockSet all = serving_locks_.with_reach(held_);
    if (all.size() == held_.size()) return;
    keyspace_.unlock(held_);
    held_ = all;
    keyspace_.lock(held_);
  }
}

Hold Holds::read(const Request& request, bool may_share) {
  // A union or an intersection, even of two, lasts longer than locks cost.
  const bool is_long =
      request.key_count > 1 && !has(request.found.spec->flags, commands::Flag::fast);
  const bool may_be_many = request.key_count > kFewPartitions || request.reads_any_key;
  if (!may_share || !keyspace_.is_threaded() || (!is_long && !may_be_many)) return lock(request);
  const store::LockSet set = batch_.locks(request);
  if ((is_long || set.size() > kFewPartitions) && keyspace_.begin_shared(worker_, set))
    return Hold::shared;
  return lock(set);
}

void Holds::release(Hold hold) {
  switch (hold) {
    case Hold::nothing:
    case Hold::group:  // which releases its locks itself
      return;
    case Hold::locks:
      return unlock();
    case Hold::alone:
      return gate_.leave_alone(worker_);
    case Hold::shared:
      return keyspace_.end_shared(worker_);
  }
}

}  // namespace banyan::dispatch
