#include "programs/backup/process.h"

#include <unistd.h>

#include <thread>

#include "changes/sources/sentinel_check.h"
#include "client/url.h"
#include "curl/client.h"
#include "net/kernel_env.h"
#include "os/waiting.h"
#include "programs/backup/actions.h"
#include "programs/backup/store/folder.h"
#include "programs/backup/store/s3.h"

namespace banyan::backup {
namespace {

// A command line, with the contents of the files that it names.
struct Setup {
  CommandLine told;
  Keyring keys{};
};

class Process {
 public:
  Process(const std::string& program, std::function<Result<CommandLine>()> read_again)
      : console_(program), read_again_(std::move(read_again)) {}

  int run(CommandLine told);

 private:
  Result<> read_passwords(CommandLine& told);
  Result<> use_tls(const CommandLine& told);
  Result<Setup> prepare(CommandLine told);
  void take_signals(Action action);
  void interrupt();
  Result<> reload();
  Result<> carry_out(const Setup& setup);
  Result<> carry_out_with_reloads(Setup setup);

  net::KernelEnv env_;
  Console console_;
  const std::function<Result<CommandLine>()> read_again_;
  Loop* http_loop_ = nullptr;
  // These belong to the main loop.
  std::optional<changes::SentinelCheck> sentinels_;
  std::optional<Setup> reloaded_;
  bool is_exiting_ = false;
};

Result<> Process::read_passwords(CommandLine& told) {
  if (!told.servers) return {};
  client::Login& login = told.servers->login;
  login.tool_name = "banyan-backup";
  // banyan deploy looks for this name. Other users may lack the right to set one.
  if (!told.options_digest.empty() && login.user == "banyan")
    login.client_name = "banyan-backup:" + told.options_digest;
  return client::read_password_files(env_.files(), *told.servers);
}

Result<> Process::use_tls(const CommandLine& told) {
  if (!told.servers || !told.servers->login.is_encrypted) return {};
  return env_.set_client_tls(told.tls, {.is_checked = told.checks_tls_names});
}

Result<Setup> Process::prepare(CommandLine told) {
  Keyring keys;
  if (!told.key_file.empty()) {
    TRY(const std::string text, read_whole_file(env_.files(), told.key_file));
    TRY_IN(keys, parse_keyring(text), told.key_file);
  }
  keys.allows_unencrypted = told.allows_unencrypted;
  TRY_DO(use_tls(told));
  return Setup{std::move(told), std::move(keys)};
}

void Process::interrupt() {
  console_.is_stopping = true;
  console_.overdue_at = std::min(console_.overdue_at.load(), Console::Deadline::clock::now() + 7s);
}

Result<> Process::reload() {
  TRY(CommandLine told, read_again_());
  if (told.request != options::Request::run) return fail("they ask for the help or the version");
  TRY_DO(read_passwords(told));
  TRY(reloaded_, prepare(std::move(told)));
  console_.say("reloading the settings");
  interrupt();
  return {};
}

// A supervisor usually waits ten seconds. A call to a disk that hangs cannot be interrupted.
void Process::take_signals(Action action) {
  for (const Signal signal : {Signal::terminate, Signal::interrupt})
    env_.on_signal(signal, [this] {
      is_exiting_ = true;
      interrupt();
      ::alarm(9);
    });
  if (action != Action::run) return;
  env_.on_signal(Signal::user1, [this] { console_.wants_backup = true; });
  env_.on_signal(Signal::hang_up, [this] {
    if (const Result<> read = reload(); !read)
      console_.say("the settings are not reloaded: " + read.error().describe());
  });
}

Result<> Process::carry_out(const Setup& setup) {
  const CommandLine& told = setup.told;
  os::on_loop(env_.main_loop(), [&] {
    sentinels_.emplace(env_.main_loop(), [this](const std::string& text) { console_.say(text); });
    if (told.servers) sentinels_->watch(*told.servers, "--sentinel-password");
  });
  const bool writes = told.action == Action::create || told.action == Action::run;
  TRY(const std::unique_ptr<Destination> destination,
      told.destination.starts_with(kS3Scheme)
          ? open_s3(env_, *http_loop_, console_, told.destination, told.s3)
          : open_folder(env_, told.destination, writes));
  const Repository repository{env_, console_, *destination, setup.keys};
  if (writes) return record(repository, told);
  if (told.action == Action::request) return request_backup(repository);
  if (told.action == Action::list) return list_backups(repository, told);
  if (told.action == Action::prune) return prune_backups(repository, told);
  return told.action == Action::verify ? verify_backups(repository, told)
                                       : restore(repository, told);
}

// A command that has failed without being stopped has not begun to record.
Result<> Process::carry_out_with_reloads(Setup setup) {
  for (std::optional<Setup> earlier;;) {
    Result<> result = carry_out(setup);
    const bool goes_on = os::on_loop(env_.main_loop(), [&] {
      if (is_exiting_ || !(reloaded_ || (earlier && !console_.is_stopping))) return false;
      if (!result) console_.say(result.error().describe());
      if (reloaded_) {
        earlier = std::exchange(setup, *std::exchange(reloaded_, std::nullopt));
      } else {
        console_.say("the new settings do not work, so the earlier ones stay in effect");
        setup = *std::exchange(earlier, std::nullopt);
        if (const Result<> set = use_tls(setup.told); !set) console_.say(set.error().describe());
      }
      console_.overdue_at = Console::Deadline::max();
      console_.is_stopping = false;
      return true;
    });
    if (!goes_on) return result;
  }
}

int Process::run(CommandLine told) {
  console_.shows_time = told.action == Action::run;
  if (told.prints_json) console_.progress_interval = 1s;
  env_.set_http_client_factory(curl::make_client);
  const Result<> read = read_passwords(told);
  const Result<Setup> setup = read ? prepare(std::move(told)) : std::unexpected(read.error());
  if (!setup) {
    console_.say(setup.error().describe());
    return read ? 1 : 2;
  }
  take_signals(setup->told.action);
  http_loop_ = &env_.start_worker("http");
  const std::jthread command([&] {  // it inherits the mask in which those signals are blocked
    const Result<> result = carry_out_with_reloads(*setup);
    if (!result) console_.say(result.error().describe());
    env_.stop(result ? 0 : 1);
  });
  return env_.run();
}

}  // namespace

int run_process(const std::string& program, const CommandLine& told,
                std::function<Result<CommandLine>()> read_again) {
  return Process(program, std::move(read_again)).run(told);
}

}  // namespace banyan::backup
