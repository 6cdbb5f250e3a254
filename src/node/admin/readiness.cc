#include "node/admin/readiness.h"

#include <fmt/format.h>

#include "node/admin/shutdown.h"
#include "node/clients/worker.h"
#include "node/cluster/cluster_driver.h"
#include "node/replication/replication.h"
#include "node/search/search_driver.h"
#include "protocols/cluster/comeback.h"

namespace banyan::node {

dispatch::Service readiness_of(Node& node) {
  if (node.shutdown().is_waiting() || node.shutdown().is_saving()) {
    const Result<> ends = fail("The server is shutting down");
    return {.reads = ends, .writes = ends};
  }
  if (node.sentinel() != nullptr) return {};
  dispatch::Service service =
      dispatch::service_of(node.shared(), node.main_worker().loop().precise_now());
  if (service.reads) service.reads = node.search().readiness();
  if (const std::string& error = node.replication().dropped_writes().error(); !error.empty())
    service.reads = fail(Errc::custom, "MISCONF " + error);
  if (const std::string& awaited = node.replication().guardian().awaited(); !awaited.empty())
    service.reads = service.writes = fail(
        Errc::custom,
        "LOADING This restarted primary waits for members that are loading their data: " + awaited);
  if (const ClusterDriver* driver = node.cluster_driver(); driver != nullptr && !service.writes) {
    const std::string wait =
        cluster::describe_wait(driver->state(), node.main_worker().loop().precise_now());
    if (!wait.empty()) service.writes = fail(Errc::custom, "CLUSTERDOWN " + wait);
    if (!wait.empty() && !service.reads) service.reads = service.writes;
  }
  return service;
}

// A primary whose memory is full must keep its clients, because they can still read, and only their
// deletions can make room.
Result<> judge_health(Node& node) {
  const dispatch::Service service = readiness_of(node);
  const bool is_full = !service.writes && service.writes.error().code() == Errc::oom;
  if (!service.reads || node.policy().is_replica || is_full) return service.reads;
  return service.writes;
}

std::string readiness_lines(Node& node) {
  if (node.sentinel() != nullptr) return "";
  const auto lines = [](Bytes requests, const Result<>& served) {
    if (served) return fmt::format("serves_{}:1\r\n", requests);
    return fmt::format("serves_{0}:0\r\n{0}_refusal:{1}\r\n", requests,
                       served.error().reply_line());
  };
  const dispatch::Service service = readiness_of(node);
  return lines("reads", service.reads) + lines("writes", service.writes);
}

}  // namespace banyan::node
