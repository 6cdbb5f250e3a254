// banyan-dashboard: monitors the given servers, and serves a page about them until a signal stops
// it.
#include <fmt/core.h>

#include <cstdio>

#include "base/text_file.h"
#include "client/url.h"
#include "curl/client.h"
#include "net/kernel_env.h"
#include "options/options_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "programs/dashboard/balancing.h"
#include "programs/dashboard/certificates.h"
#include "programs/dashboard/command_line.h"
#include "programs/dashboard/core/poller.h"
#include "programs/dashboard/imports.h"
#include "programs/dashboard/logins.h"
#include "programs/dashboard/pages.h"
#include "programs/dashboard/store/open_store.h"

namespace banyan::dashboard {
namespace {

// Replaces the servers of the URLs with those of --import. Returns the owner of each slot, if the
// file has that information.
Result<std::vector<std::uint32_t>> import_servers(Files& files, CommandLine& config) {
  if (config.import_file.empty()) return std::vector<std::uint32_t>();
  TRY(const std::string text, read_text_file(files, config.import_file));
  TRY_IN(Import import, read_import(config.import_file, text), config.import_file);
  if (!config.servers.origins.empty()) {
    import.servers.login = config.servers.login;
    import.servers.sentinel_login = config.servers.sentinel_login;
  }
  config.servers = std::move(import.servers);
  return std::move(import.owners);
}

// Standard output may be the audit log, whose lines are JSON. Unlike fmt::print, fputs does not
// throw if the line cannot be written.
void log_line(const std::string& line) {
  (void)std::fputs(fmt::format("banyan-dashboard: {}\n", line).c_str(), stderr);
}

Result<Monitoring> read_monitoring(Files& files, const CommandLine& config) {
  const MonitoringOptions& given = config.monitoring;
  Monitoring monitoring = {.proxies = config.proxies,
                           .history_file = given.history_file,
                           .alerts = given.alerts,
                           .log = log_line};
  monitoring.proxy_login.user = given.proxy_user;
  monitoring.proxy_login.is_encrypted = config.proxies_use_tls;
  if (!given.proxy_password_file.empty()) {
    TRY_IN(const std::string text, read_text_file(files, given.proxy_password_file),
           "--proxy-password-file");
    monitoring.proxy_login.password = trim(Bytes(text).substr(0, text.find('\n')));
    if (monitoring.proxy_login.password.empty())
      return fail(given.proxy_password_file + ": its first line must be the password");
  }
  if (monitoring.alerts.deployment.empty())
    monitoring.alerts.deployment = group_name_of(config.servers.origins.at(0));
  return monitoring;
}

struct PageListeners {
  std::unique_ptr<Listener> plain, encrypted;  // one may be null
};

Result<PageListeners> listen_for_browsers(Loop& loop, const CommandLine& config, Pages& pages) {
  const auto accept = [&pages](std::unique_ptr<Stream> stream) { pages.accept(std::move(stream)); };
  PageListeners listeners;
  if (const std::optional<Address>& at = config.listen) {
    TRY_IN(listeners.plain, loop.listen(*at, {}, accept), "listen on " + at->to_string());
  }
  if (const std::optional<Address>& at = config.tls_listen) {
    TRY_IN(listeners.encrypted, loop.listen(*at, https_listen_options(log_line), accept),
           "listen on " + at->to_string());
  }
  return listeners;
}

void handle_signals(net::KernelEnv& env, const CommandLine& config) {
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&env] { env.stop(0); });
  env.on_signal(Signal::hang_up, [&env, &config] {
    const Result<> read = read_certificates(env, config);
    if (!read)
      log_line("Cannot reload the certificates, so the old ones stay in use: " +
               read.error().describe());
  });
}

void report_readiness(const PageListeners& listeners) {
  if (listeners.plain)
    fmt::print("The page is on http://{}/\n", listeners.plain->local().to_string());
  if (listeners.encrypted)
    fmt::print("The page is on https://{}/\n", listeners.encrypted->local().to_string());
  std::fflush(stdout);
  if (os::has_notify_socket()) (void)os::notify_supervisor("READY=1");
}

Result<int> serve(CommandLine config) {
  net::KernelEnv env;
  env.set_http_client_factory(curl::make_client);
  TRY_DO(client::read_password_files(env.files(), config.servers));
  TRY(std::vector<std::uint32_t> owners, import_servers(env.files(), config));
  config.servers.login.tool_name = "banyan-dashboard";
  TRY_DO(read_certificates(env, config));
  TRY(Audit audit, Audit::open(env, config.audit_file));
  TRY(Access::Settings logins, set_up_logins(env, config, audit, log_line));
  Access access(std::move(logins));
  Loop& loop = env.main_loop();
  TRY(const std::unique_ptr<Store> store,
      open_store(env, config.store, config.store_access, config.announce, log_line));
  TRY(std::unique_ptr<HttpClient> http, env.make_http_client(loop));
  TRY(const Monitoring monitoring, read_monitoring(env.files(), config));
  ApiContext context(env, config.servers, audit, *store, config.announce, monitoring,
                     std::move(http));
  context.peer_tls = tls_between_dashboards(config);
  if (context.maps != nullptr) context.maps->first_owners = std::move(owners);
  context.programs =
      std::make_unique<Programs>(env, config.programs, config.servers.login, context.jobs);
  Pages pages(context, access);
  context.send = [&](const std::string& events) { pages.send_events(events); };
  store->on_change = [&] { context.keeper.refresh(); };
  TRY(const PageListeners listeners, listen_for_browsers(loop, config, pages));
  if (store->leads()) context.keeper.refresh();  // a file store is already loaded
  Balancing balancing(context, config.balance, config.programs.description);
  const Poller poller(loop, config.servers, context.board, [&](const std::string& events) {
    context.on_refresh(events);
    balancing.look();
  });
  handle_signals(env, config);
  report_readiness(listeners);
  return env.run();
}

}  // namespace
}  // namespace banyan::dashboard

int main(int argc, char** argv) {
  using namespace banyan;
  os::KernelFiles files;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto words = options::with_options_file(files, arguments);
  const Result<dashboard::CommandLine> config =
      words ? dashboard::parse_command_line(*words) : std::unexpected(words.error());
  if (!config) {
    fmt::print(stderr, "{}",
               options::refusal("banyan-dashboard", config.error(), words.value_or(arguments)));
    return 2;
  }
  if (config->request != options::Request::run) {
    fmt::print("{}", options::answer(dashboard::describe_program(), config->request));
    return 0;
  }
  const Result<int> code = config->hashed_user ? dashboard::print_account_line(*config->hashed_user)
                                               : dashboard::serve(*config);
  if (code) return *code;
  fmt::print(stderr, "banyan-dashboard: {}\n",
             options::without_passwords(code.error().describe(), *words));
  return 1;
}
