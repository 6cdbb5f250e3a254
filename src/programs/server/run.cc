#include "programs/server/run.h"

#include <fmt/core.h>
#include <cstdio>
#include <optional>
#include <string>
#include <vector>

#include "config/command_line.h"
#include "config/server_options.h"
#include "net/kernel_env.h"
#include "net/socket.h"
#include "options/render.h"
#include "os/daemon.h"
#include "os/kernel_files.h"
#include "os/mapped_pages.h"
#include "programs/server/service.h"
#include "protocols/sentinel/conf_lines.h"

namespace banyan::server {
namespace {

Result<std::string> read_stdin() {
  std::string text;
  char chunk[4096];
  while (const std::size_t count = std::fread(chunk, 1, sizeof chunk, stdin))
    text.append(chunk, count);
  return text;
}

// Handles invocations that only print something: prints it, and returns the exit status; nullopt:
// start the server.
std::optional<int> answer_only(config::CommandLine::Mode mode) {
  using Mode = config::CommandLine::Mode;
  switch (mode) {
    case Mode::serve:
      return std::nullopt;
    case Mode::version:
      fmt::print("{}\n", config::describe_program().version);
      return 0;
    case Mode::help:
      fmt::print("{}", options::render_help(config::describe_program()));
      return 0;
    case Mode::check_system:
      fmt::print(stderr,
                 "--check-system is not supported. Use 'banyan doctor' to check the machine.\n");
      return 1;
  }
  return 1;
}

// Before the end: the kernel takes the memory of the data back at once, destructors entry by entry.
void leave_to_the_kernel([[maybe_unused]] store::Keyspace& keyspace) {
#ifndef __SANITIZE_ADDRESS__  // it would call that a leak
  std::vector<std::shared_ptr<store::TableSet>> nothing;
  for (unsigned i = 0; i < keyspace.database_count(); ++i)
    nothing.push_back(keyspace.make_table_set());
  (void)new auto(keyspace.exchange(std::move(nothing)));
#endif
}

int refuse_to_start(const Error& why) {
  fmt::print(stderr, "{}\n", why.describe());
  return 1;
}

}  // namespace

int run_program(const std::vector<std::string>& arguments) {
  const config::CommandLine command_line = config::parse_command_line(arguments);
  if (const auto status = answer_only(command_line.mode)) return *status;
  os::KernelFiles files;
  Result<config::Loaded> loaded = config::load(files, command_line, read_stdin);
  if (!loaded) return refuse_to_start(loaded.error());
  if (const Result<> checked = config::check_effects(*loaded); !checked)
    return refuse_to_start(checked.error());
  if (loaded->sentinel)
    if (const auto read = sentinel::read_lines(loaded->settings.sentinel); !read)
      return refuse_to_start(read.error());
  if (const Result<> gone = Service::enter_background(loaded->settings.process); !gone)
    return refuse_to_start(gone.error());
  os::reserve_descriptors(loaded->settings.network.clients_max);
  const bool watches_machines = loaded->sentinel || loaded->settings.cluster.enabled;
  net::KernelEnv env;
  Server server(env, *std::move(loaded), &env);
  server.active_site().use_pages(os::map_pages);
  server.watch_scripts(env.start_worker("scripts"));
  const Service service(env, server);
  if (const Result<> started = server.start(); !started) {
    server.logger().warning("{}", started.error().text());
    return 1;
  }
  if (watches_machines && !net::kernel_reports_acknowledgements())
    server.logger().warning(
        "This kernel does not report unacknowledged TCP segments. A machine that loses power will "
        "be noticed only after down-after-milliseconds or cluster-node-timeout.");
  const int status = env.run();
  leave_to_the_kernel(server.keyspace());
  return status;
}

}  // namespace banyan::server
