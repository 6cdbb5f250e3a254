#include "node/clients/long_scripts.h"

#include <algorithm>

#include "dispatch/scripts.h"

namespace banyan::node {

namespace {

constexpr Duration kLookMin = 1ms, kLookMax = 100ms;
// A long-running script is interrupted at this interval, so that other clients can be answered.
constexpr Duration kBetweenInterrupts = 3ms;
constexpr Duration kLibraryMax = 500ms;

}  // namespace

void LongScripts::start(Loop& loop) {
  seen_.resize(shared_.dispatchers.size());
  loop_ = &loop;
}

// Most scripts find both flags set.
void LongScripts::on_begin() {
  if (!has_run_.load(std::memory_order_relaxed)) has_run_.store(true, std::memory_order_relaxed);
  if (is_watching_.load(std::memory_order_relaxed) || loop_ == nullptr) return;
  if (!is_watching_.exchange(true)) loop_->post([this] { watch(); });
}

void LongScripts::watch() {
  has_run_.store(false, std::memory_order_relaxed);
  look();
}

void LongScripts::look() {
  bool is_one_long = false, does_one_run = false;
  for (unsigned worker = 0; worker < seen_.size(); ++worker) {
    is_one_long |= look_at(worker);
    does_one_run |= seen_[worker].number != 0;
  }
  // Stop polling while no script runs. The next script starts it again in on_begin().
  if (!does_one_run && !has_run_.exchange(false, std::memory_order_relaxed)) {
    is_watching_.store(false);
    return;
  }
  const Duration threshold = std::min<Duration>(threshold_.load(), kLibraryMax);
  loop_->call_after(
      is_one_long ? kBetweenInterrupts : std::clamp(threshold / 8, kLookMin, kLookMax),
      [this] { look(); });
}

// Returns true if the worker's script must be interrupted again soon.
bool LongScripts::look_at(unsigned worker) {
  dispatch::Scripts& scripts = shared_.dispatchers[worker]->scripts();
  const std::uint32_t number = scripts.state().number();
  Seen& seen = seen_[worker];
  if (number == 0 || number != seen.number) {
    seen = {.number = number, .since = loop_->now()};
    return false;
  }
  const std::chrono::milliseconds threshold = threshold_.load();
  const bool is_library = scripts.state().is_library();
  if (!is_library && threshold == 0ms) return false;
  if (loop_->now() - seen.since < (is_library ? kLibraryMax : Duration(threshold))) return false;
  scripts.state().set_overdue(number);
  scripts.interrupt();
  return true;
}

void LongScripts::log_of_script(LogLevel level, Bytes text) {
  logger_.write(level, std::string(text));
}

Result<> LongScripts::on_long_script(unsigned worker) {
  static_cast<Worker&>(shared_.dispatchers[worker]->host()).answer_busy();
  return {};
}

}  // namespace banyan::node
