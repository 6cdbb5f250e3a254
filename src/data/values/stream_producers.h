// StreamProducers: what a stream remembers of XADD IDMP, so that a producer can repeat a request
// without adding a second entry.
//
// Vocabulary   A *producer* gives each of its messages a *name* (Redis calls it an idempotent ID).
//              A *record* says which entry the message became.
// Invariants   A producer has at most Limits::size records, and loses the oldest first. A record
//              counts until Limits::seconds after the time in its entry's ID. Later additions free
//              the memory of expired records.
// Threads      None.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>

#include "base/bytes.h"
#include "base/time.h"
#include "data/values/stream_id.h"

namespace banyan::values {

class StreamProducers {
 public:
  struct Limits {
    static constexpr std::uint64_t kSecondsMax = 86'400, kSizeMax = 10'000;
    std::uint64_t seconds = 0, size = 0;
    bool operator==(const Limits&) const = default;
  };
  struct Record {
    std::string name;
    StreamId id;
  };
  struct Producer {
    std::deque<Record> records;  // the oldest first
    std::map<std::string, StreamId, std::less<>> by_name;
  };
  using Producers = std::map<std::string, Producer, std::less<>>;

  explicit StreamProducers(Limits limits) : limits_(limits) {}

  Limits limits() const { return limits_; }
  // Forgets all records, as Redis does.
  void set_limits(Limits limits);

  std::optional<StreamId> find(Bytes producer, Bytes name, UnixMs now) const;
  // Replaces a record with the same name.
  void remember(Bytes producer, Bytes name, StreamId id);
  // Takes time at most once per second.
  void forget_expired(UnixMs now);
  bool has_expired(StreamId id, UnixMs now) const;

  const Producers& all() const { return producers_; }
  std::size_t memory_bytes() const;

  std::uint64_t added = 0, duplicates = 0;  // messages, since the first one

 private:
  Limits limits_;
  Producers producers_;
  UnixMs swept_at_ = 0;
};

// The name that IDMPAUTO gives to a message: the same as in Redis, for any order of the pairs.
std::string name_by_content(std::span<const Bytes> pairs);

}  // namespace banyan::values
