#include "programs/dashboard/programs.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "base/text_file.h"
#include "os/child.h"
#include "os/program.h"

namespace banyan::dashboard {
namespace {

// kInquiryWait is shorter than the time for which a forwarding dashboard waits for the leader.
constexpr Duration kInquiryWait = 4s, kInquiryAbandoned = 10s, kChildPoll = 20ms;

void reap_child(Loop& loop, std::int64_t process) {
  if (!os::take_program_end(process))
    loop.call_after(kChildPoll, [&loop, process] { reap_child(loop, process); });
}

class ChildRun final : public ProgramRun {
 public:
  ChildRun(Loop& loop, os::Child child) : loop_(loop), child_(std::move(child)) {}
  ChildRun(const ChildRun&) = delete;
  ChildRun& operator=(const ChildRun&) = delete;
  ~ChildRun() override {
    if (report_.end) return;
    os::kill_program(child_.process());
    reap_child(loop_, child_.process());
  }

  // The exit status is collected first, so that a report with an exit status has all of the output.
  const ProgramReport& look() override {
    if (!report_.end) report_.end = os::take_program_end(child_.process());
    child_.read_output(report_.output);
    child_.read_errors(report_.errors);
    return report_;
  }
  void stop() override {
    if (!report_.end) child_.terminate();
  }

 private:
  Loop& loop_;
  os::Child child_;
  ProgramReport report_;
};

bool is_plain_in_url(char each) {
  return std::isalnum(static_cast<unsigned char>(each)) != 0 || Bytes(".-_").contains(each);
}

}  // namespace

Programs::Programs(Env& env, ProgramOptions options, client::Login login, Jobs& jobs)
    : loop_(env.main_loop()),
      options_(std::move(options)),
      login_(std::move(login)),
      folder_(directory_of(env.system_facts().executable)) {
  jobs.launch = [this](const Words& words) { return launch(words); };
}

std::string Programs::path_of(Bytes program) const {
  return fmt::format("{}/{}", folder_, program);
}

// The address may come from a request, so it must not be able to add parameters such as
// password-file to the URL.
Result<std::string> Programs::url_of(const std::string& address) const {
  const auto is_allowed = [](char each) {
    return is_plain_in_url(each) || Bytes("[:]").contains(each);
  };
  if (!parse_address(address) || !std::ranges::all_of(address, is_allowed))
    return fail(address + ": expected HOST:PORT");
  const Bytes scheme = login_.is_encrypted ? "rediss" : "redis";
  if (login_.password.empty()) return fmt::format("{}://{}", scheme, address);
  std::string user;
  for (const char each : login_.user)
    user += is_plain_in_url(each) ? std::string(1, each)
                                  : fmt::format("%{:02X}", static_cast<unsigned char>(each));
  return fmt::format("{}://{}{}{}?password-file={}", scheme, user, user.empty() ? "" : "@", address,
                     os::Child::kSecretPath);
}

Result<std::shared_ptr<ProgramRun>> Programs::launch(const Words& words) {
  const bool needs_password = std::ranges::any_of(
      words, [](const std::string& word) { return word.ends_with(os::Child::kSecretPath); });
  TRY(os::Child child, os::Child::start(words, needs_password ? Bytes(login_.password) : Bytes()));
  return std::shared_ptr<ProgramRun>(std::make_shared<ChildRun>(loop_, std::move(child)));
}

void Programs::inquire(const std::string& topic, const std::string& user, const Words& words,
                       OnReport on_report) {
  auto found = inquiries_.find(topic);
  if (found != inquiries_.end() && found->second->words != words) {
    if (found->second->user != user)
      return on_report(fail(found->second->user +
                            " is waiting for another plan of this kind; try again afterwards"));
    found->second->run.reset();
    inquiries_.erase(found);
    found = inquiries_.end();
  }
  if (found == inquiries_.end()) {
    Result<std::shared_ptr<ProgramRun>> run = launch(words);
    if (!run) return on_report(std::unexpected(run.error()));
    found =
        inquiries_
            .emplace(topic, std::make_shared<Inquiry>(Inquiry{user, words, *std::move(run), {}}))
            .first;
  }
  const std::shared_ptr<Inquiry> inquiry = found->second;
  inquiry->asked = loop_.now();
  loop_.call_after(kInquiryAbandoned, [this] { drop_abandoned(); });
  await(inquiry, loop_.now() + kInquiryWait, std::move(on_report));
}

void Programs::await(const std::shared_ptr<Inquiry>& inquiry, Instant deadline,
                     OnReport on_report) {
  if (inquiry->run == nullptr) return on_report(fail("a later request has replaced this one"));
  const ProgramReport& report = inquiry->run->look();
  if (!report.end && loop_.now() < deadline) {
    loop_.call_after(kChildPoll,
                     [this, inquiry, deadline, on_report = std::move(on_report)]() mutable {
                       await(inquiry, deadline, std::move(on_report));
                     });
    return;
  }
  if (report.end)
    std::erase_if(inquiries_, [&](const auto& entry) { return entry.second == inquiry; });
  on_report(report);
}

void Programs::drop_abandoned() {
  std::erase_if(inquiries_, [this](const auto& entry) {
    return entry.second->asked + kInquiryAbandoned <= loop_.now();
  });
}

}  // namespace banyan::dashboard
