#include "node/clients/client_memory.h"

#include <algorithm>
#include <vector>

#include "node/clients/all_workers.h"
#include "node/clients/metrics.h"
#include "node/clients/worker.h"
#include "node/node.h"

namespace banyan::node {

namespace {

// With less, nobody could tell the node to allow more.
constexpr std::uint64_t kClientMemoryMin = 128UL * 1024;
constexpr Duration kFutilePause = 100ms;

bool may_evict(const Connection& connection) {
  const ClientSession& session = connection.session();
  return !connection.is_closing() && session.is_client() && !session.no_evict;
}

}  // namespace

std::uint64_t client_memory_limit(std::int64_t setting, std::int64_t memory_max) {
  const auto percent = static_cast<std::uint64_t>(setting < 0 ? -setting : 0);
  const auto all = static_cast<std::uint64_t>(memory_max);
  const std::uint64_t bytes = setting < 0 ? all / 100 * percent + all % 100 * percent / 100
                                          : static_cast<std::uint64_t>(setting);
  return bytes == 0 ? 0 : std::max(bytes, kClientMemoryMin);
}

void ClientMemory::set_limit(std::uint64_t bytes) {
  limit_ = bytes;
  futile_until_ = Instant{};
  if (bytes == 0) return;
  for (const auto& worker : node_.workers())
    for (const auto& [id, connection] : worker->connections()) connection->count_memory();
  if (is_over()) close_largest(node_.main_worker().dispatcher(), node_.main_worker().loop().now());
}

void ClientMemory::check(WorkerBase& worker) {
  const Instant now = worker.loop().now();
  if (!is_over() || now < futile_until_.load(std::memory_order_relaxed)) return;
  worker.dispatcher().change_alone([&] {
    if (is_over()) close_largest(worker.dispatcher(), now);
  });
  // The rest of this turn may need the memory that the evicted clients hold.
  for (const auto& [id, connection] : static_cast<Worker&>(worker).connections()) {
    if (!connection->session().close_asap) continue;
    connection->close();
    connection->output().release();
  }
}

// Alone on the node.
void ClientMemory::close_largest(dispatch::Dispatcher& here, Instant now) {
  std::vector<Connection*> clients;
  for (const auto& worker : node_.workers())
    for (const auto& [id, connection] : worker->connections())
      if (may_evict(*connection)) clients.push_back(connection.get());
  std::ranges::make_heap(clients, {}, &Connection::counted_bytes);
  while (is_over() && !clients.empty()) {
    std::ranges::pop_heap(clients, {}, &Connection::counted_bytes);
    node_.logger().notice(
        "Disconnecting a client because clients use more memory than maxmemory-clients allows: {}",
        describe_client(*clients.back(), now));
    kill_client(here, *clients.back());
    ++node_.metrics().clients_evicted;
    clients.pop_back();
  }
  if (!is_over()) return;
  node_.logger().warning(
      "Clients still use more memory than maxmemory-clients allows, but none of the remaining "
      "clients may be evicted.");
  futile_until_ = now + kFutilePause;
}

}  // namespace banyan::node
