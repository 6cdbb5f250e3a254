#include "programs/backup/store/console.h"

#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>

#include "programs/backup/store/times.h"

namespace banyan::backup {
namespace {

constexpr Bytes kClearLine = "\r\x1b[K";

// A log that cannot be written is no reason to end a backup, so the result is ignored.
void write_error(Bytes text) { (void)std::fwrite(text.data(), 1, text.size(), stderr); }

}  // namespace

Console::Console(std::string program)
    : program_(std::move(program)), is_terminal_(::isatty(STDERR_FILENO) == 1) {}

void Console::say(Bytes text) {
  const std::scoped_lock lock(mutex_);
  const Bytes clear = std::exchange(has_open_line_, false) ? kClearLine : "";
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const std::string time = shows_time ? time_text(now / 1ms) + " " : "";
  write_error(fmt::format("{}{}{}: {}\n", clear, time, program_, text));
}

void Console::show_progress(Bytes text) {
  if (!is_terminal_) return say(text);
  const std::scoped_lock lock(mutex_);
  has_open_line_ = true;
  write_error(fmt::format("{}{}", kClearLine, text));
}

void Console::end_progress() {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(has_open_line_, false)) write_error(kClearLine);
}

Progress::Progress(Console& console, std::string step, std::uint64_t total)
    : console_(console), step_(std::move(step)), total_(total), next_line_(began_ + 1s) {}

Result<> Progress::add(std::uint64_t more) {
  if (console_.is_stopping) return fail(Errc::closed, "interrupted");
  set(done_ + more, total_);
  return {};
}

void Progress::set(std::uint64_t done, std::uint64_t total) {
  done_ = done;
  total_ = total;
  const Clock::time_point now = Clock::now();
  if (now < next_line_) return;
  next_line_ = now + (console_.is_terminal() ? 500ms : console_.progress_interval);
  if (done == 0 || total == 0) return console_.show_progress(step_);
  const double share = std::min(static_cast<double>(done) / static_cast<double>(total), 0.99);
  const double left_ms = static_cast<double>((now - began_) / 1ms) * (1 - share) / share;
  console_.show_progress(fmt::format("{}: {:.0f} %, about {} left", step_, share * 100,
                                     period_text(static_cast<std::int64_t>(left_ms))));
}

}  // namespace banyan::backup
