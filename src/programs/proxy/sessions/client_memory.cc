#include "programs/proxy/sessions/client_memory.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "programs/proxy/core/client.h"

namespace banyan::proxy {

void limit_client_memory(WorkerContext& worker) {
  using Holder = std::pair<std::size_t, Client*>;
  const std::size_t limit = worker.common().operation.memory_max;
  worker.memory().unmeasured = 0;
  std::vector<Holder> holders;
  std::size_t total = 0;
  for (const auto& pool : worker.contents().pools()) pool->counters.usage.held_bytes = 0;
  worker.contents().for_each_client([&](Client& client) {
    const std::size_t bytes = client.held_bytes();
    if (bytes == 0 || !client.connection().is_open() || client.connection().is_evicted()) return;
    holders.emplace_back(bytes, &client);
    total += bytes;
    client.login().pool().counters.usage.held_bytes += static_cast<std::int64_t>(bytes);
  });
  std::size_t total_elsewhere = 0, largest_elsewhere = 0;
  WorkerContext* other = nullptr;  // the other worker with the largest client
  for (WorkerContext* const each : worker.common().workers) {
    if (each == &worker) continue;
    total_elsewhere += each->memory().total;
    if (const std::size_t largest = each->memory().largest; largest > largest_elsewhere) {
      largest_elsewhere = largest;
      other = each;
    }
  }
  std::ranges::make_heap(holders, {}, &Holder::first);
  while (!holders.empty() && total + total_elsewhere > limit &&
         (holders.front().first >= largest_elsewhere || total > limit)) {
    const auto [bytes, client] = holders.front();
    client->connection().evict(
        fmt::format("--max-memory {} is exceeded, and this client uses the most memory ({} bytes)",
                    limit, bytes));
    total -= bytes;
    std::ranges::pop_heap(holders, {}, &Holder::first);
    holders.pop_back();
  }
  worker.memory().total = total;
  worker.memory().largest = holders.empty() ? 0 : holders.front().first;
  if (other != nullptr && total + total_elsewhere > limit)
    other->loop().post([other] { limit_client_memory(*other); });
}

}  // namespace banyan::proxy
