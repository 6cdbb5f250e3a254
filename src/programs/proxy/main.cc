// banyan-proxy: reads its options, and then serves clients until a signal ends it.
#include <fmt/core.h>

#include <cstdio>

#include "base/password_file.h"
#include "client/url.h"
#include "net/delivery.h"
#include "net/kernel_env.h"
#include "options/digest.h"
#include "options/options_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "programs/proxy/command_line.h"
#include "programs/proxy/nutcracker_service.h"
#include "programs/proxy/operation_options.h"
#include "programs/proxy/sessions/proxy.h"
#include "programs/proxy/sessions/status_pages.h"
#include "programs/proxy/succession.h"
#include "programs/proxy/tls.h"

static banyan::Result<> read_pool_passwords(banyan::Files& files,
                                            banyan::proxy::Settings& settings) {
  for (banyan::proxy::Pool& pool : settings.pools) {
    TRY_DO(banyan::client::read_password_files(files, pool.servers));
    if (pool.password_file.empty()) continue;
    TRY(pool.password, banyan::read_password(files, pool.password_file));
  }
  return {};
}

int main(int argc, char** argv) {
  using namespace banyan;
  constexpr std::uint64_t kDescriptors = 1'000'000;  // or as many as the system allows
  constexpr std::uint64_t kDescriptorsReserved = 32'768;
  (void)os::raise_descriptor_limit(kDescriptors);
  os::reserve_descriptors(kDescriptorsReserved);
  os::KernelFiles files;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  auto words = options::with_options_file(files, arguments);
  const std::string digest = options::digest_of(words.value_or(arguments));
  const Result<proxy::Operation> operation =
      words ? proxy::take_operation(*words) : std::unexpected(words.error());
  if (operation && proxy::are_for_nutcracker(*words))
    return proxy::run_as_nutcracker(arguments, *words, *operation);
  Result<proxy::CommandLine> parsed =
      operation ? proxy::parse_command_line(*words) : std::unexpected(operation.error());
  if (!parsed) {
    fmt::print(stderr, "{}",
               options::refusal("banyan-proxy", parsed.error(), words.value_or(arguments)));
    return 2;
  }
  if (parsed->request != options::Request::run) {
    fmt::print("{}", options::answer(proxy::describe_program(), parsed->request));
    return 0;
  }
  if (const Result<> read = read_pool_passwords(files, parsed->settings); !read) {
    fmt::print(stderr, "banyan-proxy: {}\n", read.error().describe());
    return 2;
  }
  parsed->settings.operation = *operation;
  parsed->settings.operation.options_digest = digest;
  proxy::Succession::Link predecessor = proxy::Succession::find_predecessor();
  net::KernelEnv env;
  proxy::Proxy proxy(env, parsed->settings, net::finish_sending);
  proxy::StatusPages pages(env, proxy);
  proxy::Succession succession(
      env, proxy, arguments, std::move(predecessor),
      [](const std::string& text) { fmt::print(stderr, "banyan-proxy: {}\n", text); });
  succession.inherit();
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&] { succession.end(operation->drain); });
  proxy::watch_certificates(env, parsed->settings, proxy);
  Result<> started = proxy::configure_tls(env, parsed->settings);
  if (started) started = proxy.start();
  if (started && operation->metrics) started = pages.start(*operation->metrics);
  if (!started) {
    fmt::print(stderr, "banyan-proxy: {}\n",
               options::without_passwords(started.error().describe(), *words));
    env.stop(1);
    return env.run();  // ends the workers' threads before the proxy is destroyed
  }
  proxy::note_certificate_ends(env, operation->tls, proxy);
  succession.begin();
  return env.run();
}
