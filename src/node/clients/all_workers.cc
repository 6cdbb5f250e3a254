#include "node/clients/all_workers.h"

#include <algorithm>

#include "node/clients/worker.h"

namespace banyan::node {

std::uint64_t count_changes(Node& node) {
  std::uint64_t sum = 0;
  for (const auto& worker : node.workers()) sum += worker->dispatcher().stats().dirty;
  return sum;
}

std::vector<Loop*> loading_helpers(Node& node) {
  std::vector<Loop*> helpers;
  const std::size_t count =
      std::min<std::size_t>(node.env().cpu_count() - 1, node.workers().size());
  for (std::size_t i = 0; i < count; ++i) helpers.push_back(&node.workers()[i]->loop());
  return helpers;
}

std::vector<Loop*> applying_helpers(Node& node) {
  std::vector<Loop*> helpers;
  const std::size_t count = std::min<std::size_t>(node.env().cpu_count(), node.workers().size());
  for (std::size_t i = 1; i < count; ++i) helpers.push_back(&node.workers()[i]->loop());
  return helpers;
}

void end_waiting(Node& node) {
  for (const auto& worker : node.workers())
    for (const auto& [id, connection] : worker->connections())
      (void)node.main_worker().dispatcher().waiting().end(connection->session(),
                                                          dispatch::WaitEnd::demoted);
}

void send_clients_away(Node& node) {
  node.main_worker().alone([&] {
    for (const auto& worker : node.workers())
      for (const auto& [id, connection] : worker->connections())
        if (!connection->session().close_asap)
          kill_client(node.main_worker().dispatcher(), *connection);
  });
}

void redirect_clients(Node& node) {
  for (const auto& worker : node.workers()) {
    for (const auto& [id, connection] : worker->connections())
      node.main_worker().dispatcher().waiting().redirect(connection->session());
    worker->loop().post([&w = *worker] {
      const Worker::Inside inside(w);
      w.dispatcher().message_delivery().leave_channels_elsewhere();
    });
  }
}

void retry_paused_clients(Node& node) {
  for (const auto& worker : node.workers())
    worker->loop().post([&w = *worker] { w.retry_paused(); });
}

void kill_client(dispatch::Dispatcher& here, Connection& client) {
  client.session().close_asap = true;
  client.count_memory();
  here.withdraw(client.session(), client.worker().dispatcher());
  auto& worker = static_cast<Worker&>(client.worker());
  worker.loop().post([&worker, id = client.session().id] {
    const Worker::Inside inside(worker);
    if (Connection* found = worker.find(id)) found->close();
  });
}

}  // namespace banyan::node
