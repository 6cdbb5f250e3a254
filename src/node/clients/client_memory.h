// ClientMemory: what all clients together make the node hold (maxmemory-clients). When it is more
// than the limit, the clients that use most are closed first, until it is less.
//
// Vocabulary   A client is *exempt* if it is counted and never closed: after CLIENT NO-EVICT ON,
//              and a node that sends us slots. Replicas and primaries are not counted.
// Invariants   The total is the sum of what the connections have counted. Without a limit they
//              count nothing, and pay one test of a flag.
// Threads      set_limit(): alone on the node. The rest: as ClientTotal says.
#pragma once

#include <atomic>
#include <cstdint>

#include "base/time.h"
#include "node/clients/client_total.h"

namespace banyan::dispatch {
class Dispatcher;
}

namespace banyan::node {

class Node;

class ClientMemory final : public ClientTotal {
 public:
  explicit ClientMemory(Node& node) : node_(node) {}

  // 0: none. Closes clients at once if they hold more.
  void set_limit(std::uint64_t bytes);
  void add(std::uint64_t bytes) override { total_.fetch_add(bytes, std::memory_order_relaxed); }
  void check(WorkerBase& worker) override;
  std::int64_t total() const { return static_cast<std::int64_t>(total_.load()); }

 private:
  bool is_over() const {
    return total_.load(std::memory_order_relaxed) > limit_.load(std::memory_order_relaxed);
  }
  void close_largest(dispatch::Dispatcher& here, Instant now);

  Node& node_;
  std::atomic<std::uint64_t> total_ = 0, limit_ = 0;
  std::atomic<Instant> futile_until_{};  // none but exempt clients are left
};

// maxmemory-clients in bytes: 0 = no limit.
std::uint64_t client_memory_limit(std::int64_t setting, std::int64_t memory_max);

}  // namespace banyan::node
