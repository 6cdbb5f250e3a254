// banyan-operator: the first process lists the resources, and starts one more process for each. So
// each resource has its own certificate authority, and cannot hold up the others.
#include <fmt/core.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "base/password_file.h"
#include "curl/client.h"
#include "net/kernel_env.h"
#include "options/passwords.h"
#include "options/render.h"
#include "os/descriptor.h"
#include "os/waiting.h"
#include "programs/operator/command_line.h"
#include "programs/operator/pass.h"

namespace banyan::kubernetes {
namespace {

void print_line(const std::string& about, const std::string& line) {
  (void)std::fputs(fmt::format("{}: {}\n", about, line).c_str(), stderr);
}

// The main thread waits, while a second one runs the loop.
class Operator {
 public:
  explicit Operator(const CommandLine& told)
      : told_(told),
        loop_(start_loop(env_)),
        api_([this](HttpRequest request) { return send(std::move(request)); }, told.space),
        wire_(loop_,
              [this](auto work) { os::start_on_loop<void>(loop_, std::move(work)).wait(); }) {}

  void manage_resource() {
    const std::string about = told_.space + "/" + told_.resource;
    const Tools tools{env_,
                      api_,
                      wire_,
                      {told_.image, told_.cluster_domain},
                      [&](const std::string& line) { print_line(about, line); },
                      [this](const std::string& authority) { return trust(authority); }};
    while (const std::optional<Duration> pause = run_pass(tools, told_.resource))
      wire_.pause(*pause);
    print_line(about, "The resource has been deleted.");
  }

  [[noreturn]] void supervise(const std::vector<std::string>& arguments) {
    for (std::string last_error;; wire_.pause(1s)) {
      const Result<> started = start_processes(arguments);
      const std::string error = started ? "" : started.error().describe();
      if (error != last_error)
        print_line("banyan-operator", started ? "The resources can be listed again." : error);
      last_error = error;
    }
  }

 private:
  static Loop& start_loop(net::KernelEnv& env) {
    env.set_http_client_factory(curl::make_client);
    return env.start_worker("wire");
  }

  Result<> start_processes(const std::vector<std::string>& arguments) {
    std::erase_if(processes_, [](const auto& entry) {
      const std::optional<ProgramEnd> end = os::take_program_end(entry.second);
      if (end && (end->exit_code != 0 || end->signal != 0))
        print_line(entry.first, "The process for this resource has failed and is being restarted.");
      return end.has_value();
    });
    TRY(const std::vector<Object> resources, api_.list(kBanyan));
    for (const Object& resource : resources) {
      const std::string& space = at(resource, "metadata.namespace").text;
      const std::string key = space + "/" + name_of(resource);
      if (processes_.contains(key)) continue;
      std::vector<std::string> words = arguments;
      words.insert(words.begin(), env_.system_facts().executable);
      words.insert(words.end(), {"--namespace", space, "--resource", name_of(resource)});
      TRY(const std::int64_t process, os::start_program(words));
      processes_[key] = process;
    }
    return {};
  }

  Result<HttpResponse> send(HttpRequest request) {
    TRY(const std::string token, read_password(env_.files(), told_.token_file));
    request.url.insert(0, told_.server);
    request.headers.push_back({"Authorization", "Bearer " + token});
    request.tls.ca_file = told_.ca_file;
    Result<HttpResponse> response = fail(Errc::closed);
    const auto exchange = [&](Task done) {
      Result<std::unique_ptr<HttpClient>> made = env_.make_http_client(loop_);
      if (!made) {
        response = std::unexpected(std::move(made).error());
        return done();
      }
      HttpClient& client = **made;
      client.send(std::move(request), [&response, owner = *std::move(made),
                                       done = std::move(done)](Result<HttpResponse> got) mutable {
        response = std::move(got);
        owner.reset();
        done();
      });
    };
    os::start_on_loop<void>(loop_, exchange).wait();
    return response;
  }

  // TLS is configured from files, and the file system of the pod is read-only.
  Result<> trust(const std::string& authority) {
    if (authority == trusted_) return {};
    const os::Descriptor file(::memfd_create("authority", MFD_CLOEXEC));
    if (!file.is_open() ||
        ::write(file.get(), authority.data(), authority.size()) != std::ssize(authority))
      return fail("The certificate authority cannot be kept in memory.");
    TlsOptions options;
    options.ca_certificate_file = fmt::format("/proc/self/fd/{}", file.get());
    TRY_DO(env_.set_client_tls(options, {.is_checked = false}));
    trusted_ = authority;
    return {};
  }

  const CommandLine& told_;
  net::KernelEnv env_;
  Loop& loop_;
  const Api api_;
  deploy::Wire wire_;
  std::string trusted_;
  std::map<std::string, std::int64_t> processes_;  // by namespace and name
};

}  // namespace
}  // namespace banyan::kubernetes

int main(int argc, char** argv) {
  using namespace banyan;
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  const Result<kubernetes::CommandLine> told = kubernetes::parse_command_line(words);
  if (!told) {
    fmt::print(stderr, "{}", options::refusal("banyan-operator", told.error(), words));
    return 2;
  }
  if (told->request != options::Request::run) {
    fmt::print("{}", options::answer(kubernetes::describe_program(), told->request));
    return 0;
  }
  // It may end at any moment. As the first process of a container, it needs a handler to do so.
  for (const int signal : {SIGTERM, SIGINT}) (void)std::signal(signal, [](int) { ::_exit(0); });
  kubernetes::Operator manager(*told);
  if (told->resource.empty()) manager.supervise(words);
  ::prctl(PR_SET_PDEATHSIG, SIGTERM);
  manager.manage_resource();
  return 0;
}
