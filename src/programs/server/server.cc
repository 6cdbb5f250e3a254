#include "programs/server/server.h"

#include "base/version.h"
#include "commands/keys/families.h"
#include "dispatch/families.h"
#include "node/admin/user_changes.h"
#include "node/clients/all_workers.h"
#include "node/clients/auth.h"
#include "node/cluster/cluster_driver.h"
#include "node/families.h"
#include "node/migration/migration.h"
#include "node/search/commands/handlers.h"
#include "node/sentinel/sentinel_driver.h"
#include "programs/server/protected_mode.h"
#include "programs/server/renamed_commands.h"
#include "programs/server/tls_settings.h"
#include "protocols/sentinel/hello.h"
#include "users/secrets.h"

namespace banyan::server {

namespace {

constexpr Duration kClockPeriod = 1ms;  // behind a command of that length it is later
constexpr std::uint64_t kManyClients = 1000;

std::vector<commands::Family> all_families(bool is_sentinel) {
  std::vector<commands::Family> all;
  if (is_sentinel) {
    for (const commands::Family& family : sentinel_families()) all.push_back(family);
    return all;
  }
  for (const commands::Family& family : keys::data_families()) all.push_back(family);
  all.push_back(dispatch::monitor_commands());
  all.push_back(dispatch::pubsub_commands());
  all.push_back(dispatch::transaction_commands());
  for (const commands::Family& family : node_families()) all.push_back(family);
  return all;
}

Result<> enter_directory(Node& node) {
  Files& files = node.env().files();
  std::string& directory = node.config().edit().persistence.directory;
  if (const Result<> changed = files.change_directory(directory); !changed)
    return fail(fmt::format("{}: Cannot change to the directory '{}': {}",
                            node.config().place_of("dir"), directory, changed.error().text()));
  TRY(directory, files.working_directory());
  return {};
}

// Removes clients that have left from the tracking table, for at most a millisecond.
void sweep_tracking(Worker& main) {
  // A read can make room only in its own partition, which may have no other key.
  main.dispatcher().limit_tracking();
  dispatch::TrackingTable& table = main.shared().tracking;
  std::optional<unsigned> partition = table.next_to_sweep();
  if (!partition) return;
  const Instant end = main.loop().precise_now() + 1ms;
  for (; partition && main.loop().precise_now() < end; partition = table.next_to_sweep())
    main.dispatcher().change(store::LockSet(*partition), [&] { table.sweep(); });
}

Result<> open_log_file(Node& node) {
  const std::string& file = node.settings().logging.file;
  if (file.empty()) return {};
  if (const Result<> opened = node.env().set_log_file(file); !opened)
    return fail(fmt::format("{}: Cannot open the log file: {}", node.config().place_of("logfile"),
                            opened.error().text()));
  return {};
}

}  // namespace

// NOLINTNEXTLINE(performance-unnecessary-value-param): most callers have no more use for it
Server::Server(Env& env, config::Loaded loaded, HostServices* services)
    : Node(env, loaded, all_families(loaded.sentinel)),
      client_memory_(*this),
      metrics_(env),
      // Not at once: a script may keep this worker busy, and clients want to hear of that.
      listeners_(env.main_loop(), logger_,
                 [this](auto s) {
                   main_worker().admit_later(
                       [this, stream = std::move(s)]() mutable { accept(std::move(stream)); });
                 }),
      status_pages_(*this, [this](const Address& peer) { return is_protected_from(peer); }),
      active_expiry_(keyspace_),
      eviction_(*this, worker_count()),
      slow_log_(worker_count()),
      pause_(*this),
      long_scripts_(shared_, logger_),
      log_history_(*this),
      acknowledgements_(*this),
      denials_(env),
      aof_(*this),
      certain_replies_(*this, aof_),
      active_site_(*this),
      persistence_(*this),
      shutdown_(*this),
      migrations_(worker_count()),
      oom_score_(env, logger_) {
  parts_ = {.acknowledgements = &acknowledgements_,
            .active_expiry = &active_expiry_,
            .active_site = &active_site_,
            .aof = &aof_,
            .certain_replies = &certain_replies_,
            .certificates = &certificates_,
            .data_disk = &data_disk_,
            .defragmentation = &defragmentation_,
            .durability = &certain_replies_,
            .eviction = &eviction_,
            .listeners = &listeners_,
            .log_history = &log_history_,
            .metrics = &metrics_,
            .migrations = &migrations_,
            .pause = &pause_,
            .persistence = &persistence_,
            .search = &search_,
            .shutdown = &shutdown_,
            .slow_log = &slow_log_,
            .transit = &transit_};
  shared_.slow_commands = &slow_log_;
  shared_.refusals = &denials_;
  shared_.memory_limit = &eviction_;
  shared_.script_host = &long_scripts_;
  start_workers();
  apply_limits();
  if (!config_.is_sentinel()) active_site_.prepare();
  snapshots_ = std::make_unique<Snapshots>(*this);
  parts_.snapshots = snapshots_.get();
  replication_ = std::make_unique<Replication>(*this);
  parts_.replication = replication_.get();
  if (settings().cluster.enabled && !config_.is_sentinel()) {
    cluster_driver_ = std::make_unique<ClusterDriver>(*this);
    parts_.cluster_driver = cluster_driver_.get();
  }
  add_settings_hooks();
  if (!config_.is_sentinel()) return;
  CHECK(services);
  sentinel_ = std::make_unique<SentinelDriver>(*this, *services, users::keyed_digest);
  parts_.sentinel = sentinel_.get();
}

Server::~Server() = default;

void Server::start_workers() {
  const unsigned count = worker_count();
  own_workers_.reserve(count);  // workers_ shows those made so far
  for (unsigned w = 0; w < count; ++w) {
    Loop& loop = w == 0 ? env_.main_loop() : env_.start_worker(fmt::format("worker-{}", w));
    own_workers_.push_back(std::make_unique<Worker>(loop, env_.files(), w, shared_, logger_,
                                                    limits_, random_seed(env_)));
    workers_ = own_workers_;
    Worker& worker = *own_workers_.back();
    shared_.dispatchers.push_back(&worker.dispatcher());
    reclaimers_.push_back(std::make_unique<BackgroundReclaimer>(env_, loop, metrics_));
    worker.dispatcher().context().reclaimer = reclaimers_.back().get();
    worker.set_durability(certain_replies_);
    worker.set_client_total(client_memory_);
    if (w != 0) worker.set_turn_work([this, &worker] { return search_.on_turn(worker); });
    const auto start = [this, &worker] {
      worker.start();
      worker.dispatcher().memory().set_thread(env_.thread_memory());
    };
    w == 0 ? start() : loop.post(start);
    worker.set_on_close([this](Connection& connection) {
      --connected_;
      if (connection.session().imports_slots)
        env_.main_loop().post([this, id = connection.session().id] {
          cluster_driver_->slot_migrations().target().end(id);
        });
      if (connection.is_blocked())
        env_.main_loop().post(
            [this, id = connection.session().id] { acknowledgements_.cancel(id); });
    });
    worker.set_on_replica([this](Connection& connection) {
      env_.main_loop().post([this, taken = connection.take()]() mutable {
        const Worker::Inside inside(main_worker());
        replication_->adopt(std::move(taken));
      });
    });
  }
  main_worker().set_turn_work([this] { return end_turn(); });
  log_.set_on_append([this] { wake_main(); });
}

// This function and the next run alone on the node.
void Server::apply_budget() {
  transit_.disk().on_settings();
  eviction_.on_settings(transit_.disk());
  data_disk_.on_settings(eviction_.budget().limit);
  lend_memory(eviction_.loans(client_memory_.total(), {}));
}

void Server::lend_memory(const Loans& loans) {
  loans_ = loans;
  const std::int64_t for_clients = settings().memory.clients_max;
  limits_.clients_bytes =
      client_memory_limit(for_clients != 0 ? for_clients : loans.clients, eviction_.budget().limit);
  client_memory_.set_limit(limits_.clients_bytes);
  for (const auto& worker : workers_)
    worker->dispatcher().context().script_bytes_max =
        loans.script == 0 ? SIZE_MAX : static_cast<std::size_t>(loans.script);
}

// Subscribers to keyspace events count as interested.
void Server::set_key_events() {
  const config::KeyEvents events = settings().limits.keyspace_events;
  const bool was_on = shared_.key_events.bits != 0;
  shared_.key_events = events;
  if (events.bits != 0 && !was_on) interest_.count().raise();
  if (events.bits == 0 && was_on) interest_.count().lower();
  for (const auto& worker : workers_) {
    worker->dispatcher().context().tells_misses = events.has(config::KeyEvent::key_miss);
    worker->dispatcher().context().tells_fields = events.names_fields();
  }
}

// In ticks, of which a microsecond has as many as was measured so far.
void Server::set_slow_thresholds() {
  const config::Logging& s = settings().logging;
  constexpr std::int64_t kThresholdMsMax = std::numeric_limits<std::int64_t>::max() / 1000;
  const std::int64_t monitored_ms = std::min(s.latency_monitor_threshold.count(), kThresholdMsMax);
  const SlowLog::Thresholds thresholds{
      .slow = metrics_.slow_ticks(s.slow_log_threshold_us),
      .latency = metrics_.slow_ticks(monitored_ms == 0 ? -1 : monitored_ms * 1000)};
  slow_log_.set_thresholds(thresholds, metrics_.ticks_per_us());
  shared_.slow_ticks.store(
      std::min({thresholds.slow, thresholds.latency, metrics_.slow_ticks(kClockPeriod / 1us)}));
}

Result<> Server::start() {
  if (sentinel_) logger_.set_role('X');
  // First of all, so that whatever follows is in the log, and a relative name means one in `dir`.
  const Result<> moved = enter_directory(*this);
  const Result<> logs = open_log_file(*this);
  logger_.notice("Banyan {} is starting, compatible with Redis {}, PID: {}", kBanyanVersion,
                 kRedisVersion, env_.process_id());
  if (!config_.file().empty()) logger_.notice("Read the configuration file {}", config_.file());
  for (const std::string& warning : config_.take_warnings()) logger_.warning("{}", warning);
  TRY_DO(moved);
  TRY_DO(logs);
  TRY_DO(on_phase_(Phase::starting));
  if (!sentinel_) TRY_DO(snapshots_->locks().start());
  TRY_DO(data_disk_.check(settings()));
  TRY_DO(rename_commands(settings().security.renamed_commands, registry_));
  if (const Result<> configured = load_certificates(settings()); !configured)
    return fail(fmt::format("Cannot set up TLS. {}", configured.error().text()));
  TRY_DO(load_users(*this));
  TRY_DO(listeners_.open(settings().network, settings().tls.port));
  TRY_DO(status_pages_.open());
  if (listeners_.empty())
    return fail("The server has no address to listen on. Set port, tls-port or unixsocket.");
  TRY_DO(on_phase_(Phase::listening));
  handle_signals();
  show_title();
  check_memory_limit();
  check_oom_scores();
  (void)apply_oom_score();  // what is refused is in the log
  logger_.notice("Server initialized");
  tick_timer_ = env_.main_loop().call_after(kTickPeriod, [this] { tick(); });
  if (cluster_driver_ != nullptr) TRY_DO(cluster_driver_->load());
  if (!sentinel_) return start_loading();
  TRY_DO(sentinel_->start());
  return on_phase_(Phase::ready);
}

Result<> Server::start_loading() {
  replication_->guardian().read_members();
  TRY_DO(persistence_.start_loading());
  if (persistence_.is_loading()) {
    policy_.loading = true;
    policy_.refresh();
    wake_main();
    return {};
  }
  return begin_serving({});
}

void Server::on_loaded(const Restored& restored) {
  const Worker::Inside inside(main_worker());
  // In one step: a write that came between would be in no log, or on a replica.
  main_worker().alone([&] {
    account_for_load(restored.is_from_aof);
    replication_->restore(restored);
    snapshots_->stats().dirty_at_save = count_changes(*this);
    if (const Result<> begun = begin_serving(restored); !begun) {
      logger_.warning("{}", begun.error().text());
      return env_.stop(1);
    }
    policy_.loading = false;
    policy_.refresh();
  });
}

Result<> Server::begin_serving(const Restored& restored) {
  const bool needs_new_base = restored.origin != Restored::Origin::saved;
  if (settings().persistence.append_only) TRY_DO(aof_.begin(needs_new_base));
  TRY_DO(replication_->start());
  if (cluster_driver_ != nullptr) TRY_DO(cluster_driver_->start());
  active_site_.start();
  if (settings().network.port != 0) logger_.notice("Ready to accept connections tcp");
  if (!settings().network.unix_socket.empty()) logger_.notice("Ready to accept connections unix");
  if (settings().tls.port != 0) logger_.notice("Ready to accept connections tls");
  (void)on_phase_(Phase::ready);
  return {};
}

persist::RdbInfo Server::rdb_info(bool is_aof_base) {
  persist::RdbInfo info = replication_->rdb_info();
  info.had_aof = aof_.is_complete();
  info.is_aof_base = is_aof_base;
  log_history_.describe_cut(info);
  if (info.replication) info.as_of_ms = mark_of_data(*this, replication_->upstream());
  info.site_state = active_site_.state_for_snapshot();
  // While the first base is written, a crash may leave the new append-only file or an old one. The
  // times of the files tell which.
  if (!is_aof_base && aof_.is_enabled() && !aof_.is_complete()) info.cut_ms = 0;
  return info;
}

void Server::handle_signals() {
  const auto end = [this](const char* name, const config::ShutdownOptions& options) {
    logger_.warning("Shutting down because of the signal {}.", name);
    ShutdownRequest request;
    using config::ShutdownOption;
    if (options.has(ShutdownOption::save)) request.save = ShutdownRequest::Save::yes;
    if (options.has(ShutdownOption::nosave)) request.save = ShutdownRequest::Save::no;
    request.now = options.has(ShutdownOption::now);
    request.force = options.has(ShutdownOption::force);
    request.is_safe = options.has(ShutdownOption::safe);
    request.by_signal = request.hands_over = true;
    request.at_tick = ticks_paused_;
    shutdown_.begin(request, {});
  };
  env_.on_signal(Signal::terminate,
                 [this, end] { end("SIGTERM", settings().process.shutdown_on_sigterm); });
  env_.on_signal(Signal::interrupt, [this, end] {
    if (!shutdown_.insist()) end("SIGINT", settings().process.shutdown_on_sigint);
  });
  // A terminal that closes ends no server.
  env_.on_signal(Signal::hang_up, [this] {
    reload_certificates();
    reload_passwords();
  });
}

// The main loop's share of background work; true when there is more at once.
bool Server::end_turn() {
  const Worker::Inside inside(main_worker());  // INFO, alone, looks at all of these
  bool more = persistence_.step();
  more = snapshots_->step() || more;
  more = data_disk_.on_turn() || more;
  more = active_site_.on_turn() || more;
  more = replication_->on_turn() || more;
  more = search_.on_turn(main_worker()) || more;
  transit_.on_turn();
  return (cluster_driver_ != nullptr && cluster_driver_->on_turn()) || more;
}

void Server::tick() {
  const unsigned shares = connected_ > kManyClients ? kTicksPerSecond : 1;
  if (++ticks_ % (kTicksPerSecond / shares) == 0)
    for (const auto& worker : workers_)
      worker->loop().post([w = worker.get(), shares] { w->close_overdue(shares); });
  tick_timer_ = env_.main_loop().call_after(kTickPeriod, [this] { tick(); });
  if (ticks_paused_) return;
  const Worker::Inside inside(main_worker());
  metrics_.sample(workers_);
  set_slow_thresholds();
  main_worker().dispatcher().end_monitoring();
  shared_.receipts.expire(main_worker().loop().now());
  if (shared_.script_cache.has_too_many())
    main_worker().dispatcher().change_alone([this] { shared_.script_cache.drop_old(); });
  watch_certificates();
  active_expiry_.tick(main_worker());
  data_disk_.tick();
  eviction_.tick();
  transit_.tick();
  watch_disk();
  if (const Loans loans = eviction_.loans(client_memory_.total(), loans_); loans != loans_)
    main_worker().dispatcher().change_alone([&] { lend_memory(loans); });
  defragmentation_.tick();
  search_.tick(eviction_.room_for_queries());
  node::drop_idle_indexes(*this, search_.find_idle_indexes());
  sweep_tracking(main_worker());
  if (policy_.is_replica)
    for (const auto& worker : workers_)
      worker->loop().post([this, w = worker.get()] { active_expiry_.expire_own(*w); });
  replication_->tick();
  active_site_.tick();
  persistence_.tick();
  aof_.tick();
  snapshots_->tick();
  shutdown_.tick();
}

std::uint16_t Server::listening_port() const {
  const std::uint16_t port = listeners_.port();
  return port != 0 ? port : settings().network.port;
}

void Server::on_role() {
  (void)apply_oom_score();
  active_site_.on_role();
  wake_sentinels();
}

void Server::wake_sentinels() {
  dispatch::Dispatcher& dispatcher = main_worker().dispatcher();
  dispatcher.change_alone([&] {
    (void)dispatcher.message_delivery().publish(dispatch::Topic::channel, sentinel::kHelloChannel,
                                                sentinel::kRoleChanged);
  });
}

void Server::close_for_good() {
  (void)on_phase_(Phase::stopping);
  listeners_.close();
  env_.main_loop().cancel(tick_timer_);
  active_expiry_.stop(main_worker());
  eviction_.stop();
  defragmentation_.stop();
  if (cluster_driver_ != nullptr) cluster_driver_->save_before_exit();
  if (!sentinel_ && !policy_.loading)
    persistence_.directory().leave_note(!policy_.is_replica, aof_.has_all_writes(), env_.unix_ms());
}

void Server::refuse(Stream& stream, Bytes why) {
  ++metrics_.connections_rejected;
  (void)stream.write(why);
}

bool Server::is_protected_from(const Address& peer) const {
  return settings().network.protected_mode && !users_.needs_password() && !peer.is_loopback();
}

void Server::accept(std::unique_ptr<Stream> stream) {
  const Worker::Inside inside(main_worker());  // for the settings
  if (connected_ >= settings().network.clients_max)
    return refuse(*stream, settings().cluster.enabled
                               ? "-ERR max number of clients + cluster connections reached\r\n"
                               : "-ERR max number of clients reached\r\n");
  if (is_protected_from(stream->peer())) return refuse(*stream, kProtectedModeRefusal);
  ++metrics_.connections_received;
  ++connected_;
  stream->set_no_delay(true);
  stream->set_keep_alive(settings().network.keep_alive);
  Worker& worker = *workers_[next_worker_];
  next_worker_ = (next_worker_ + 1) % static_cast<unsigned>(workers_.size());
  const std::uint64_t id = next_client_id();
  if (worker.number() == 0) return admit(worker, std::move(stream), id);
  worker.admit_later([this, &worker, id, socket = std::move(stream)]() mutable {
    admit(worker, std::move(socket), id);
  });
}

// On the worker's thread.
void Server::admit(Worker& worker, std::unique_ptr<Stream> stream, std::uint64_t id) {
  const Worker::Inside inside(worker);
  worker.add(std::move(stream), id);
  Connection& client = *worker.find(id);
  if (client.session().uses_tls) log_in_by_certificate(*this, client);
}

}  // namespace banyan::server
