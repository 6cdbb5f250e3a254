// Consumer groups: the consumers that read a stream together, and the entries that were delivered
// to them and not acknowledged yet.
//
// Vocabulary   A *pending* entry is one that a consumer of the group got and has not acknowledged;
//              the entry itself may have been deleted from the stream since. A *released* entry is
//              pending for nobody (XNACK), and any consumer may claim it at once.
// Invariants   A group's pending entries are exactly those of its consumers and of released()
//              together; each has one consumer. Consumers stay where they are while they exist.
// Threads      None.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "data/values/ordered_by_id.h"
#include "data/values/stream_id.h"

namespace banyan::values {

struct StreamConsumer {
  explicit StreamConsumer(Bytes consumer_name, UnixMs now) : name(consumer_name), seen(now) {}

  std::string name;
  UnixMs seen;         // it last asked for anything
  UnixMs active = -1;  // it last got something; -1: never
  OrderedById<StreamId> pending;
};

struct StreamPending {
  static constexpr std::uint64_t kDeliveriesMax = INT64_MAX;
  void count_delivery() { deliveries += deliveries < kDeliveriesMax ? 1 : 0; }

  StreamId id;
  UnixMs delivered = 0;
  std::uint64_t deliveries = 0;
  StreamConsumer* consumer = nullptr;
  std::uint64_t turn = 0;  // orders the entries that were delivered in the same millisecond
};

class StreamGroup {
 public:
  using Consumers = std::map<Bytes, std::unique_ptr<StreamConsumer>>;  // keys view the names
  static constexpr std::int64_t kReadUnknown = -1;

  StreamGroup(StreamId last, std::int64_t read) : last_id(last), entries_read(read) {}
  StreamGroup copy() const;

  StreamId last_id;           // the last one delivered
  std::int64_t entries_read;  // how many were read since the stream began, or kReadUnknown

  const Consumers& consumers() const { return consumers_; }
  const OrderedById<StreamPending>& pending() const { return pending_; }

  StreamConsumer* find_consumer(Bytes name) const;
  // Null when it exists already.
  StreamConsumer* create_consumer(Bytes name, UnixMs now);
  // Its pending entries go with it. How many those were; nullopt when there is no such consumer.
  std::optional<std::size_t> erase_consumer(Bytes name);

  StreamPending* find_pending(StreamId id) { return pending_.find(id); }
  // Makes the entry pending for `consumer`, also if another consumer had it. Valid until the next
  // change.
  StreamPending& assign(StreamId id, StreamConsumer& consumer);
  // A pending entry from outside, in ascending order: requires an ID above all others.
  void append_pending(const StreamPending& pending);
  bool acknowledge(StreamId id);
  // The only way to change the time of delivery.
  void stamp(StreamPending& pending, UnixMs delivered);

  // Makes the entry a released one, whether it was pending or not.
  StreamPending& release(StreamId id);
  // Holds the released entries. It has no name, and is not one of consumers(). May be null.
  const StreamConsumer* released() const { return released_.get(); }
  std::size_t released_count() const { return released_ ? released_->pending.size() : 0; }
  bool is_released(const StreamPending& pending) const { return pending.consumer == released(); }
  // In the order of their release.
  std::vector<StreamId> released_ids() const;

  // The pending entries, from the longest idle on. The first call builds this index.
  using ByAge = std::map<std::pair<UnixMs, std::uint64_t>, StreamId>;
  const ByAge& by_age();

  std::size_t memory_bytes() const;

 private:
  StreamConsumer& nobody();
  void drop_from_index(const StreamPending& pending);

  Consumers consumers_;
  OrderedById<StreamPending> pending_;
  std::unique_ptr<StreamConsumer> released_;
  std::unique_ptr<ByAge> by_age_;
  std::uint64_t turns_ = 0;
};

}  // namespace banyan::values
