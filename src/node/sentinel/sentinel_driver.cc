#include "node/sentinel/sentinel_driver.h"

#include "base/check.h"
#include "base/overloaded.h"
#include "base/password_file.h"
#include "node/clients/worker.h"
#include "node/stored_settings.h"
#include "protocols/sentinel/conf_lines.h"

namespace banyan::node {

namespace {

constexpr int kNotStarted = 99;  // what Redis says of a script that it cannot run

}  // namespace

Instant SentinelDriver::now() const { return node_.main_worker().loop().now(); }

Result<> SentinelDriver::start() {
  config::Config& config = node_.config();
  TRY(sentinel::Configuration configuration, sentinel::read_lines(config.settings().sentinel));
  TRY_DO(check_scripts(config.settings().sentinel));
  if (configuration.run_id.empty()) configuration.run_id = random_hex(node_.env(), 40);
  if (!configuration.password_file.empty()) {
    TRY_IN(configuration.password, read_password(node_.env().files(), configuration.password_file),
           "sentinel-pass-file");
  }
  sentinel_ =
      std::make_unique<sentinel::Sentinel>(configuration, random_seed(node_.env()), now(), sign_);
  sentinel_->serve_at(replication_port(node_), config.settings().security.password);
  if (const auto& login = config.settings().replication; !login.primary_password_file.empty())
    sentinel_->log_in_with(login.primary_user, login.primary_password);

  if (config.file().empty())
    return fail(
        "A Sentinel stores its state in its configuration file. Start it with the path of a "
        "writable file.");
  config.edit().sentinel = write_lines(sentinel_->configuration());
  if (const auto written = config.rewrite(node_.env().files()); !written)
    return fail(fmt::format(
        "The Sentinel cannot start because it cannot write its configuration file {}: {}",
        config.file(), written.error().describe()));

  node_.logger().notice("Running as a Sentinel on port {}.", node_.listening_port());
  node_.logger().warning("The id of this Sentinel is {}.", configuration.run_id);
  links_ = std::make_unique<SentinelLinks>(node_.main_worker().loop(),
                                           [this](const sentinel::Event& event) { tell(event); });
  run([](sentinel::Sentinel& core, Instant now, sentinel::Actions& out) {
    core.introduce_groups(now, out);
  });
  tick();
  return {};
}

void SentinelDriver::tick() {
  node_.main_worker().loop().call_after(sentinel::Sentinel::kTick, [this] { tick(); });
  for (const sentinel::Unacknowledged& report : links_->unacknowledged()) tell(report);
  run([](sentinel::Sentinel& core, Instant now, sentinel::Actions& out) { core.tick(now, out); });
}

void SentinelDriver::tick_soon() {
  if (ticks_soon_ || !sentinel_->is_urgent()) return;
  ticks_soon_ = true;
  node_.main_worker().loop().call_after(sentinel::Sentinel::kUrgentTick, [this] {
    ticks_soon_ = false;
    run([](sentinel::Sentinel& core, Instant now, sentinel::Actions& out) { core.tick(now, out); });
  });
}

void SentinelDriver::end_run(const sentinel::Actions& actions) {
  carry_out(actions);
  std::vector<Asking> settled;
  std::erase_if(asking_, [&](Asking& each) {
    if (sentinel_->must_wait(each.group, each.since, now())) return false;
    settled.push_back(std::move(each));
    return true;
  });
  for (Asking& each : settled) each.on_settled();
  tick_soon();
}

void SentinelDriver::when_settled(std::string group, Task on_settled) {
  asking_.push_back({std::move(group), now(), std::move(on_settled)});
}

void SentinelDriver::carry_out(const sentinel::Actions& actions) {
  CHECK(links_ != nullptr);
  for (const sentinel::Action& action : actions) {
    std::visit(overloaded{
                   [&](const sentinel::Connect& a) {
                     const bool with_tls = node_.settings().tls.replication;
                     links_->connect(a, node_.connect_options(with_tls));
                   },
                   [&](const sentinel::Disconnect& a) { links_->disconnect(a.link); },
                   [&](const sentinel::Send& a) { links_->send(a); },
                   [&](const sentinel::Persist& a) { store(a.number); },
                   [&](const sentinel::Answer& a) {
                     const auto question = questions_.extract(a.question);
                     if (!question.empty()) question.mapped()(a);
                   },
                   [&](const sentinel::Announce& a) { announce(a); },
                   [&](const LogLine& a) { node_.logger().write(a); },
                   [&](const sentinel::Resolve& a) { resolve(a); },
                   [&](const sentinel::RunProgram& a) { start(a); },
                   [&](const sentinel::KillProgram& a) {
                     const auto found = programs_.find(a.number);
                     if (found != programs_.end()) services_.kill_program(found->second);
                   },
               },
               action);
    if (!must_crash(action)) continue;
    node_.logger().warning("This Sentinel exits now, as SENTINEL SIMULATE-FAILURE requested.");
    return node_.env().stop(99);
  }
}

bool SentinelDriver::must_crash(const sentinel::Action& action) const {
  const auto* const event = std::get_if<sentinel::Announce>(&action);
  return event && ((crash_ == Crash::after_election && event->name == "+elected-leader") ||
                   (crash_ == Crash::after_promotion && event->name == "+promoted-slave"));
}

void SentinelDriver::announce(const sentinel::Announce& event) {
  node_.logger().write(event.level, event.name + ' ' + event.text);
  if (event.level == sentinel::Level::debug) return;
  Worker& worker = node_.main_worker();
  const Worker::Inside inside(worker);
  worker.dispatcher().change({}, [&] {
    (void)worker.dispatcher().message_delivery().publish(dispatch::Topic::channel, event.name,
                                                         event.text);
  });
}

Result<> SentinelDriver::check_scripts(std::span<const config::RawLine> lines) const {
  for (const config::RawLine& line : lines)
    if (line.words.size() == 3 && sentinel::is_script_option(line.words[0]) &&
        !line.words[2].empty() && !services_.is_program(line.words[2]))
      return fail(fmt::format("{}: the script {} does not exist or is not executable", line.place(),
                              line.words[2]));
  return {};
}

void SentinelDriver::resolve(const sentinel::Resolve& action) {
  services_.resolve(action.host, [this, host = action.host](std::vector<std::string> ips) {
    tell(sentinel::Resolved{host, std::move(ips)});
  });
}

void SentinelDriver::start(const sentinel::RunProgram& action) {
  const auto process =
      services_.run_program(action.words, [this, number = action.number](const ProgramEnd& end) {
        programs_.erase(number);
        tell(sentinel::ProgramEnded{number, end.exit_code, end.signal});
      });
  if (!process) {
    node_.logger().warning("{}", process.error().describe());
    return tell(sentinel::ProgramEnded{action.number, kNotStarted, 0});
  }
  CHECK(*process > 0);
  programs_[action.number] = *process;
  tell(sentinel::ProgramStarted{action.number, *process});
}

void SentinelDriver::when_stored(OnStored on_stored) {
  // Before the write starts, because it may complete at once.
  const auto number = sentinel_->self().promises.last() + 1;
  storing_.emplace(number, std::move(on_stored));
  run([](sentinel::Sentinel& core, Instant now, sentinel::Actions& out) { core.save(now, out); });
}

void SentinelDriver::store(quorum::Promises::Number number) {
  node_.config().edit().sentinel = write_lines(sentinel_->configuration());
  store_settings(
      node_, {.is_by_person = !storing_.empty()}, [this, number](const Result<>& result) {
        if (result) {
          node_.logger().notice("Saved the state of this Sentinel in its configuration file.");
        } else {
          node_.logger().warning(
              "Cannot save the state of this Sentinel: {}. Check the free space and the "
              "permissions of its configuration file.",
              result.error().describe());
        }
        // A failed write fails all waiting requests. A successful one may be too old for some of
        // them.
        const auto end = result ? storing_.upper_bound(number) : storing_.end();
        std::vector<OnStored> waiting;
        for (auto each = storing_.begin(); each != end; each = storing_.erase(each))
          waiting.push_back(std::move(each->second));
        tell(sentinel::Stored{number, result.has_value()});
        for (OnStored& on_stored : waiting) on_stored(result);
      });
}

void SentinelDriver::ask(sentinel::Asked event, OnAnswer on_answer) {
  event.question = ++last_question_;
  CHECK(questions_.emplace(event.question, std::move(on_answer)).second);
  tell(event);
}

}  // namespace banyan::node
