#include "programs/deploy/rollout.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cstdio>

#include "deploy/configuration.h"
#include "deploy/differences.h"
#include "deploy/health.h"
#include "deploy/losses.h"
#include "deploy/slot_moves.h"
#include "deploy/steps.h"
#include "operations/platform.h"
#include "os/process.h"
#include "os/waiting.h"
#include "programs/deploy/companions.h"
#include "programs/deploy/evictions.h"

namespace banyan::deploy {
namespace {

constexpr Duration kPass = 100ms;
// Views are not atomic, so a refusal or an obstacle may be gone a moment later.
constexpr Duration kObstacleTime = 10s;

void say(const std::string& line) {
  fmt::print("{}\n", line);
  (void)std::fflush(stdout);
}

// `flag` is the option that gives the same consent.
Result<> ask_for_consent(Bytes what, Bytes word, Bytes flag) {
  if (::isatty(STDIN_FILENO) == 0)
    return fail(fmt::format("nothing was changed. The plan {}, so it needs {}", what, flag));
  say(fmt::format("The plan {}. Type {} to continue.", what, word));
  char answer[16] = {};
  if (std::fgets(answer, sizeof answer, stdin) == nullptr || trim(answer) != word)
    return fail("nothing was changed");
  return {};
}

bool saves(const client::Words& words) {
  return words == client::Words{"CONFIG", "REWRITE"} || words == client::Words{"ACL", "SAVE"};
}

using Findings = std::vector<operations::Finding>;

Findings findings_of(const View& view, const std::vector<Companion>& companions) {
  using State = operations::ProxyView::State;
  std::vector<operations::ProxyView> proxies;
  for (const Companion& its : companions)
    if (its.service.kind == Service::Kind::proxy)
      proxies.push_back(
          {.address = operations::address_text(its.service.host, its.service.instance),
           .state = its.is_dead_proxy() ? State::down : State::up,
           .error = its.text});
  Findings findings = operations::judge(survey_of(view), {proxies}).findings;
  std::erase_if(findings, [](const auto& its) { return its.level == operations::Level::fine; });
  return findings;
}

// A description may ask for a single proxy or a single copy. A node that was not seen is a guest,
// because the plan names each member that does not answer.
bool is_no_difference(const operations::Finding& finding) {
  using enum operations::Code;
  return std::ranges::count(std::array{critical_machine, critical_zone, no_successor, node_unseen,
                                       certificate_expiring},
                            finding.code) > 0;
}

void warn(const std::vector<std::string>& warnings, const Findings& findings) {
  for (const std::string& line : warnings) say("Warning: " + line);
  for (const operations::Incident& incident : operations::incidents_of(findings))
    say("Warning: " + lines_of(incident, "  "));
}

// The last time that can be restored before now has the last state of the lost shard.
std::string restoring_line(const View& view, const operations::SlotRanges& slots) {
  const Description& description = view.description;
  const std::string& host = description.machines.front().host;
  Options options = {{"into", url_of(description, seeds_of(description),
                                     layout_of(view, host).password_file(description), false)},
                     {"until", std::to_string(os::unix_us_now() / 1'000'000 - 1)},
                     {"or-earlier"},
                     {"keep-existing"}};
  for (const auto& [first, last] : slots)
    options.push_back({"slots", fmt::format("{}-{}", first, last)});
  for (const Options& more :
       {store_options(description.backup->store), client_tls_options(description)})
    options.insert(options.end(), more.begin(), more.end());
  std::string line = "banyan restore " + operations::shell_word(description.backup->store.place);
  for (const std::vector<std::string>& option : options)
    line += " --" + option[0] + (option.size() > 1 ? " " + operations::shell_word(option[1]) : "");
  return fmt::format("{}     # on {}", line, host);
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
    TRY(View first, first_view());
    measure_moves(wire_, first);
    const Outlook outlook = outlook_of(first);
    // After a change of `port` or of all machines, the old servers cannot be found.
    if (outlook.creates && !sources_.record.empty())
      return fail(fmt::format(
          "nothing was changed. This deployment was set up before, but all described servers are "
          "new and empty. Keep at least one of the old servers in the description until apply has "
          "moved the data. To begin again without them, delete {}",
          sources_.record_path()));
    show(first, outlook.creates ? std::vector<Companion>() : look_at_companions(first));
    if (told_.is_dry) return {};
    if (!outlook.losses.empty() && !allows_eviction_) {
      TRY_DO(ask_for_consent("puts keys or writes at risk", "evict", "--allow-eviction"));
      allows_eviction_ = true;
    }
    if (outlook.removes && !told_.is_confirmed)
      TRY_DO(ask_for_consent("removes servers", "yes", "--yes"));
    may_remove_ = outlook.removes || told_.is_confirmed;
    TRY_DO(take_steps());
    TRY_DO(write_record(files_, sources_));
    TRY_DO(report_evictions());
    if (restarts()) TRY_DO(restart_companions());
    const std::vector<Companion> companions = await_companions();
    conclude(look(), companions);
    return {};
  }

 private:
  bool restarts() const { return told_.action == CommandLine::Action::restart; }
  Duration timeout() const { return told_.timeout_s * Duration(1s); }
  Instant end_of_patience() const {
    return os::monotonic_now() + std::min(kObstacleTime, timeout());
  }

  View look() {
    const Description& description = sources_.description;
    View view = observe(wire_, description, sources_.hashes, place_members(description));
    find_leavers(wire_, view, sources_.recorded_sentinel_port());
    view.description.allows_eviction = allows_eviction_;
    view.description.filled_shards = filled_shards_;
    filled_shards_ = filled_shards(view);
    for (Seen& member : view.members) {
      member.is_outdated = member.is_up() && outdated_.contains(member.facts.run_id);
      member.paths = layout_of(view, member.host).paths_of(description, member);
    }
    evictions_.update(view);
    return view;
  }

  // Services that have just been started get a moment.
  Result<View> first_view() {
    for (const Instant end = end_of_patience();; wire_.pause(kPass)) {
      View view = look();
      std::string absent;
      for (const Seen& member : view.members)
        if (!member.is_up()) absent += fmt::format("\n  {}: {}", member.name, member.error);
      if (absent.empty()) {
        for (Seen& member : view.members) {
          member.is_outdated = restarts();
          if (member.is_outdated) outdated_.insert(member.facts.run_id);
        }
        return view;
      }
      if (os::monotonic_now() < end) continue;
      if (!sources_.record.empty()) warn({}, findings_of(view, {}));
      return fail(fmt::format(
          "nothing was changed, because not all servers can be used:{}\n{}", absent,
          absent.contains("WRONGPASS")
              ? fmt::format("The first line of {}/{} must be a password that the servers know.",
                            sources_.folder, kInternalUser)
              : "Install the rendered files on their machines. If a machine is lost, remove it "
                "from the description."));
    }
  }

  std::vector<Companion> look_at_companions(const View& view) {
    std::vector<Companion> companions;
    for (const Service& service : other_services(sources_.description))
      companions.push_back(look_at_companion(wire_, view, service));
    return companions;
  }

  // Companions that have just been started, or whose servers have just been joined, get a moment.
  std::vector<Companion> await_companions() {
    const auto is_awaited = [this](const Companion& its) {
      return its.state == Companion::State::absent ||
             (its.state == Companion::State::outdated && !told_.with.empty());
    };
    for (const Instant end = end_of_patience();; wire_.pause(kPass)) {
      std::vector<Companion> companions = look_at_companions(look());
      if (std::ranges::none_of(companions, is_awaited) || os::monotonic_now() >= end)
        return companions;
    }
  }

  // The outlook, with what only this program knows.
  Outlook whole_outlook(const View& view, const std::vector<Companion>& companions) const {
    Outlook outlook = outlook_of(view);
    for (const Seen& member : view.members)
      if (const Bytes password = password_of(member);
          member.is_wanted && !password.empty() && password != sources_.internal_password)
        outlook.at_restart.push_back(fmt::format(
            "Make {} log in with the first password of the user {}.", member.name, kInternalUser));
    for (const Companion& its : companions)
      if (its.state != Companion::State::as_described && !its.is_dead_proxy())
        (its.state == Companion::State::outdated ? outlook.at_restart : outlook.warnings)
            .push_back(its.text);
    return outlook;
  }

  void show(const View& view, const std::vector<Companion>& companions) const {
    const Outlook outlook = whole_outlook(view, companions);
    std::vector<std::string> lines = outlook.changes;
    if (const Step step = next_step(view);
        lines.empty() && !restarts() && step.kind != Step::Kind::done)
      lines.push_back(step.text);
    for (const std::string& line : outlook.at_restart) lines.push_back("At a restart: " + line);
    if (restarts()) lines.emplace_back("Restart all programs, replicas first.");
    for (const std::string& line : outlook.losses) lines.push_back("At risk: " + line);
    const Findings findings = outlook.creates ? Findings() : findings_of(view, companions);
    const bool is_sound =
        outlook.warnings.empty() && std::ranges::all_of(findings, is_no_difference);
    say(!lines.empty() ? "Plan:"
        : is_sound     ? "Nothing differs from the description."
                       : "No server has to be changed.");
    for (const std::string& line : lines) say("  " + line);
    // A real run gives its warnings at the end, since its steps may remove their causes.
    if (told_.is_dry) warn(outlook.warnings, findings);
  }

  Result<> take_steps() {
    std::set<std::string> said;
    Instant progressed = os::monotonic_now(), unhindered = progressed;
    for (;; wire_.pause(kPass)) {
      View view = look();
      TRY_DO(check_evictions());
      const Step step = decide(wire_, view);
      if (allows_eviction_) advise_restore(view);
      if (step.kind == Step::Kind::done) return {};
      if (step.kind == Step::Kind::remove && !may_remove_)
        return fail(fmt::format(
            "{} was found only now, and is not in the description. Run apply again to remove it",
            step.member->name));
      const bool is_new = said.insert(step.text).second && step.kind != Step::Kind::blocked;
      if (is_new) say(step.text);
      // A restart command that has failed is not run again, since it may do more than restart.
      if (step.kind == Step::Kind::restart && is_new) TRY_DO(restart_member(*step.member));
      Result<> taken = take(step);
      const Instant now = os::monotonic_now();
      if (is_new) progressed = now;
      if (taken) unhindered = now;
      if (!taken && (now - unhindered > std::min(kObstacleTime, timeout()) || cannot_save(step)))
        return taken;
      if (now - progressed > timeout())
        return fail(fmt::format("there was no progress for {} seconds. The last step was: {}",
                                told_.timeout_s, step.text));
    }
  }

  void advise_restore(const View& view) {
    const operations::SlotRanges lost = lost_slots(view);
    if (lost.empty() || !view.description.backup ||
        operations::common_slots(lost, given_up_) == lost)
      return;
    given_up_ = lost;
    say("When this has ended, the backups can give the lost slots their keys again:\n  " +
        restoring_line(view, lost));
  }

  // A change that was not saved is in effect, so no later step would notice that a restart will
  // undo it.
  bool cannot_save(const Step& step) {
    std::vector<Wire::Call> calls;
    for (const Wire::Call& call : step.calls)
      if (saves(call.commands.back())) calls.push_back({call.address, {call.commands.back()}});
    return std::ranges::any_of(wire_.call(calls), [](const Wire::Replies& replies) {
      return replies && replies->front().is_error();
    });
  }

  Result<> take(const Step& step) {
    if (step.kind == Step::Kind::blocked) return fail(step.text);
    if (step.kind == Step::Kind::remove) return wire_.order({{step.member->reach, {{"SHUTDOWN"}}}});
    if (step.squeezed != nullptr) evictions_.watch(*step.squeezed);
    return wire_.order(step.calls);
  }

  Result<> check_evictions() const {
    if (allows_eviction_ || evictions_.report().empty()) return {};
    return fail(fmt::format(
        "{}, although the plan had found room for them. Raise 'memory', or continue with "
        "--allow-eviction",
        fmt::join(evictions_.report(), ", and ")));
  }

  // A server evicts in the background, so the keys are counted until their number stays the same.
  Result<> report_evictions() {
    if (!evictions_.is_watching()) return {};
    std::vector<std::string> before;
    const Instant end = end_of_patience();
    do {
      before = evictions_.report();
      wire_.pause(kPass);
      look();
    } while (evictions_.report() != before && os::monotonic_now() < end);
    TRY_DO(check_evictions());
    if (evictions_.report().empty()) say("No key was evicted.");
    for (const std::string& clause : evictions_.report()) say(fmt::format("Warning: {}.", clause));
    return {};
  }

  // A server that cannot save is restarted all the same, because that may be its remedy.
  Result<> restart_member(const Seen& member) {
    Wire::Call saving{member.reach, {{"ACL", "SAVE"}}};
    if (!member.is_sentinel) saving.commands.push_back({"CONFIG", "REWRITE"});
    if (const Result<> saved = wire_.order({saving}); !saved)
      say("Warning: Users and settings that were made by hand may be lost: " +
          saved.error().describe());
    return restart(service_of(member));
  }

  // The next proxy is restarted only when the last one serves again.
  Result<> restart_companions() {
    for (const Service& service : other_services(sources_.description)) {
      TRY_DO(restart(service));
      if (told_.with.empty() || service.kind != Service::Kind::proxy) continue;
      for (const Instant end = os::monotonic_now() + timeout();; wire_.pause(kPass)) {
        const Companion proxy = look_at_companion(wire_, look(), service);
        if (proxy.state != Companion::State::absent) break;
        if (os::monotonic_now() >= end) return fail("after its restart, " + proxy.text);
      }
    }
    return {};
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

  void conclude(const View& view, const std::vector<Companion>& companions) const {
    const Description& description = sources_.description;
    say("The servers are as described.");
    const Outlook outlook = whole_outlook(view, companions);
    warn(outlook.warnings, findings_of(view, companions));
    if (!outlook.at_restart.empty())
      say(fmt::format("This needs render, install and restart: {}",
                      fmt::join(outlook.at_restart, " ")));
    const std::string url = url_of(description, seeds_of(description), "", true);
    say("Clients connect to " + url.substr(0, url.find('?')));
    for (const auto& [service, state, text] : companions)
      if (service.kind == Service::Kind::proxy && state != Companion::State::absent)
        say(fmt::format("  or to the proxy at {}",
                        operations::address_text(service.host, service.instance)));
    say(fmt::format("The password of the user default is in {}/default.", sources_.folder));
    if (description.balance.mode != balancer::Mode::off)
      say("The key 'balance' takes effect in a dashboard that has this file as its --description.");
    if (!description.is_cluster)
      say("Clients must give the same login to the Sentinels, as with sentinel_kwargs in "
          "redis-py.");
  }

  Files& files_;
  const Sources& sources_;
  const CommandLine& told_;
  Wire wire_;
  bool allows_eviction_ = told_.allows_eviction;
  int filled_shards_ = sources_.description.filled_shards;
  bool may_remove_ = false;  // the user has agreed to a plan that removes members
  Evictions evictions_;
  operations::SlotRanges given_up_;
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
