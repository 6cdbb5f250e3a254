#include "programs/dashboard/logins.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <cstdio>

#include "base/text_file.h"

namespace banyan::dashboard {
namespace {

// A longer password might not fit into the head of a request.
constexpr std::size_t kPasswordBytesMax = 1024;

Result<Accounts> read_accounts(Files& files, const CommandLine& config) {
  if (!config.users_file.empty()) {
    TRY(const std::string text, read_text_file(files, config.users_file));
    TRY_IN(Accounts accounts, Accounts::read(text), config.users_file);
    return accounts;
  }
  Accounts accounts;
  if (config.password_file.empty()) return accounts;
  TRY(const std::string text, read_text_file(files, config.password_file));
  const Bytes password = trim(Bytes(text).substr(0, text.find('\n')));
  if (password.empty()) return fail(config.password_file + ": its first line must be the password");
  if (const Result<> added = accounts.add({"admin", Role::operate}, password); !added)
    return std::unexpected(Error(added.error()).in(config.password_file));
  return accounts;
}

std::string describe_weak_passwords(const CommandLine& config,
                                    const std::vector<std::string>& names) {
  if (config.users_file.empty())
    return fmt::format(
        "warning: {} stores the password without a slow hash. Replace it with the last word that "
        "`banyan-dashboard --hash-password admin operate` prints.",
        config.password_file);
  return fmt::format(
      "warning: {} stores passwords without a slow hash for these users: {}. Replace each of their "
      "lines with the line that `banyan-dashboard --hash-password NAME ROLE` prints.",
      config.users_file, fmt::join(names, ", "));
}

// If the servers are protected by a password or a client certificate, users of this machine get
// only the role `look` without a login.
Role role_without_login(const CommandLine& config) {
  const client::Deployment& servers = config.servers;
  const bool has_secret =
      !servers.login.password.empty() || !config.monitoring.proxy_password_file.empty() ||
      (servers.login.is_encrypted && !config.tls.client_certificate_file.empty());
  return has_secret ? Role::look : Role::operate;
}

// Reads a line without echoing it on the terminal.
std::string ask_terminal(const char* prompt) {
  const char* const typed = ::getpass(prompt);
  return typed == nullptr ? "" : typed;
}

Result<std::string> read_new_password() {
  std::string password;
  if (::isatty(STDIN_FILENO) == 1) {
    password = ask_terminal("Password: ");
    if (password != ask_terminal("Repeat it: ")) return fail("the two passwords differ");
  } else {
    for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar()) {
      password += static_cast<char>(c);
      if (password.size() > kPasswordBytesMax) break;
    }
    if (password.ends_with('\r')) password.pop_back();
  }
  if (password.size() > kPasswordBytesMax)
    return fail(fmt::format("the password is longer than {} bytes", kPasswordBytesMax));
  return password;
}

}  // namespace

Result<Access::Settings> set_up_logins(Env& env, const CommandLine& config, Audit& audit,
                                       const std::function<void(const std::string&)>& warn) {
  TRY(Accounts accounts, read_accounts(env.files(), config));
  if (const auto weak = accounts.weakly_stored(); !weak.empty())
    warn(describe_weak_passwords(config, weak));
  // Loop::offload() would queue the writes of the store together with the password guesses of
  // unauthenticated clients.
  Loop* const worker = accounts.empty() ? nullptr : &env.start_worker("passwords");
  const auto offload = [worker, &loop = env.main_loop()](Task work, Task done) {
    worker->post([&loop, work = std::move(work), done = std::move(done)]() mutable {
      work();
      loop.post(std::move(done));
    });
  };
  return Access::Settings{.accounts = std::move(accounts),
                          .local = role_without_login(config),
                          .secret = random_hex(env, 64),
                          .offload = offload,
                          .on_locked = [&audit](const std::string& user, const std::string& from) {
                            (void)audit.write(user, from, "locked out", {});
                          }};
}

Result<int> print_account_line(const User& user) {
  TRY(const std::string password, read_new_password());
  std::string salt(ScryptHash::kSaltBytes, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(salt.data()), static_cast<int>(salt.size())) != 1)
    return fail("the system provides no random bytes for the salt");
  TRY(const std::string line, make_account_line(user, password, std::move(salt)));
  if (std::puts(line.c_str()) == EOF || std::fflush(stdout) != 0)
    return fail("standard output cannot be written");
  return 0;
}

}  // namespace banyan::dashboard
