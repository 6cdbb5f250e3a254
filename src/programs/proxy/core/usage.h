// Usage: what the clients of a pool have done, and how long their requests took.
//
// Vocabulary   The *server* time of a request lasts from when it was sent until its last reply was
//              read. Its *own* time is the rest of the time between the turn that read the request
//              and the writing of the reply.
// Threads      These are values.
#pragma once

#include <array>
#include <cstdint>

#include "base/time.h"

namespace banyan::proxy {

class Histogram {
 public:
  // The upper bounds of the buckets. A further bucket counts the durations above the last bound.
  static constexpr std::array<Duration, 16> kBounds = {50us,  100us, 250us,  500us, 1ms,   2500us,
                                                       5ms,   10ms,  25ms,   50ms,  100ms, 250ms,
                                                       500ms, 1s,    2500ms, 10s};

  void add(Duration length);
  Histogram& operator+=(const Histogram& other);

  std::int64_t count_at(std::size_t place) const { return counts_[place]; }
  std::int64_t count() const;
  Duration sum() const { return sum_; }

 private:
  std::array<std::int64_t, kBounds.size() + 1> counts_ = {};
  Duration sum_{};
};

struct Usage {
  std::int64_t clients = 0;  // all that have ever connected
  std::int64_t requests = 0;
  std::int64_t errors = 0;                           // error replies, from servers or the proxy
  std::int64_t held_bytes = 0, evicted_clients = 0;  // see client_memory.h
  std::int64_t servers_lost = 0, servers_ejected = 0, primaries_replaced = 0;  // see server_log.h
  Histogram own = {}, server = {};  // only with Operation::is_timed()

  Usage& operator+=(const Usage& other);
};

}  // namespace banyan::proxy
