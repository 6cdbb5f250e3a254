#include "programs/server/service.h"

#include <fmt/format.h>

#include "base/version.h"
#include "commands/secret_words.h"
#include "config/include_paths.h"
#include "config/words.h"
#include "data/persist/rdb_file.h"
#include "node/admin/info_sections.h"
#include "node/clients/access.h"
#include "node/clients/client_handlers.h"
#include "os/allowance.h"
#include "os/kernel_files.h"
#include "os/process.h"

namespace banyan::server {

using config::Supervised;

namespace {

// For files, replicas, links and monitoring, so that a flood of clients never makes a save fail.
constexpr std::uint64_t kDescriptorsKept = 32;
constexpr std::uint64_t kDescriptorsPerLoop = 3;
constexpr const char* kPidFile = "/var/run/redis.pid";
constexpr Duration kPatience = 10s;
constexpr std::chrono::milliseconds kWatchdogPeriodMin{200};  // as in Redis
constexpr Duration kNotifyPause = 100ms;
constexpr std::size_t kWordsShown = 32;

// The supervisor that is really there.
Supervised supervisor_of(const config::Process& settings) {
  const Supervised wanted = settings.supervised;
  if (wanted != Supervised::none && wanted != Supervised::systemd && os::has_upstart_job())
    return Supervised::upstart;
  if (wanted != Supervised::none && wanted != Supervised::upstart && os::has_notify_socket())
    return Supervised::systemd;
  return Supervised::none;
}

os::SystemLog::Priority priority_of(config::LogLevel level) {
  using Priority = os::SystemLog::Priority;
  switch (level) {
    case config::LogLevel::debug:
      return Priority::debug;
    case config::LogLevel::verbose:
      return Priority::info;
    case config::LogLevel::notice:
      return Priority::notice;
    case config::LogLevel::warning:
    case config::LogLevel::nothing:
      break;
  }
  return Priority::warning;
}

// Names of commands and their subcommands tell nothing of the data; what else is shown is short.
std::string shown_word(const dispatch::Dispatcher::Running& running, std::size_t i,
                       bool hides_data) {
  constexpr std::size_t kBytesShown = 128;
  const Bytes word = running.words[i];
  const bool is_name = i == 0 || (i == 1 && running.spec != nullptr &&
                                  running.spec->name.find('|') != std::string_view::npos);
  if (!is_name && (hides_data || running.spec == nullptr ||
                   commands::is_secret(*running.spec, running.words, i)))
    return fmt::format("({} bytes)", word.size());
  return config::in_quotes(word.substr(0, kBytesShown));
}

}  // namespace

// A supervisor wants to keep the process that it started.
Result<> Service::enter_background(const config::Process& settings) {
  if (!settings.daemonize || supervisor_of(settings) != Supervised::none) return {};
  return os::detach();
}

Service::Service(net::KernelEnv& env, Server& server)
    : env_(env),
      server_(server),
      supervisor_(supervisor_of(server.settings().process)),
      threads_(std::make_shared<std::vector<std::atomic<int>>>(server.workers().size())) {
  set_memory_threads();
  copy_log();
  prepare_report();
  start_watchdog();
  server_.set_on_phase([this](Phase phase) { return on_phase(phase); });
  server_.config().on_change({"maxclients"}, [this](config::Settings& settings) -> Result<> {
    const std::uint32_t wanted = settings.network.clients_max;
    TRY_DO(fit_clients_max(settings));
    os::reserve_descriptors(settings.network.clients_max);  // better now than when clients come
    if (settings.network.clients_max == wanted) return {};
    return fail(
        fmt::format("The operating system is not able to handle the specified number of "
                    "clients, try with {}",
                    settings.network.clients_max));
  });
}

void Service::set_memory_threads() {
  const auto apply = [](const config::Settings& settings) -> Result<> {
    if (os::return_memory_in_background(settings.process.jemalloc_background_thread)) return {};
    return fail("jemalloc could not start or stop its background threads");
  };
  if (const Result<> applied = apply(server_.settings()); !applied)
    server_.logger().warning("{}", applied.error().text());
  server_.config().on_change({"jemalloc-bg-thread"}, apply);
}

Service::~Service() {
  // Why a node could not load its data stays the last that it says.
  if (!pid_file_.empty() && !server_.policy().loading)
    server_.logger().notice("Deleting the pid file {}.", pid_file_);
  remove_pid_file();
}

Result<> Service::on_phase(Phase phase) {
  switch (phase) {
    case Phase::starting:
      report_supervisor();
      return fit_clients_max(server_.config().edit());
    case Phase::listening:
      write_pid_file();
      remove_leftovers();
      follow_container();
      tell_supervisor("STATUS=Banyan is loading...\n");
      env_.main_loop().post([this] { ask_for_patience(); });  // when it knows whether it loads
      // They speed up the loading, and no client waits yet.
      os::allow_huge_pages(server_.eviction().budget().has_room_for_huge_pages());
      break;
    case Phase::ready:
      os::allow_huge_pages(!server_.settings().process.disable_transparent_huge_pages);
      tell_supervisor(server_.policy().is_replica
                          ? "STATUS=Ready to accept connections, as a replica\nREADY=1\n"
                          : "STATUS=Ready to accept connections\nREADY=1\n");
      if (supervisor_ == Supervised::upstart) os::stop_for_upstart();
      break;
    case Phase::stopping:
      tell_supervisor("STOPPING=1\n");
      break;
  }
  return {};
}

void Service::report_supervisor() {
  const Supervised wanted = server_.settings().process.supervised;
  if (supervisor_ == Supervised::systemd) {
    server_.logger().notice(
        "Reporting the server's state to systemd. TimeoutStartSec and TimeoutStopSec of the unit "
        "should leave enough time to load and save the data.");
  } else if (supervisor_ == Supervised::upstart) {
    server_.logger().notice(
        "Running under upstart. The process will stop itself with SIGSTOP to report that it is "
        "ready.");
  } else if (wanted == Supervised::systemd) {
    server_.logger().warning(
        "'supervised systemd' has no effect, because the environment variable NOTIFY_SOCKET is not "
        "set.");
  } else if (wanted == Supervised::upstart) {
    server_.logger().warning(
        "'supervised upstart' has no effect, because the environment variable UPSTART_JOB is not "
        "set.");
  }
}

void Service::tell_supervisor(std::string state) {
  if (supervisor_ != Supervised::systemd) return;
  untold_.push_back(std::move(state));
  if (untold_.size() == 1) send_untold();
}

// systemd may be busy for a while. Without READY=1 it would end this process in the end.
void Service::send_untold() {
  while (!untold_.empty()) {
    const os::Notified notified = os::notify_supervisor(untold_.front());
    if (notified == os::Notified::try_again) {
      env_.main_loop().call_after(kNotifyPause, [this] { send_untold(); });
      return;
    }
    if (notified == os::Notified::no)
      server_.logger().warning(
          "Cannot report the server's state to systemd, because NOTIFY_SOCKET does not accept "
          "messages.");
    untold_.erase(untold_.begin());
  }
}

// A large file may take longer to load than TimeoutStartSec allows: it is no reason to be killed.
void Service::ask_for_patience() {
  if (supervisor_ != Supervised::systemd || !server_.persistence().is_loading()) return;
  tell_supervisor(fmt::format("EXTEND_TIMEOUT_USEC={}\n", (3 * kPatience) / 1us));
  env_.main_loop().call_after(kPatience, [this] { ask_for_patience(); });
}

Result<> Service::fit_clients_max(config::Settings& settings) {
  std::uint32_t& clients_max = settings.network.clients_max;
  // data-disk-size can be set later, so room for its files is asked for in any case.
  constexpr std::uint64_t kDescriptorsOfDataDisk = 160;
  const bool has_disk = settings.memory.disk_bytes != 0;
  const std::uint64_t kept = kDescriptorsKept + (has_disk ? kDescriptorsOfDataDisk : 0) +
                             kDescriptorsPerLoop * (server_.workers().size() - 1);
  const std::uint64_t wanted = clients_max + kept;
  const os::DescriptorLimit limit =
      os::raise_descriptor_limit(wanted + (has_disk ? 0 : kDescriptorsOfDataDisk));
  if (limit.now >= wanted) {
    if (limit.now != limit.before)
      server_.logger().notice("Raised the limit on open files to {} from {}.", limit.now,
                              limit.before);
    return {};
  }
  if (limit.now <= kept)
    return fail(
        fmt::format("The server cannot start with a limit of {} open files. Raise 'ulimit -n' or "
                    "LimitNOFILE to at least {}.",
                    limit.now, wanted));
  server_.logger().warning("maxclients {} needs a limit of at least {} open files.", clients_max,
                           wanted);
  server_.logger().warning("Cannot raise the limit on open files to {}: {}.", wanted, limit.error);
  clients_max = static_cast<std::uint32_t>(limit.now - kept);
  server_.logger().warning(
      "The limit on open files is {}, so maxclients is lowered to {}. To serve more clients, raise "
      "'ulimit -n' or LimitNOFILE.",
      limit.now, clients_max);
  return {};
}

// Only now that the addresses are ours: the file of a node that serves must not be overwritten by
// one that cannot.
void Service::write_pid_file() {
  const config::Process& settings = server_.settings().process;
  std::string path = settings.pid_file;
  if (path.empty() && settings.daemonize && supervisor_ == Supervised::none) path = kPidFile;
  if (path.empty()) return;
  path = config::absolute_path(server_.settings().persistence.directory, path);
  const auto write = [&]() -> Result<> {
    TRY(const std::unique_ptr<File> file, os::create_public(path));
    return file->write_all(fmt::format("{}\n", env_.process_id()));
  };
  if (const Result<> written = write(); !written)
    return server_.logger().warning("Cannot write the pid file: {}", written.error().text());
  pid_file_ = path;
}

// Unless it is another's by now.
void Service::remove_pid_file() {
  if (pid_file_.empty()) return;
  const Result<std::string> text = read_whole_file(env_.files(), pid_file_);
  if (text && *text == fmt::format("{}\n", env_.process_id())) (void)env_.files().remove(pid_file_);
  pid_file_.clear();
}

// Of saves under which a process was killed.
void Service::remove_leftovers() {
  const std::string file = env_.files().follow_links(server_.snapshots().path());
  const std::string directory = directory_of(file);
  const Result<std::vector<std::string>> names = env_.files().list(directory);
  if (!names) return;
  for (const std::string& name : *names)
    if (persist::is_temporary_rdb(name) &&
        os::remove_if_abandoned(config::absolute_path(directory, name)))
      server_.logger().notice(
          "Removed the temporary file {}, which an interrupted save left behind.", name);
}

void Service::copy_log() {
  const config::Logging& settings = server_.settings().logging;
  if (!settings.syslog) return;
  system_log_ = std::make_shared<os::SystemLog>(
      settings.syslog_identity, static_cast<int>(settings.syslog_facility) -
                                    static_cast<int>(config::SyslogFacility::local0));
  server_.logger().set_copy([log = system_log_](config::LogLevel level, Bytes text) {
    log->write(priority_of(level), text);
  });
}

void Service::prepare_report() {
  report_ = std::make_unique<os::CrashReport>(os::CrashReport::Options{
      .log = env_.log_descriptor(),
      .program = fmt::format("Banyan {}", kBanyanVersion),
      .program_file = env_.system_facts().executable,
      .sections = {{"RUNNING COMMAND", [this] { return describe_running(); }},
                   {"SERVER INFO", [this] { return all_info(server_); }},
                   {"CONNECTED CLIENTS", [this] { return list_clients(server_); }}},
      .at_end = [this] { remove_pid_file(); }});
  const auto apply = [this](const config::Settings& settings) -> Result<> {
    report_->enable(settings.process.crash_log);
    report_->exit_on_panic(settings.process.exit_on_panic);
    return {};
  };
  (void)apply(server_.settings());
  server_.config().on_change({"crash-log-enabled", "use-exit-on-panic"}, apply);
  for (const auto& worker : server_.workers())
    worker->loop().post([threads = threads_, number = worker->number()] {
      os::CrashReport::watch_thread();
      (*threads)[number] = os::thread_id();
    });
}

// The limit of a container can change at any time, and the kernel does not announce that.
void Service::follow_container() {
  env_.main_loop().call_after(1s, [this] {
    env_.main_loop().offload(os::reread_memory_limit, [this] {
      server_.set_machine_memory(os::allowed_memory_bytes());
      follow_container();
    });
  });
}

void Service::start_watchdog() {
  std::vector<Loop*> loops;
  for (const auto& worker : server_.workers()) loops.push_back(&worker->loop());
  watchdog_ = std::make_unique<os::Watchdog>(os::Watchdog::Options{
      .loops = std::move(loops),
      .program_file = env_.system_facts().executable,
      .describe = [this](std::span<char> to) { return name_running(to); },
      .report = [this](const std::string& line) { server_.logger().warning("{}", line); }});
  const auto apply = [this](const config::Settings& settings) -> Result<> {
    const std::chrono::milliseconds period = settings.process.watchdog_period;
    watchdog_->set_period(period.count() == 0 ? period : std::max(period, kWatchdogPeriodMin));
    return {};
  };
  (void)apply(server_.settings());
  server_.config().on_change({"watchdog-period"}, apply);
}

// In a signal handler.
std::size_t Service::name_running(std::span<char> to) const {
  const int self = os::thread_id();
  for (const auto& worker : server_.workers()) {
    const auto running = worker->dispatcher().running();
    if ((*threads_)[worker->number()] != self || !running || running->spec == nullptr) continue;
    return std::min(to.size(), fmt::format_to_n(to.data(), to.size(), "'{}' of client id={}",
                                                running->spec->name, running->session.id)
                                   .size);
  }
  return std::min(to.size(), fmt::format_to_n(to.data(), to.size(), "no client command").size);
}

// On the thread that crashed.
std::string Service::describe_running() const {
  const int self = os::thread_id();
  for (const auto& worker : server_.workers()) {
    if ((*threads_)[worker->number()] != self) continue;
    const auto running = worker->dispatcher().running();
    if (!running) return "no command\n";
    std::string text;
    if (const Connection* client = connection_of(running->session))
      text = describe_client(*client, worker->loop().now()) + '\n';
    const bool hides = server_.settings().logging.hide_user_data;
    text += fmt::format("argc: {}\n", running->words.size());
    for (std::size_t i = 0; i < running->words.size() && i < kWordsShown; ++i)
      text += fmt::format("argv[{}]: {}\n", i, shown_word(*running, i, hides));
    return text;
  }
  return "not a worker thread\n";
}

}  // namespace banyan::server
