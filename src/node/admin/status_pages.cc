#include "node/admin/status_pages.h"

#include "node/active/active_site.h"
#include "node/admin/metrics_page.h"
#include "node/admin/readiness.h"
#include "node/clients/worker.h"

namespace banyan::node {

namespace {

http::Response health_page(const Result<>& healthy) {
  if (healthy) return {.body = "OK\n"};
  return {.status = http::Status::unavailable, .body = healthy.error().reply_line() + '\n'};
}

}  // namespace

StatusPages::StatusPages(Node& node, IsRefused is_refused)
    : node_(node),
      is_refused_(std::move(is_refused)),
      server_(node.env().main_loop(),
              [this](const http::Request& request, const Address& peer) {
                return answer(request, peer);
              }),
      listeners_(node.env().main_loop(), node.logger(),
                 [this](std::unique_ptr<Stream> stream) { server_.accept(std::move(stream)); }) {}

Result<> StatusPages::open() {
  config::Network network = node_.settings().network;
  network.port = network.metrics_port;
  network.unix_socket.clear();
  return listeners_.open(network, 0);
}

http::Response StatusPages::answer(const http::Request& request, const Address& peer) {
  const Worker::Inside inside(node_.main_worker());
  if (is_refused_(peer))
    return {
        .status = http::Status::forbidden,
        .body = "The server is in protected mode. Set a password, or set `protected-mode no`.\n"};
  if (request.path == "/metrics")
    return {.body = metrics_page(node_), .type = "text/plain; version=0.0.4; charset=utf-8"};
  if (request.path == "/alive") return health_page({});
  // A site that is refused still serves the clients that come, so only these pages report it.
  const auto page = [&](const Result<>& served) {
    return health_page(served ? node_.active_site().judge_refusals() : served);
  };
  if (request.path == "/health") return page(judge_health(node_));
  if (request.path == "/health/reads") return page(readiness_of(node_).reads);
  if (request.path == "/health/writes") return page(readiness_of(node_).writes);
  return {.status = http::Status::not_found,
          .body = "The pages are /metrics, /alive, /health, /health/reads and /health/writes.\n"};
}

}  // namespace banyan::node
