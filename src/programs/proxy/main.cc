// banyan-proxy: reads what it is told, then serves clients until a signal ends it.
#include <fmt/core.h>

#include <cstdio>

#include "base/options_file.h"
#include "base/version.h"
#include "net/kernel_env.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "programs/proxy/command_line.h"
#include "programs/proxy/core/proxy.h"
#include "programs/proxy/core/status_pages.h"
#include "programs/proxy/nutcracker_options.h"
#include "programs/proxy/nutcracker_service.h"
#include "programs/proxy/operation_options.h"
#include "programs/proxy/succession.h"
#include "programs/proxy/tls.h"

int main(int argc, char** argv) {
  using namespace banyan;
  constexpr std::uint64_t kDescriptors = 1'000'000;  // or as many as it may have
  constexpr std::uint64_t kDescriptorsReserved = 32'768;
  (void)os::raise_descriptor_limit(kDescriptors);
  os::reserve_descriptors(kDescriptorsReserved);
  os::KernelFiles files;
  auto words = with_options_file(files, {argv + 1, argv + argc});
  if (!words) {
    fmt::print(stderr, "banyan-proxy: {}\n", words.error().describe());
    return 2;
  }
  Result<proxy::Operation> operation = proxy::take_operation(*words);
  if (operation && proxy::are_for_nutcracker(*words))
    return proxy::run_as_nutcracker({argv + 1, argv + argc}, *words, *operation);
  Result<proxy::CommandLine> told =
      operation ? proxy::parse_command_line(*words) : std::unexpected(operation.error());
  if (!told) {
    fmt::print(stderr, "banyan-proxy: {}; --help describes the arguments\n",
               told.error().describe());
    return 2;
  }
  if (told->mode == proxy::CommandLine::Mode::help) {
    fmt::print("{}", proxy::kUsage);
    return 0;
  }
  if (told->mode == proxy::CommandLine::Mode::version) {
    fmt::print("Banyan proxy v={}\n", kBanyanVersion);
    return 0;
  }
  told->settings.operation = *operation;
  proxy::Succession::Link predecessor = proxy::Succession::find_predecessor();
  net::KernelEnv env;
  proxy::Proxy proxy(env, told->settings);
  proxy::StatusPages pages(env, proxy);
  proxy::Succession succession(
      env, proxy, {argv + 1, argv + argc}, std::move(predecessor),
      [](const std::string& text) { fmt::print(stderr, "banyan-proxy: {}\n", text); });
  succession.inherit();
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&env] { env.stop(0); });
  env.on_signal(Signal::hang_up, [&env, &settings = told->settings] {
    if (const Result<> read = proxy::configure_tls(env, settings); !read)
      fmt::print(stderr, "banyan-proxy: the certificates stay: {}\n", read.error().describe());
  });
  Result<> started = proxy::configure_tls(env, told->settings);
  if (started) started = proxy.start();
  if (started && operation->metrics) started = pages.start(*operation->metrics);
  if (!started) {
    fmt::print(stderr, "banyan-proxy: {}\n", started.error().describe());
    return 1;
  }
  succession.begin();
  return env.run();
}
