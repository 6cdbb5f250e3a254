#include "node/cluster/slot_sizes.h"

#include "node/clients/worker.h"

namespace banyan::node {
namespace {

constexpr int kBucketsAtOnce = 32;
constexpr std::size_t kSamples = 5;  // of what a value does not count as it changes

}  // namespace

void SlotSizes::step() {
  const Worker::Inside inside(node_.main_worker());
  const Loop& loop = node_.main_worker().loop();
  bytes_.resize(kClusterSlots);
  const cluster::Slot first = slot_;
  const Instant end = loop.precise_now() + kSlice;
  do {
    look();
  } while (loop.precise_now() < end && (slot_ != first || bucket_ != 0 || database_ != 0));
}

void SlotSizes::look() {
  const store::Keyspace& keyspace = node_.keyspace();
  node_.main_worker().dispatcher().change(store::lock_of_table(slot_), [&] {
    const store::Table& table = keyspace.database(database_).table(slot_);
    const bool is_empty = table.size() == 0;
    for (int i = 0; i < kBucketsAtOnce && !is_empty && bucket_ < table.bucket_count(); ++i)
      table.visit_bucket(bucket_++, false, [&](store::Entry& entry) {
        sum_ += entry.memory_bytes(kSamples) + (entry.is_cold() ? entry.cold().place.size : 0);
      });
    if (!is_empty && bucket_ < table.bucket_count()) return;
    bucket_ = 0;
    if (++database_ < keyspace.database_count()) return;
    database_ = 0;
    bytes_[slot_] = std::exchange(sum_, 0);
    slot_ = static_cast<cluster::Slot>((slot_ + 1) % kClusterSlots);
  });
}

}  // namespace banyan::node
