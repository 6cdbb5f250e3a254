// banyan-backup, and under its second name banyan-restore. The main thread runs the event loop, and
// the command runs on a thread that may wait.
#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>
#include <thread>

#include "changes/sources/sentinel_check.h"
#include "client/url.h"
#include "curl/client.h"
#include "net/kernel_env.h"
#include "options/options_file.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/process.h"
#include "programs/backup/actions.h"
#include "programs/backup/store/folder.h"
#include "programs/backup/store/s3.h"

namespace {

using namespace banyan;
using namespace banyan::backup;

Result<> carry_out(Env& env, Loop& http_loop, Console& console, const CommandLine& told) {
  Identities keys;
  if (!told.key_file.empty()) {
    TRY(const std::string text, read_whole_file(env.files(), told.key_file));
    TRY_IN(keys, parse_identities(text), told.key_file);
  }
  const bool writes = told.action == Action::create || told.action == Action::run;
  TRY(const std::unique_ptr<Destination> destination,
      told.destination.starts_with(kS3Scheme)
          ? open_s3(env, http_loop, console, told.destination, told.s3)
          : open_folder(env, told.destination, writes));
  const Repository repository{env, console, *destination, keys};
  if (writes) return record(repository, told);
  if (told.action == Action::list) return list_backups(repository, told);
  return told.action == Action::verify ? verify_backups(repository, told)
                                       : restore(repository, told);
}

// A supervisor usually waits ten seconds. A call to a disk that hangs cannot be interrupted.
void stop_on_signals(Env& env, Console& console) {
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env.on_signal(signal, [&] {
      console.is_stopping = true;
      env.main_loop().call_after(7s, [&] { console.is_overdue = true; });
      ::alarm(9);
    });
}

int run(const std::string& program, CommandLine told) {
  net::KernelEnv env;
  Console console(program);
  console.shows_time = told.action == Action::run;
  if (told.prints_json) console.progress_interval = 1s;
  env.set_http_client_factory(curl::make_client);
  if (told.servers)
    if (const Result<> read = client::read_password_files(env.files(), *told.servers); !read) {
      console.say(read.error().describe());
      return 2;
    }
  if (told.servers && told.servers->login.is_encrypted)
    if (const Result<> set = env.set_client_tls(told.tls, {.is_checked = told.checks_tls_names});
        !set) {
      console.say(set.error().describe());
      return 1;
    }
  changes::SentinelCheck sentinels(env.main_loop(),
                                   [&](const std::string& text) { console.say(text); });
  if (told.servers) sentinels.watch(*told.servers, "--sentinel-password");
  stop_on_signals(env, console);
  Loop& http_loop = env.start_worker("http");
  const std::jthread command([&] {  // it inherits the mask in which those signals are blocked
    const Result<> result = carry_out(env, http_loop, console, told);
    if (!result) console.say(result.error().describe());
    env.stop(result ? 0 : 1);
  });
  return env.run();
}

}  // namespace

int main(int argc, char** argv) {
  const bool restores = argc > 0 && Bytes(argv[0]).ends_with("banyan-restore");
  const std::string program = restores ? "banyan-restore" : "banyan-backup";
  const std::vector<std::string> arguments(argv + std::min(argc, 1), argv + argc);
  Result<std::vector<std::string>> words = arguments;
  Action action = restores ? Action::restore : action_named(arguments.empty() ? "" : arguments[0]);
  if (action != Action::none && !restores) words->erase(words->begin());
  if (action == Action::none && !arguments.empty() && arguments[0].ends_with(".conf")) {
    os::KernelFiles files;
    words = options::with_options_file(files, arguments);
    action = Action::run;
  }
  const Result<CommandLine> told = words ? parse_command_line(action, *words, os::unix_ms_now())
                                         : std::unexpected(words.error());
  if (!told) {
    fmt::print(stderr, "{}", options::refusal(program, told.error(), words.value_or(arguments)));
    return 2;
  }
  if (told->request == options::Request::run) return run(program, *told);
  const bool is_restore = action == Action::restore;
  fmt::print("{}",
             options::answer(is_restore ? describe_restore() : describe_program(), told->request));
  return 0;
}
