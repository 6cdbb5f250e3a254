// What makes a changed setting take effect: the hooks of config::Config. They run alone on the
// node, on the main loop's thread (config_commands.cc sees to it).
#include "base/amounts.h"
#include "config/password_files.h"
#include "net/certificate_ends.h"
#include "node/admin/user_changes.h"
#include "node/cluster/cluster_driver.h"
#include "node/replication/quorum_group.h"
#include "programs/server/server.h"
#include "programs/server/tls_settings.h"

namespace banyan::server {

namespace {

using config::Settings;

Result<> reopen_listeners(Server& server, const Settings& settings, const char* why_not) {
  if (server.listeners().open(settings.network, settings.tls.port)) return {};
  return fail(why_not);
}

// What the system says, without what was tried: "No such file or directory".
std::string reason(const Error& error) {
  const Bytes text = error.text();
  const std::size_t colon = text.rfind(": ");
  return std::string(colon == Bytes::npos ? text : text.substr(colon + 2));
}

// The node moves into the directory, and remembers where that is.
Result<> change_directory(Server& server, Settings& settings) {
  Files& files = server.env().files();
  if (Result<> moved = files.change_directory(settings.persistence.directory); !moved)
    return fail("Cannot change the directory: " + reason(moved.error()));
  TRY(settings.persistence.directory, files.working_directory());
  return server.aof().on_directory();
}

}  // namespace

void Server::apply_limits() {
  const config::Settings& s = settings();
  limits_.requests.bulk_max = static_cast<std::size_t>(s.limits.bulk_bytes);
  limits_.query_buffer_bytes = static_cast<std::size_t>(s.limits.query_buffer_bytes);
  limits_.normal_output = s.limits.normal_output;
  limits_.pubsub_output = s.limits.pubsub_output;
  limits_.idle_timeout = s.network.idle_timeout;
  apply_budget();
  shared_.string_bytes_max = static_cast<std::size_t>(s.limits.bulk_bytes);
  users_.set_channels_default(s.security.pubsub_default == config::PubsubDefault::all_channels);
  denials_.with_log(
      [&](users::DenialLog& log) { log.set_length_max(s.security.acl_log_length_max); });
  policy_.replica_read_only = s.replication.read_only;
  policy_.serve_stale_data = s.replication.serve_stale_data;
  policy_.imports = s.replication.import_mode;
  policy_.refresh();
  long_scripts_.set_threshold(s.limits.busy_reply_threshold);
  logger_.set_level(s.logging.level);
  shared_.track_latency = s.logging.latency_tracking;
  slow_log_.set_lengths_max({s.logging.slow_log_length_max, s.logging.large_request_length_max,
                             s.logging.large_reply_length_max});
  set_slow_thresholds();
  set_key_events();
  shared_.tracking.set_limit(static_cast<std::uint64_t>(s.limits.tracking_table_keys));
  main_worker().dispatcher().limit_tracking();
  const bool counts_slots = s.cluster.enabled && s.cluster.slot_stats.bits != 0;
  shared_.observation.configure(counts_slots, s.logging.large_request_bytes,
                                s.logging.large_reply_bytes);
  for (const auto& worker : workers_) {
    worker->dispatcher().stats().count_slots(counts_slots ? kClusterSlots : 0U);
    commands::Context& context = worker->dispatcher().context();
    // The settings provide the sizes of the encodings. The other limits are set separately.
    static_cast<config::Encodings&>(context.limits) = s.encodings;
    context.limits.table_secret = keyspace_.secret();
    context.time_series = s.time_series;
    context.rdb_format = s.persistence.rdb_format;
    context.expiry_deletion = s.memory.lazy_expire ? "UNLINK" : "DEL";
    context.own_deletion = s.memory.lazy_server_del ? "UNLINK" : "DEL";
  }
}

void Server::add_tls_hooks() {
  config_.on_change({"tls-port",
                     "tls-replication",
                     "tls-cluster",
                     "tls-auth-clients",
                     "tls-cert-file",
                     "tls-key-file",
                     "tls-key-file-pass",
                     "tls-client-cert-file",
                     "tls-client-key-file",
                     "tls-client-key-file-pass",
                     "tls-dh-params-file",
                     "tls-ca-cert-file",
                     "tls-ca-cert-dir",
                     "tls-protocols",
                     "tls-ciphers",
                     "tls-ciphersuites",
                     "tls-prefer-server-ciphers",
                     "tls-session-caching",
                     "tls-session-cache-size",
                     "tls-session-cache-timeout",
                     "max-new-tls-connections-per-cycle"},
                    [this](Settings& settings) -> Result<> {
                      const Result<> configured = load_certificates(settings);
                      if (configured) return {};
                      logger_.warning("{}", configured.error().text());
                      return fail(fmt::format("Unable to update TLS configuration. {}",
                                              configured.error().text()));
                    });
}

Result<> Server::load_certificates(const Settings& settings) {
  TRY_DO(configure_tls(env_, settings));
  const config::Tls tls = uses_tls(settings) ? settings.tls : config::Tls{};
  certificates_.note_loaded(
      env_.files(), tls,
      net::read_certificate_ends(env_.files(), tls.certificate_file, tls.client_certificate_file,
                                 tls.ca_certificate_file));
  return {};
}

// Files that cannot be loaded are reported once, and tried again when they change again.
void Server::watch_certificates() {
  const config::Tls& tls = settings().tls;
  const auto seconds = static_cast<std::uint64_t>(tls.reload_interval.count());
  if (seconds == 0 || ticks_ % (seconds * kTicksPerSecond) != 0 || !uses_tls(settings())) return;
  if (!certificates_.have_changed(env_.files(), tls)) return;
  certificates_.note_files(env_.files(), tls);
  reload_certificates();
}

// For tools that renew certificates and send SIGHUP.
void Server::reload_certificates() {
  if (!uses_tls(settings())) return;
  if (const Result<> configured = load_certificates(settings()); !configured)
    return logger_.warning("The TLS certificates were not reloaded: {}", configured.error().text());
  logger_.notice("TLS certificates reloaded");
}

// A Sentinel reads its files only at the start, since it has no CONFIG SET.
void Server::reload_passwords() {
  const auto changes = config::changed_passwords(env_.files(), settings());
  if (config_.is_sentinel() || (changes && changes->empty())) return;
  if (!changes)
    return logger_.warning("The passwords were not reloaded: {}", changes.error().text());
  const node::Worker::Inside inside(main_worker());
  main_worker().dispatcher().change_alone([&] {
    if (const auto set = config_.set(*changes); !set)
      return logger_.warning("The passwords were not reloaded: {}", set.error().text());
    (void)config_.take_warnings();  // they say that the files count, which they just did
    logger_.notice("Passwords reloaded");
  });
}

void Server::add_network_hooks() {
  config_.on_change({"port", "tls-port"}, [this](Settings& settings) {
    return reopen_listeners(*this, settings, "Unable to listen on this port. Check server logs.");
  });
  config_.on_change({"bind"}, [this](Settings& settings) {
    return reopen_listeners(*this, settings, "Failed to bind to specified addresses.");
  });
  config_.on_change({"metrics-port", "bind"}, [this](Settings&) -> Result<> {
    if (status_pages_.open()) return {};
    return fail("Unable to listen on the metrics port. Check server logs.");
  });
}

void Server::add_file_hooks() {
  config_.on_change({"dir", "dbfilename", "save", "appendonly", "port"},
                    [this](Settings& settings) {
                      return sentinel_ ? Result<>() : snapshots_->locks().on_settings(settings);
                    });
  config_.on_change({"dir"},
                    [this](Settings& settings) { return change_directory(*this, settings); });
  config_.on_change({"logfile"}, [this](Settings& settings) -> Result<> {
    if (env_.set_log_file(settings.logging.file)) return {};
    return fail("Can't open the log file");
  });
}

Result<> Server::apply_oom_score() {
  return oom_score_.apply(settings().process, !settings().replication.primary_host.empty());
}

// No error: a privileged process may do as it likes.
void Server::check_oom_scores() {
  const auto& values = settings().process.oom_score_values;
  if (std::is_sorted(values.begin(), values.end())) return;
  logger_.warning(
      "The values of oom-score-adj-values are not in ascending order. A process without privileges "
      "cannot lower its score, so some of them may have no effect.");
}

void Server::show_title() {
  if (settings().process.set_title) env_.set_process_title(config_.title());
}

void Server::add_process_hooks() {
  config_.on_change({"oom-score-adj-values"}, [this](Settings&) -> Result<> {
    check_oom_scores();
    return {};
  });
  config_.on_change({"oom-score-adj", "oom-score-adj-values"},
                    [this](Settings&) { return apply_oom_score(); });
  config_.on_change({"proc-title-template", "port", "bind", "tls-port"},
                    [this](Settings&) -> Result<> {
                      show_title();
                      return {};
                    });
}

void Server::add_aof_hooks() {
  config_.on_change({"appendonly"}, [this](Settings& settings) -> Result<> {
    if (!settings.persistence.append_only) {
      aof_.disable();
    } else if (const Result<> enabled = aof_.enable(); !enabled) {
      logger_.warning("{}", enabled.error().text());
      return fail("Unable to turn on AOF. Check server logs.");
    }
    return {};
  });
  config_.on_change({"appendfsync", "aof-timestamp-enabled", "aof-disable-auto-gc"},
                    [this](Settings&) -> Result<> {
                      aof_.on_settings();
                      return {};
                    });
}

void Server::check_memory_limit() {
  const std::int64_t limit = eviction_.budget().limit;
  if (settings().memory.is_automatic)
    logger_.notice("With maxmemory-auto, the memory limit is {} ({} bytes).", memory_text(limit),
                   limit);
  if (const std::int64_t most = eviction_.budget().for_data();
      settings().memory.is_automatic && settings().memory.max_bytes == 0 && limit < most)
    logger_.notice("The limit would be {} if the disk of 'dir' were larger or had more free room.",
                   memory_text(most));
  if (limit == 0 && settings().memory.disk_bytes != 0)
    logger_.warning("data-disk-size has no effect, because there is no maxmemory.");
  if (limit > 0 && limit < 1024 * 1024)
    logger_.warning(
        "maxmemory is only {}, which is less than 1 MB. Check whether its value lacks a unit "
        "such as mb or gb.",
        counted(limit, "byte"));
}

void Server::set_machine_memory(std::uint64_t bytes) {
  const Worker::Inside inside(main_worker());
  const auto memory = static_cast<std::int64_t>(bytes);
  if (memory == eviction_.machine().memory) return;
  logger_.notice("The memory available to this process has changed from {} to {}.",
                 memory_text(eviction_.machine().memory), memory_text(memory));
  eviction_.set_machine_memory(memory);
  follow_machine("The available memory");
}

void Server::watch_disk() {
  DiskAccount::Facts facts;
  facts.data_bytes = eviction_.counted_bytes() + data_disk_.segments().totals().live_bytes;
  facts.file_bytes = snapshots_->file_bytes();
  if (aof_.is_complete()) facts.aof_bytes = static_cast<std::int64_t>(aof_.figures().bytes);
  transit_.disk().tick(facts);
  if (settings().memory.is_automatic && eviction_.has_disk_changed(transit_.disk()))
    follow_machine("The room for files on the disk of 'dir'");
}

void Server::account_for_load(bool is_from_aof) {
  transit_.disk().on_loaded(eviction_.counted_bytes() + data_disk_.segments().totals().live_bytes,
                            is_from_aof);
  eviction_.on_loaded();
  follow_machine("What is known of the size of the files");
}

void Server::follow_machine(Bytes change) {
  const std::int64_t before = eviction_.budget().limit;
  main_worker().dispatcher().change_alone([&] { apply_budget(); });
  const std::int64_t limit = eviction_.budget().limit;
  if (limit == before) return;
  logger_.notice("{} has changed, so maxmemory-auto moves the memory limit from {} to {}.", change,
                 memory_text(before), memory_text(limit));
  eviction_.on_new_limit();
}

void Server::add_settings_hooks() {
  config_.on_change({"data-disk-size", "dir"},
                    [this](Settings& wanted) { return data_disk_.check(wanted); });
  add_tls_hooks();  // before what listens with TLS
  add_network_hooks();
  add_file_hooks();
  add_aof_hooks();  // in the directory where the node is by then
  add_process_hooks();
  config_.on_change({}, [this](Settings&) -> Result<> {
    apply_limits();
    return {};
  });
  config_.on_change({"maxmemory", "maxmemory-auto", "memory-budget"},
                    [this](Settings&) -> Result<> {
                      eviction_.on_new_limit();
                      return {};
                    });
  config_.on_change({}, [this](Settings&) -> Result<> {
    if (cluster_driver_ != nullptr) cluster_driver_->on_settings();
    return {};
  });
  config_.on_change({"save", "stop-writes-on-bgsave-error"}, [this](Settings&) -> Result<> {
    snapshots_->refresh_policy();
    replication_->on_settings();  // whether a file is wanted that no replica waits for
    return {};
  });
  config_.on_change({"bind-source-addr",
                     "tls-port",
                     "tls-replication",
                     "masteruser",
                     "masterauth",
                     "repl-timeout",
                     "repl-ping-replica-period",
                     "repl-backlog-size",
                     "repl-backlog-ttl",
                     "repl-disable-tcp-nodelay",
                     "repl-diskless-sync",
                     "repl-diskless-sync-delay",
                     "repl-diskless-sync-max-replicas",
                     "repl-diskless-load",
                     "replica-priority",
                     "replica-announced",
                     "replica-announce-ip",
                     "replica-announce-port",
                     "replica-ignore-disk-write-errors",
                     "replica-lazy-flush",
                     "replica-max-lag",
                     "min-replicas-to-write",
                     "min-replicas-max-lag",
                     "primary-max-lag",
                     "primary-lease",
                     "propagation-error-behavior"},
                    [this](Settings& wanted) -> Result<> {
                      if (cluster_driver_ != nullptr) TRY_DO(ClusterDriver::check(wanted));
                      replication_->on_settings();
                      return {};
                    });
  config_.on_change({"repl-voters"}, [this](Settings& wanted) -> Result<> {
    return replication_->quorum().change_voters(wanted.replication.voters);
  });
  config_.on_change({"active-peer", "active-home"}, [this](Settings&) -> Result<> {
    main_worker().dispatcher().host().post_inside([this] { active_site_.on_settings(); });
    return {};
  });
  // Last: no other hook can fail behind it, and the old passwords need not come back.
  config_.on_change({"requirepass"}, [this](Settings&) -> Result<> {
    follow_password(*this);
    return {};
  });
}

}  // namespace banyan::server
