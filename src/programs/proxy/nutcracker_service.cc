#include "programs/proxy/nutcracker_service.h"

#include <fmt/chrono.h>
#include <fmt/core.h>

#include <cstdio>

#include "base/version.h"
#include "net/delivery.h"
#include "net/kernel_env.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/log_level.h"
#include "programs/proxy/command_line.h"
#include "programs/proxy/nutcracker_options.h"
#include "programs/proxy/sessions/statistics_port.h"
#include "programs/proxy/sessions/status_pages.h"
#include "programs/proxy/succession.h"
#include "proxy_settings/nutcracker_file.h"

namespace banyan::proxy {
namespace {

// The log levels have Twemproxy's numbers.
constexpr int kError = 3, kWarning = 4, kNotice = 5, kInfo = 6;

std::string name_of_host(Files& files) {
  const Result<std::string> line = read_whole_file(files, "/proc/sys/kernel/hostname");
  return line ? line->substr(0, line->find('\n')) : "unknown";
}

Result<Settings> read_settings(Files& files, const std::string& path) {
  TRY(const std::string text, read_whole_file(files, path));
  TRY_IN(Settings settings, read_nutcracker_file(text), path);
  return settings;
}

class Service {
 public:
  Service(const NutcrackerOptions& options, const Settings& settings,
          const std::vector<std::string>& command, Succession::Link predecessor)
      : options_(options),
        warnings_(settings.warnings),
        operation_(settings.operation),
        proxy_(env_, settings, net::finish_sending),
        port_(env_, proxy_, name_of_host(env_.files())),
        pages_(env_, proxy_),
        succession_(env_, proxy_, command, std::move(predecessor),
                    [this](const std::string& text) { log(kNotice, text); }) {}

  int run() {
    if (const Result<> started = start(); !started) {
      log(kError, fmt::format("cannot start: {}", started.error().describe()));
      if (!options_.log_file.empty() && !options_.is_daemon)
        fmt::print(stderr, "banyan-proxy: {}\n", started.error().describe());
      env_.stop(1);
      return env_.run();  // ends the workers' threads before the proxy is destroyed
    }
    const int code = env_.run();
    if (options_.is_daemon && !succession_.has_successor())
      (void)env_.files().remove(options_.pid_file);
    log(kNotice, "ends");
    return code;
  }

 private:
  Result<> start() {
    os::let_signals_change_log_level(options_.log_level, kLogLevelMax);
    if (!options_.log_file.empty()) TRY_DO(env_.set_log_file(options_.log_file));
    env_.on_signal(Signal::terminate, [this] { succession_.end(operation_.drain); });
    env_.on_signal(Signal::interrupt, [this] { env_.stop(1); });
    env_.on_signal(Signal::hang_up, [this] { reload(); });
    seen_ = read_ = last_written();
    succession_.inherit();
    TRY_DO(proxy_.start());
    TRY_DO(port_.start(options_.statistics));
    if (operation_.metrics) TRY_DO(pages_.start(*operation_.metrics));
    if (options_.is_daemon) {
      TRY_IN(const auto file, env_.files().create(options_.pid_file), options_.pid_file);
      TRY_DO(file->write_all(std::to_string(env_.process_id())));
    }
    for (const std::string& text : warnings_) log(kWarning, text);
    log(kNotice, fmt::format("banyan-proxy {} serves {}; statistics on {}", kBanyanVersion,
                             options_.file, options_.statistics.to_string()));
    succession_.begin();
    schedule_file_check();
    return {};
  }

  void schedule_file_check() {
    env_.main_loop().call_after(1s, [this] {
      // A file that is still being written may happen to be valid although pools are missing, so it
      // is read only after it has stopped changing.
      const UnixMs now = last_written(), before = std::exchange(seen_, now);
      if (now != read_ && now == before && now != 0) reload();
      schedule_file_check();
    });
  }

  UnixMs last_written() { return env_.files().modified(options_.file).value_or(0); }

  void reload() {
    read_ = last_written();
    Result<Settings> settings = read_settings(env_.files(), options_.file);
    if (!settings) return refuse(settings.error());
    const std::vector<std::string> warnings = settings->warnings;
    const Result<Reload> plan = proxy_.change(*std::move(settings));
    if (!plan) return refuse(plan.error());
    if (plan->changes_nothing()) return log(kInfo, options_.file + ": nothing has changed");
    for (const std::string& text : warnings) log(kWarning, text);
    if (plan->needs_restart)
      log(kWarning, "workers: the new number takes effect only after a restart");
    log(kNotice, options_.file + ": the new settings are in force");
  }

  void refuse(const Error& why) {
    log(kError, fmt::format("cannot reload the configuration; keeping the current settings: {}",
                            why.describe()));
  }

  void log(int level, const std::string& text) {
    if (level > os::log_level()) return;
    const UnixMs now = env_.unix_ms();
    const std::time_t seconds = now / 1000;
    std::tm local{};
    ::localtime_r(&seconds, &local);
    env_.write_log_line(fmt::format("[{:%Y-%m-%d %H:%M:%S}.{:03}] {}\n", local, now % 1000, text));
  }

  const NutcrackerOptions options_;
  const std::vector<std::string> warnings_;
  const Operation operation_;
  net::KernelEnv env_;
  Proxy proxy_;
  StatisticsPort port_;
  StatusPages pages_;
  Succession succession_;
  // The file's modification time at the last check and at the last read.
  UnixMs seen_ = 0, read_ = 0;
};

int test_file(const NutcrackerOptions& options, const Result<Settings>& settings) {
  if (!settings) {
    fmt::print(stderr, "banyan-proxy: {}\n", settings.error().describe());
    return 1;
  }
  for (const std::string& text : settings->warnings)
    fmt::print(stderr, "banyan-proxy: warning: {}\n", text);
  if (options.mode == NutcrackerOptions::Mode::test)
    fmt::print(stderr, "banyan-proxy: configuration file '{}' syntax is ok\n", options.file);
  return 0;
}

}  // namespace

int run_as_nutcracker(const std::vector<std::string>& command,
                      const std::vector<std::string>& arguments, const Operation& operation) {
  const Result<NutcrackerOptions> parsed =
      operation.tls == TlsOptions() ? parse_nutcracker_options(arguments)
                                    : fail(
                                          "the TLS options need --listen, because Twemproxy's "
                                          "configuration file cannot describe TLS");
  if (!parsed) {
    fmt::print(stderr, "{}", options::refusal("banyan-proxy", parsed.error(), arguments));
    return 1;
  }
  switch (parsed->mode) {
    case NutcrackerOptions::Mode::help:
      fmt::print("{}", options::render_help(describe_program()));
      return 0;
    case NutcrackerOptions::Mode::version:
      fmt::print("{}\n", describe_program().version);
      return 0;
    case NutcrackerOptions::Mode::describe:
      fmt::print("{}", describe_statistics());
      return 0;
    case NutcrackerOptions::Mode::test:
    case NutcrackerOptions::Mode::serve:
      break;
  }
  os::KernelFiles files;
  Result<Settings> settings = read_settings(files, parsed->file);
  if (!settings || parsed->mode == NutcrackerOptions::Mode::test)
    return test_file(*parsed, settings);
  // This must happen before any thread starts. A successor does not detach, because its predecessor
  // already has.
  Succession::Link predecessor = Succession::find_predecessor();
  const bool detaches = parsed->is_daemon && !predecessor;
  if (const Result<> detached = detaches ? os::detach() : Result<>(); !detached) {
    fmt::print(stderr, "banyan-proxy: {}\n", detached.error().describe());
    return 1;
  }
  settings->operation = operation;
  return Service(*parsed, *settings, command, std::move(predecessor)).run();
}

}  // namespace banyan::proxy
