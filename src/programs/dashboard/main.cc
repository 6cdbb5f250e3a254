// banyan-dashboard: watches the servers it is told, and serves a page about them until a signal
// ends it.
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
#include "programs/dashboard/command_line.h"
#include "programs/dashboard/core/poller.h"
#include "programs/dashboard/imports.h"
#include "programs/dashboard/pages.h"
#include "programs/dashboard/store/open_store.h"

namespace banyan::dashboard {
namespace {

Result<std::vector<User>> find_users(Files& files, const CommandLine& told) {
  if (!told.users_file.empty()) {
    TRY(const std::string text, read_text_file(files, told.users_file));
    TRY_IN(std::vector<User> users, read_users(text), told.users_file);
    return users;
  }
  if (told.password_file.empty()) return std::vector<User>();
  TRY(const std::string text, read_text_file(files, told.password_file));
  const Bytes password = trim(Bytes(text).substr(0, text.find('\n')));
  if (password.empty()) return fail(told.password_file + ": its first line must be the password");
  return std::vector{make_user("admin", Role::operate, password)};
}

// In the place of URLs. Returns the owner of each slot, if the file says so.
Result<std::vector<std::uint32_t>> import_servers(Files& files, CommandLine& told) {
  if (told.import_file.empty()) return std::vector<std::uint32_t>();
  TRY(const std::string text, read_text_file(files, told.import_file));
  TRY_IN(Import import, read_import(told.import_file, text), told.import_file);
  if (!told.servers.origins.empty()) import.servers.login = told.servers.login;
  told.servers = std::move(import.servers);
  return std::move(import.owners);
}

// Standard output may be the audit log, whose lines are JSON. Unlike fmt::print, fputs does not
// throw if the line cannot be written.
void log_line(const std::string& line) {
  (void)std::fputs(fmt::format("banyan-dashboard: {}\n", line).c_str(), stderr);
}

Result<int> serve(CommandLine told) {
  net::KernelEnv env;
  env.set_http_client_factory(curl::make_client);
  TRY_DO(client::read_password_files(env.files(), told.servers));
  TRY(std::vector<std::uint32_t> owners, import_servers(env.files(), told));
  TRY(std::vector<User> users, find_users(env.files(), told));
  TRY(Audit audit, Audit::open(env, told.audit_file));
  // What the servers protect by a password is not given away to all users of this machine.
  Access access(std::move(users), told.servers.login.password.empty() ? Role::operate : Role::look,
                [&audit](const std::string& user, const std::string& from) {
                  (void)audit.write(user, from, "locked out", {});
                });
  Loop& loop = env.main_loop();
  TRY(const std::unique_ptr<Store> store,
      open_store(env, told.store, told.store_access, told.announce, log_line));
  TRY(std::unique_ptr<HttpClient> http, env.make_http_client(loop));
  Desk desk(env, told.servers, audit, *store, told.announce, told.proxies, std::move(http));
  if (desk.maps != nullptr) desk.maps->first_owners = std::move(owners);
  Pages pages(desk, access);
  desk.send = [&](const std::string& events) { pages.send_events(events); };
  store->on_change = [&] { desk.keeper.refresh(); };
  TRY_IN(const std::unique_ptr<Listener> listener,
         loop.listen(told.listen, {},
                     [&](std::unique_ptr<Stream> stream) { pages.accept(std::move(stream)); }),
         "listen on " + told.listen.to_string());
  if (store->leads()) desk.keeper.refresh();  // a file has its records at once
  const Poller poller(loop, told.servers, desk.board, [&](const std::string& events) {
    desk.send(events);
    desk.keeper.keep_activity();
  });
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&env] { env.stop(0); });
  fmt::print("The page is on http://{}/\n", listener->local().to_string());
  std::fflush(stdout);
  if (os::has_notify_socket()) (void)os::notify_supervisor("READY=1");
  return env.run();
}

}  // namespace
}  // namespace banyan::dashboard

int main(int argc, char** argv) {
  using namespace banyan;
  os::KernelFiles files;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const auto words = options::with_options_file(files, arguments);
  const Result<dashboard::CommandLine> told =
      words ? dashboard::parse_command_line(*words) : std::unexpected(words.error());
  if (!told) {
    fmt::print(stderr, "{}",
               options::refusal("banyan-dashboard", told.error(), words.value_or(arguments)));
    return 2;
  }
  if (told->request != options::Request::run) {
    fmt::print("{}", options::answer(dashboard::describe_program(), told->request));
    return 0;
  }
  const Result<int> code = dashboard::serve(*told);
  if (code) return *code;
  fmt::print(stderr, "banyan-dashboard: {}\n",
             options::without_passwords(code.error().describe(), *words));
  return 1;
}
