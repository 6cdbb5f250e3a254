#include "programs/proxy/sessions/proxy.h"

#include <fmt/core.h>

namespace banyan::proxy {
namespace {

// A port in --drain-to would send the clients of one listener to another.
Result<> check_drain_address(const Operation& operation, const std::vector<Pool>& pools) {
  if (!operation.drain_to || operation.drain_to->port == 0 ||
      (pools.size() == 1 && !pools[0].tls_listen))
    return {};
  return fail(
      "--drain-to must not have a port, because the proxy listens at several addresses; each "
      "client then keeps the port that it uses");
}

}  // namespace

static std::size_t search_bytes_max(Env& env) {
  constexpr std::size_t kMost = 1UL << 30;
  const std::size_t machine = env.process_stats().total_memory_bytes;
  return machine == 0 ? kMost : std::min(kMost, machine / 4);
}

Proxy::Proxy(Env& env, Settings settings, FinishSending finish_sending)
    : settings_(std::make_shared<const Settings>(std::move(settings))),
      common_{.env = env,
              .finish_sending = finish_sending,
              .workers = {},
              .run_id = random_hex(env, 40),
              .started = env.main_loop().now(),
              .operation = settings_->operation,
              .meters = std::make_unique<Meters>(settings_->operation.limits,
                                                 settings_->operation.clients_max),
              .server_log = std::make_unique<ServerLog>(env),
              .topologies = std::make_unique<Topologies>(),
              .cursors = std::make_unique<search::Cursors>(random_seed(env)),
              .search_account = {search_bytes_max(env)}} {}

Proxy::~Proxy() {
  workers_.clear();  // their clients use the other members until they are destroyed
}

Result<> Proxy::start() {
  TRY_DO(check_drain_address(common_.operation, settings_->pools));
  if (const std::string& path = common_.operation.acl_file; !path.empty()) {
    common_.user_file = std::make_unique<UserFile>(common_.env.files(), path);
    TRY(common_.users, common_.user_file->read());
  }
  // The main loop is a worker, too.
  for (unsigned i = 0; i < settings_->workers; ++i) {
    Loop& loop =
        i == 0 ? common_.env.main_loop() : common_.env.start_worker(fmt::format("worker-{}", i));
    workers_.push_back(
        std::make_unique<Worker>(common_, settings_, loop, random_seed(common_.env)));
    common_.workers.push_back(&workers_.back()->context());
  }
  for (const auto& worker : workers_) worker->loop().post([&worker = *worker] { worker.start(); });
  for (std::size_t i = 0; i < settings_->pools.size(); ++i) {
    TRY(std::unique_ptr<PoolSockets> sockets, open_sockets(settings_->pools[i]));
    sockets->pool = i;
    sockets_.push_back(std::move(sockets));
  }
  return {};
}

Result<std::unique_ptr<Proxy::PoolSockets>> Proxy::open_sockets(const Pool& pool) {
  Loop::ListenOptions options{.backlog = pool.backlog, .unix_permissions = pool.unix_permissions};
  auto sockets = std::make_unique<PoolSockets>();
  sockets->keeps_alive = pool.keeps_alive;
  const auto listen = [&](const Address& at) {
    return common_.env.main_loop().listen(
        at, options, [this, &sockets = *sockets](std::unique_ptr<Stream> stream) {
          accept(sockets, std::move(stream));
        });
  };
  TRY_IN(sockets->listener, listen(pool.listen), "listen on " + pool.listen.to_string());
  if (!pool.tls_listen) return sockets;
  options.is_encrypted = true;
  TRY_IN(sockets->tls_listener, listen(*pool.tls_listen),
         "listen with TLS on " + pool.tls_listen->to_string());
  return sockets;
}

void Proxy::accept(const PoolSockets& sockets, std::unique_ptr<Stream> stream) {
  if (!common_.meters->admit_client()) {
    (void)stream->write(fmt::format("-ERR max number of clients reached (--max-clients {})\r\n",
                                    common_.operation.clients_max));
    return;
  }
  stream->set_no_delay(true);
  if (sockets.keeps_alive) stream->set_keep_alive(kKeepAlive);
  const std::uint64_t id = ++last_client_;
  Worker& worker = *workers_[id % workers_.size()];
  worker.loop().post([&worker, pool = sockets.pool, id, stream = std::move(stream)]() mutable {
    worker.accept(pool, std::move(stream), id);
  });
}

Result<Reload> Proxy::change(Settings settings) {
  TRY_DO(check_drain_address(common_.operation, settings.pools));
  const auto next = std::make_shared<const Settings>(std::move(settings));
  Reload plan = plan_reload(*settings_, *next);
  if (plan.changes_nothing()) return plan;
  SocketsByPool opened(next->pools.size());
  for (std::size_t i = 0; i < opened.size(); ++i) {
    if (plan.steps[i].listener) continue;
    TRY(opened[i], open_sockets(next->pools[i]));
  }
  for (std::size_t i = 0; i < opened.size(); ++i) {
    if (plan.steps[i].listener) opened[i] = std::move(sockets_[*plan.steps[i].listener]);
    opened[i]->pool = i;
    opened[i]->keeps_alive = next->pools[i].keeps_alive;
  }
  sockets_ = std::move(opened);
  settings_ = next;
  for (const auto& worker : workers_)
    worker->loop().post([&worker = *worker, next, plan] { worker.change(next, plan); });
  return plan;
}

void Proxy::count(OnCounters on_counters) {
  struct Sum {
    Worker::SharedSettings settings;
    Counters counters;
    std::size_t missing;
    OnCounters on_counters;
  };
  auto sum = std::make_shared<Sum>(
      Sum{settings_, Counters(*settings_), workers_.size(), std::move(on_counters)});
  sum->counters.clients_ever = static_cast<std::int64_t>(last_client_);
  // Reloads and this task are posted from the same thread, so a worker runs them in order. Its
  // pools are therefore those of `settings` when it counts.
  for (const auto& worker : workers_)
    worker->loop().post([this, &worker = *worker, sum]() mutable {
      Counters counters(*sum->settings);
      worker.add_counters(counters);
      common_.env.main_loop().post([sum = std::move(sum), counters = std::move(counters)] {
        sum->counters += counters;
        if (--sum->missing == 0) sum->on_counters(*sum->settings, sum->counters);
      });
    });
}

std::chrono::seconds Proxy::uptime() const {
  return std::chrono::duration_cast<std::chrono::seconds>(common_.env.main_loop().now() -
                                                          common_.started);
}

}  // namespace banyan::proxy
