#include "programs/proxy/sessions/status_pages.h"

#include "programs/proxy/core/health.h"
#include "programs/proxy/core/metrics_page.h"

namespace banyan::proxy {

StatusPages::StatusPages(Env& env, Proxy& proxy)
    : env_(env),
      proxy_(proxy),
      server_(env.main_loop(),
              [this](const http::Request& request, const Address&, http::Server::Answer on_known) {
                answer(request, std::move(on_known));
              }) {}

Result<> StatusPages::start(const Address& at) {
  TRY_IN(listener_,
         env_.main_loop().listen(
             at, {}, [this](std::unique_ptr<Stream> stream) { server_.accept(std::move(stream)); }),
         "listen for metrics on " + at.to_string());
  return {};
}

void StatusPages::answer(const http::Request& request, http::Server::Answer answer) {
  if (request.path == "/metrics")
    return proxy_.count(
        [this, answer = std::move(answer)](const Settings& settings, const Counters& sum) {
          answer({.body = metrics_page(settings, sum, env_.process_stats(), proxy_.uptime(),
                                       proxy_.main_worker().certificates_left()),
                  .type = "text/plain; version=0.0.4; charset=utf-8"});
        });
  if (request.path == "/health")
    return check_health(proxy_.main_worker(), [answer = std::move(answer)](const Health& health) {
      answer({.status = health.is_healthy ? http::Status::ok : http::Status::unavailable,
              .body = (health.is_healthy ? "OK\n" : "") + health.report});
    });
  if (request.path == "/alive")
    return proxy_.main_worker().ask_all(
        [](WorkerContext&) { return std::string(); },
        [this, answer = std::move(answer)](std::span<const std::string>) {
          answer({.body = proxy_.main_worker().is_draining() ? "OK\ndraining\n" : "OK\n"});
        });
  answer(
      {.status = http::Status::not_found, .body = "The pages are /metrics, /health and /alive.\n"});
}

}  // namespace banyan::proxy
