#include "programs/proxy/core/health.h"

#include <fmt/core.h>

#include <list>

#include "programs/proxy/core/failure_text.h"

namespace banyan::proxy {
namespace {

// One check of all workers and pools. It destroys itself when all its requests have ended.
class HealthCheck {
 public:
  HealthCheck(WorkerContext& main, std::function<void(const Health&)> on_known)
      : main_(main), on_known_(std::move(on_known)) {}

  void begin() {
    for (const auto& pool : main_.contents().pools()) ask(*pool);
    // A worker that hangs may answer after the report, or never.
    const auto finish = [this, is_open = std::make_shared<bool>(true)](bool have_answered) {
      if (!std::exchange(*is_open, false)) return;
      do_workers_answer_ = have_answered;
      conclude();
    };
    main_.ask_all([](WorkerContext&) { return std::string(); },
                  [finish](std::span<const std::string>) { finish(true); });
    main_.loop().call_after(Health::kTimeout, [finish] { finish(false); });
  }

 private:
  struct Pool {
    std::string name;
    bool knows_all_servers;
    std::size_t asked = 0, answered = 0;
    std::string error = {};
  };

  struct Question final : client::Answer {
    Question(HealthCheck& of, Pool& in) : whole(of), pool(in) {}
    void on_reply(Bytes) override {
      ++pool.answered;
      whole.conclude();
    }
    void on_failure(const client::Failure& failure) override {
      // The clients may log in themselves.
      if (!demand_for_login(failure.error).empty()) return on_reply({});
      pool.error = failure.error.describe();
      whole.conclude();
    }

    HealthCheck& whole;
    Pool& pool;
  };

  void ask(Backends& backends) {
    Pool& pool = pools_.emplace_back(
        Pool{.name = backends.pool().name, .knows_all_servers = backends.knows_all_servers()});
    client::Router& router = backends.find(backends.first_access()).router;
    std::vector<client::Place> places = router.all_places();
    if (places.empty()) places = {client::kAnywhere};
    pool.asked = places.size();
    missing_ += places.size();
    for (const client::Place place : places)
      router.start({.bytes = "*1\r\n$4\r\nPING\r\n",
                    .place = place,
                    .is_readonly = true,
                    .timeout = Health::kTimeout},
                   questions_.emplace_back(*this, pool));
  }

  void conclude() {
    if (--missing_ > 0) return;
    const std::unique_ptr<HealthCheck> self(this);
    Health health{.is_healthy = do_workers_answer_};
    if (!do_workers_answer_) health.report = "a worker does not respond\n";
    if (main_.is_draining()) {
      health.is_healthy = false;
      health.report += "the proxy is draining; send PROXY RESUME to end that\n";
    }
    for (const Pool& pool : pools_) {
      health.is_healthy = health.is_healthy && pool.answered > 0;
      health.report += fmt::format("{}: {} of {} servers answer{}{}\n", pool.name, pool.answered,
                                   pool.asked, pool.error.empty() ? "" : "; ", pool.error);
      if (!pool.knows_all_servers)
        health.report += fmt::format("{}: {}\n", pool.name, kKnowsOnlyUrl);
    }
    on_known_(health);
  }

  WorkerContext& main_;
  const std::function<void(const Health&)> on_known_;
  std::list<Pool> pools_;
  std::list<Question> questions_;
  std::size_t missing_ = 1;  // outstanding answers; all workers together count as one
  bool do_workers_answer_ = false;
};

}  // namespace

void check_health(WorkerContext& main, std::function<void(const Health&)> on_known) {
  (new HealthCheck(main, std::move(on_known)))->begin();
}

}  // namespace banyan::proxy
