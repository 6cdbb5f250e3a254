#include "programs/proxy/links/key_waits.h"

#include <algorithm>

#include "base/check.h"
#include "base/number.h"
#include "client/make_command.h"

namespace banyan::proxy {
namespace {

constexpr Duration kPollPause = 50ms, kRefusalMemory = 60s, kWatchTimeout = 5s;
// The waiters that were woken get this much time to take their elements. Otherwise the next reply
// would count the same elements again.
constexpr Duration kTakingPause = 1ms;

}  // namespace

KeyWaits::~KeyWaits() {
  for (const auto& [condition, watch] : watches_) loop_.cancel(watch.timer);
}

KeyWaits::Entry KeyWaits::add(const Condition& condition, Waiter& waiter, std::size_t number) {
  const auto [position, is_new] = watches_.try_emplace(condition, *this, condition);
  Watch& watch = position->second;
  const Entry entry{&watch, watch.waiters.insert(watch.waiters.end(), {&waiter, number})};
  if (is_new) ask(watch);
  return entry;
}

bool KeyWaits::is_refused(Bytes name) const {
  const auto found = refused_until_.find(name);
  return found != refused_until_.end() && found->second > loop_.now();
}

bool KeyWaits::note_refusal(Bytes name, Bytes reply) {
  if (!reply.starts_with("-ERR unknown command") &&
      !(reply.starts_with("-NOPERM") && reply.contains("no permissions to run")))
    return false;
  refused_until_[std::string(name)] = loop_.now() + kRefusalMemory;
  return true;
}

void KeyWaits::ask(Watch& watch) {
  if (watch.waiters.empty()) {
    watches_.erase(watches_.find(watch.condition));
    return;
  }
  const auto usable = std::ranges::find_if(
      watch.condition, [this](const client::Words& words) { return !is_refused(words[0]); });
  if (usable == watch.condition.end()) return ask_after(kPollPause, watch);
  watch.asked = usable->front();
  const std::vector<Bytes> words(usable->begin(), usable->end());
  router_.start(make_command(router_, words, {.timeout = kWatchTimeout}), watch);
}

void KeyWaits::ask_after(Duration pause, Watch& watch) {
  watch.timer = loop_.call_after(pause, [this, &watch] {
    watch.timer = TimerId::none;
    const auto is_useless = [this](const client::Words& words) { return is_refused(words[0]); };
    if (std::ranges::all_of(watch.condition, is_useless)) wake(watch, 1);
    ask(watch);
  });
}

void KeyWaits::on_answer(Watch& watch, Bytes reply) {
  if (reply == "*-1\r\n" || reply == "_\r\n" || note_refusal(watch.asked, reply)) return ask(watch);
  if (reply.starts_with('-')) {
    // A waiter finds the error when it tries its own command. On one server, a key of another type
    // does not end the wait.
    if (!reply.starts_with("-WRONGTYPE")) wake(watch, 1);
    return ask_after(kPollPause, watch);
  }
  const std::size_t count = reply.starts_with(':')
                                ? parse_unsigned(reply.substr(1, reply.size() - 3)).value_or(0)
                                : watch.waiters.size();
  wake(watch, count);
  if (watch.waiters.empty()) return ask(watch);
  ask_after(count == 0 ? kPollPause : kTakingPause, watch);
}

// A refused login does not end by itself, so a waiter has to find and report it.
void KeyWaits::Watch::on_failure(const client::Failure& failure) {
  if (failure.error.code() == Errc::custom) wake(*this, 1);
  owner.ask_after(kPollPause, *this);
}

void KeyWaits::wake(Watch& watch, std::size_t count) {
  for (; count > 0 && !watch.waiters.empty(); --count) {
    const std::size_t before = watch.waiters.size();
    const Queued first = watch.waiters.front();
    first.waiter->on_ready(first.number);
    CHECK(watch.waiters.size() < before);
  }
}

}  // namespace banyan::proxy
