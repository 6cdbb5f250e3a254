#include "protocols/sentinel/scripts.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"

namespace banyan::sentinel {
namespace {

void announce(Level level, const char* name, std::string text, Actions& out) {
  out.push_back(Announce{level, name, std::move(text)});
}

}  // namespace

void Scripts::add(std::vector<std::string> words, AwakeInstant now) {
  if (scripts_.size() >= kQueueMax)
    scripts_.erase(std::ranges::find(scripts_, false, &Script::is_running));
  scripts_.push_back({.number = ++last_, .words = std::move(words), .since = now});
}

std::size_t Scripts::running() const {
  return static_cast<std::size_t>(std::ranges::count(scripts_, true, &Script::is_running));
}

std::list<Script>::iterator Scripts::find(std::uint64_t number) {
  return std::ranges::find(scripts_, number, &Script::number);
}

void Scripts::tick(const Periods& periods, AwakeInstant now, Actions& out) {
  DCHECK(running() <= kRunningMax && scripts_.size() <= kQueueMax);
  std::size_t free = kRunningMax - running();
  for (Script& script : scripts_) {
    if (script.is_running) {
      if (now - script.since <= periods.script_runtime_max) continue;
      announce(Level::warning, "-script-timeout",
               fmt::format("{} {}", script.words[0], script.process), out);
      out.push_back(KillProgram{script.number});
      script.since = now;
    } else if (free > 0 && now >= script.since) {
      --free;
      script.is_running = true;
      ++script.runs;
      script.since = now;
      out.push_back(RunProgram{script.number, script.words});
    }
  }
}

void Scripts::on(const ProgramStarted& event, Actions& out) {
  const auto script = find(event.number);
  if (script == scripts_.end()) return;
  script->process = event.process;
  announce(Level::debug, "+script-child", std::to_string(event.process), out);
}

void Scripts::on(const ProgramEnded& event, const Periods& periods, AwakeInstant now,
                 Actions& out) {
  const auto script = find(event.number);
  if (script == scripts_.end()) return;
  announce(Level::debug, "-script-child",
           fmt::format("{} {} {}", script->process, event.exit_code, event.signal), out);
  const bool fails_for_now = event.signal != 0 || event.exit_code == 1;
  if (fails_for_now && script->runs < kRunsMax) {
    script->is_running = false;
    script->process = 0;
    script->since = now + periods.script_retry_delay * (std::int64_t{1} << (script->runs - 1));
    return;
  }
  if (event.signal != 0 || event.exit_code != 0)
    announce(Level::warning, "-script-error",
             fmt::format("{} {} {}", script->words[0], event.signal, event.exit_code), out);
  scripts_.erase(script);
}

}  // namespace banyan::sentinel
