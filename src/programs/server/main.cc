// banyan-server: reads its settings, then runs one node on this machine.
#include <fmt/core.h>
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "config/command_line.h"
#include "config/server_options.h"
#include "net/kernel_env.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "programs/server/service.h"
#include "protocols/sentinel/conf_lines.h"

// What jemalloc takes from the kernel may be huge pages, where the process allows them (Service).
extern "C" {
const char* malloc_conf = "thp:always";
}

namespace {

banyan::Result<std::string> read_stdin() {
  std::string text;
  char chunk[4096];
  while (const std::size_t count = std::fread(chunk, 1, sizeof chunk, stdin))
    text.append(chunk, count);
  return text;
}

// Handles invocations that only print something: prints it, and returns the exit status; nullopt:
// start the server.
std::optional<int> answer_only(banyan::config::CommandLine::Mode mode) {
  using Mode = banyan::config::CommandLine::Mode;
  switch (mode) {
    case Mode::serve:
      return std::nullopt;
    case Mode::version:
      fmt::print("{}\n", banyan::config::describe_program().version);
      return 0;
    case Mode::help:
      fmt::print("{}", banyan::options::render_help(banyan::config::describe_program()));
      return 0;
    case Mode::check_system:
      fmt::print(stderr, "--check-system: this server knows no such checks.\n");
      return 1;
  }
  return 1;
}

// Before the end: the kernel takes the memory of the data back at once, destructors entry by entry.
void leave_to_the_kernel([[maybe_unused]] banyan::store::Keyspace& keyspace) {
#ifndef __SANITIZE_ADDRESS__  // it would call that a leak
  std::vector<std::shared_ptr<banyan::store::TableSet>> nothing;
  for (unsigned i = 0; i < keyspace.database_count(); ++i)
    nothing.push_back(keyspace.make_table_set());
  (void)new auto(keyspace.exchange(std::move(nothing)));
#endif
}

int refuse(const banyan::Error& why) {
  fmt::print(stderr, "{}\n", why.describe());
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  using namespace banyan;
  const std::vector<std::string> arguments(argv, argv + argc);
  const config::CommandLine command_line = config::parse_command_line(arguments);
  if (const auto status = answer_only(command_line.mode)) return *status;
  os::KernelFiles files;
  Result<config::Loaded> loaded = config::load(files, command_line, read_stdin);
  if (!loaded) return refuse(loaded.error());
  if (const Result<> checked = config::check_effects(*loaded); !checked)
    return refuse(checked.error());
  if (loaded->sentinel)
    if (const auto read = sentinel::read_lines(loaded->settings.sentinel); !read)
      return refuse(read.error());
  if (const Result<> gone = server::Service::enter_background(loaded->settings.process); !gone)
    return refuse(gone.error());
  os::reserve_descriptors(loaded->settings.network.clients_max);
  net::KernelEnv env;
  server::Server server(env, *std::move(loaded), &env);
  server.watch_scripts(env.start_worker("scripts"));
  const server::Service service(env, server);
  if (const Result<> started = server.start(); !started) {
    server.logger().warning("{}", started.error().text());
    return 1;
  }
  const int status = env.run();
  leave_to_the_kernel(server.keyspace());
  return status;
}
