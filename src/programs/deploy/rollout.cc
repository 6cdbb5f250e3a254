#include "programs/deploy/rollout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cstdio>

#include "deploy/configuration.h"
#include "deploy/health.h"
#include "deploy/shape.h"
#include "deploy/steps.h"
#include "os/process.h"
#include "os/waiting.h"
#include "programs/deploy/services.h"

namespace banyan::deploy {
namespace {

constexpr Duration kPass = 100ms;
// Views are not atomic, so a refusal or an obstacle may be gone a moment later.
constexpr Duration kObstacleTime = 10s;
// Clients refresh their map of slots once a second. Until then they still send requests to a member
// that has given its slots away.
constexpr Duration kRedirectionTime = 1500ms;

void say(const std::string& line) {
  fmt::print("{}\n", line);
  (void)std::fflush(stdout);
}

class Rollout {
 public:
  Rollout(Files& files, Loop& loop, const Sources& sources, const CommandLine& told)
      : files_(files),
        sources_(sources),
        told_(told),
        wire_(loop, [&loop](auto work) { os::start_on_loop<void>(loop, std::move(work)).wait(); }) {
    wire_.log_in(sources.internal_password, sources.description.tls.has_value());
  }

  Result<> run() {
    TRY(const View first, first_view());
    const Outlook outlook = outlook_of(first);
    // After a change of `port` or of all machines, the old servers cannot be found.
    if (outlook.creates && !sources_.record.empty())
      return fail(fmt::format(
          "nothing was changed. This deployment was set up before, but all described servers are "
          "new and empty. Keep at least one of the old servers in the description until apply has "
          "moved the data. To begin again without them, delete {}",
          sources_.record_path()));
    show(outlook);
    if (told_.is_dry) return {};
    if (outlook.removes && !told_.is_confirmed) TRY_DO(ask_for_consent());
    if (restarts())
      for (const Seen& member : first.members) outdated_.insert(member.facts.run_id);
    TRY(const View last, take_steps());
    TRY_DO(write_record(files_, sources_));
    if (restarts())
      for (const Service& service : other_services(sources_.description)) TRY_DO(restart(service));
    conclude(last);
    return {};
  }

 private:
  bool restarts() const { return told_.action == CommandLine::Action::restart; }

  View look() {
    const Description& description = sources_.description;
    View view = observe(wire_, description, sources_.hashes, place_members(description));
    find_leavers(wire_, view);
    for (Seen& member : view.members)
      member.is_outdated = member.is_up() && outdated_.contains(member.facts.run_id);
    return view;
  }

  // Services that have just been started get a moment.
  Result<View> first_view() {
    for (const Instant end = os::monotonic_now() + std::min(kObstacleTime, timeout());;
         wire_.pause(kPass)) {
      View view = look();
      std::string absent;
      for (const Seen& member : view.members)
        if (!member.is_up()) absent += fmt::format("\n  {}: {}", member.name, member.error);
      if (absent.empty()) return view;
      if (os::monotonic_now() >= end)
        return fail(fmt::format(
            "nothing was changed, because not all servers can be used:{}\n{}", absent,
            absent.contains("WRONGPASS")
                ? fmt::format("The first line of {}/{} must be a password that the servers know.",
                              sources_.folder, kInternalUser)
                : "Install the rendered files on their machines. If a machine is lost, remove it "
                  "from the description."));
    }
  }

  void show(const Outlook& outlook) const {
    std::vector<std::string> lines = outlook.changes;
    for (const std::string& line : outlook.at_restart) lines.push_back("At a restart: " + line);
    if (restarts()) lines.emplace_back("Restart all programs, replicas first.");
    say(lines.empty() ? "Nothing differs from the description." : "Plan:");
    for (const std::string& line : lines) say("  " + line);
  }

  static Result<> ask_for_consent() {
    if (::isatty(STDIN_FILENO) == 0)
      return fail("nothing was changed. The plan removes servers, so it needs --yes");
    say("The plan removes servers. Type yes to continue.");
    char answer[8] = {};
    if (std::fgets(answer, sizeof answer, stdin) == nullptr || trim(answer) != "yes")
      return fail("nothing was changed");
    return {};
  }

  Duration timeout() const { return told_.timeout_s * Duration(1s); }

  Result<View> take_steps() {
    std::set<std::string> said;
    Instant progressed = os::monotonic_now(), unhindered = progressed;
    for (;; wire_.pause(kPass)) {
      View view = look();
      const Step step = next_step(view);
      if (step.kind == Step::Kind::done) return view;
      const bool is_new = said.insert(step.text).second;
      if (is_new && step.kind != Step::Kind::blocked) say(step.text);
      // A restart command that has failed is not run again, since it may do more than restart.
      if (step.kind == Step::Kind::restart && is_new) TRY_DO(restart(service_of(*step.member)));
      const Result<> taken = take(step);
      const Instant now = os::monotonic_now();
      if (is_new) progressed = now;
      if (taken) unhindered = now;
      if (!taken && (now - unhindered > std::min(kObstacleTime, timeout()) || is_lasting(taken)))
        return std::unexpected(taken.error());
      if (now - progressed > timeout())
        return fail(fmt::format("there was no progress for {} seconds. The last step was: {}",
                                told_.timeout_s, step.text));
    }
  }

  // Whether a change was applied but could not be saved. The change is in effect, so no later step
  // would notice that a restart will undo it.
  static bool is_lasting(const Result<>& taken) {
    const Bytes text = taken.error().text();
    return text.contains("refuses CONFIG REWRITE") || text.contains("refuses ACL SAVE");
  }

  Result<> take(const Step& step) {
    if (step.kind == Step::Kind::blocked) return fail(step.text);
    const bool removes = step.kind == Step::Kind::remove;
    if (!std::exchange(has_just_removed_, removes) && removes) wire_.pause(kRedirectionTime);
    return removes ? wire_.order({{step.member->reach, {{"SHUTDOWN"}}}}) : wire_.order(step.calls);
  }

  Result<> restart(const Service& service) {
    if (told_.with.empty()) {
      say(fmt::format("  On {}, run now: systemctl reload-or-restart {}", service.host,
                      service.unit()));
      return {};
    }
    if (service.kind == Service::Kind::proxy || service.kind == Service::Kind::backup)
      say(fmt::format("Restarting {} on {}.", service.unit(), service.host));
    TRY(const std::int64_t process,
        os::start_program({"/usr/bin/env", "HOST=" + service.host, "UNIT=" + service.unit(),
                           "/bin/sh", "-c", told_.with}));
    std::optional<ProgramEnd> end;
    for (const Instant limit = os::monotonic_now() + timeout();
         !(end = os::take_program_end(process)) && os::monotonic_now() < limit;)
      wire_.pause(kPass);
    if (end && end->exit_code == 0 && end->signal == 0) return {};
    return fail(fmt::format("the command of --with has {} for {} on {}",
                            end ? "failed" : "timed out", service.unit(), service.host));
  }

  void conclude(const View& view) const {
    const Description& description = sources_.description;
    say("The servers are as described.");
    if (const Health health = health_of(view); !health.not_redundant.empty())
      say("Warning: " + health.not_redundant);
    if (const Outlook outlook = outlook_of(view); !outlook.at_restart.empty())
      say(fmt::format("This needs render, install and restart: {}",
                      fmt::join(outlook.at_restart, " ")));
    const std::string url = url_of(description, seeds_of(description), "", true);
    say("Clients connect to " + url.substr(0, url.find('?')));
    for (const Service& service : other_services(description))
      if (service.kind == Service::Kind::proxy)
        say(fmt::format("  or to the proxy at {}",
                        dashboard::address_text(service.host, service.instance)));
    say(fmt::format("The password of the user default is in {}/default.", sources_.folder));
  }

  Files& files_;
  const Sources& sources_;
  const CommandLine& told_;
  Wire wire_;
  bool has_just_removed_ = false;
  std::set<std::string> outdated_;  // the run ids of the processes that are to be restarted
};

}  // namespace

Result<> roll_out(net::KernelEnv& env, const Sources& sources, const CommandLine& told) {
  if (const std::optional<Tls>& tls = sources.description.tls) {
    TlsOptions options;
    options.ca_certificate_file = told.ca_file.empty() ? tls->ca_file : told.ca_file;
    TRY_DO(env.set_client_tls(options, {.is_checked = false}));
  }
  return Rollout(env.files(), env.start_worker("wire"), sources, told).run();
}

}  // namespace banyan::deploy
