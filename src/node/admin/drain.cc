#include "node/admin/drain.h"

#include "node/clients/worker.h"
#include "node/cluster/cluster_driver.h"
#include "node/node.h"
#include "node/replication/replication.h"

namespace banyan::node {

Drain::Duty Drain::present_duty() const {
  if (const ClusterDriver* const driver = node_.cluster_driver()) {
    if (!driver->has_started()) return Duty::none;
    const cluster::Node& self = driver->state().self();
    const cluster::Node* const owner =
        self.is_primary() ? &self : driver->state().find(self.primary);
    if (owner == nullptr || owner->slots.empty()) return Duty::none;
  }
  return node_.replication().is_replica() ? Duty::reads : Duty::writes;
}

std::size_t Drain::count_clients() const {
  std::size_t count = 0;
  node_.main_worker().alone([&] {
    for (const auto& worker : node_.workers()) count += worker->connections().size();
  });
  return count;
}

void Drain::tick() {
  const Duty duty = present_duty();
  if (duty < duty_) until_ = node_.main_worker().loop().now() + kTime;
  duty_ = duty;
}

void Drain::begin(std::size_t requesters, Task over) {
  tick();
  if (std::exchange(is_waiting_, true)) until_ = {};
  wait(requesters, std::move(over));
}

void Drain::wait(std::size_t requesters, Task over) {
  constexpr Duration kLook = 50ms;
  Loop& loop = node_.main_worker().loop();
  if (loop.now() >= until_ || count_clients() <= requesters) {
    is_waiting_ = false;
    return over();
  }
  loop.call_after(kLook, [this, requesters, over = std::move(over)]() mutable {
    wait(requesters, std::move(over));
  });
}

}  // namespace banyan::node
