#include "programs/operator/running/keeper.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstdio>

#include "os/descriptor.h"
#include "os/process.h"
#include "os/waiting.h"

namespace banyan::kubernetes {

void print_line(Bytes about, Bytes line) {
  (void)std::fputs(fmt::format("{}: {}\n", about, line).c_str(), stderr);
}

Keeper::Keeper(Office& office, const std::string& space, std::string name)
    : office_(office),
      about_(space + "/" + name),
      name_(std::move(name)),
      answers_(os::monotonic_now, office.is_watched),
      api_([this](HttpRequest request) { return send(std::move(request)); }, space, &answers_),
      loop_(office.env.main_loop().resolver(), tls_),
      loop_thread_([this] { loop_.run(); }),
      pass_thread_([this] { run_passes(); }) {}

Keeper::~Keeper() {
  pass_thread_.join();
  loop_.stop();
}

void Keeper::on_change(const Answers::Subject& subject) {
  if (!answers_.forget(subject)) return;
  const std::lock_guard lock(mutex_);
  has_changed_ = true;
  changed_.notify_one();
}

// A write is not held back, because what it follows from would be out of date afterwards.
Result<HttpResponse> Keeper::send(HttpRequest request) {
  office_.requests.acquire();
  if (request.method == "GET") office_.connection.wait_while_held_back();
  Result<HttpResponse> response = fail("this operator is no longer the leader");
  if (request.method != "GET" && os::monotonic_now() < office_.connection.held_back_until())
    response = fail("it has asked for a pause");
  else if (office_.leads())
    response = office_.connection.send(std::move(request));
  office_.requests.release();
  return response;
}

// TLS is configured from files, and the file system of the pod is read-only.
Result<> Keeper::trust(const std::string& authorities) {
  if (authorities == trusted_) return {};
  const os::Descriptor file(::memfd_create("authorities", MFD_CLOEXEC));
  if (!file.is_open() ||
      ::write(file.get(), authorities.data(), authorities.size()) != std::ssize(authorities))
    return fail("The certificate authority cannot be kept in memory.");
  TlsOptions options;
  options.ca_certificate_file = fmt::format("/proc/self/fd/{}", file.get());
  TRY_DO(tls_.context.configure_client(options, {.is_checked = false}));
  trusted_ = authorities;
  return {};
}

void Keeper::run_passes() {
  constexpr Duration kBetweenPasses = 200ms;
  deploy::Wire wire(loop_, [this](auto work) {
    if (office_.leads()) os::start_on_loop<void>(loop_, std::move(work)).wait();
  });
  const Tools tools{office_.env,
                    api_,
                    wire,
                    office_.defaults,
                    [this, last = std::string()](const std::string& line) mutable {
                      if (std::exchange(last, line) != line) print_line(about_, line);
                    },
                    [this](const std::string& authorities) { return trust(authorities); }};
  for (;;) {
    std::this_thread::sleep_for(kBetweenPasses);
    if (!office_.leads()) {
      tools.balancer.reset();
      continue;
    }
    const std::optional<Outcome> outcome = run_pass(tools, name_);
    if (!outcome) break;
    ++office_.passes;
    is_ready_ = outcome->is_ready;
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, outcome->pause - kBetweenPasses, [this] { return has_changed_; });
    has_changed_ = false;
  }
  print_line(about_, "The resource has been deleted.");
  has_ended_ = true;
}

}  // namespace banyan::kubernetes
