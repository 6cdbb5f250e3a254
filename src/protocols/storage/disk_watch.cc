#include "protocols/storage/disk_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace banyan::storage {

namespace {
constexpr Duration kLookGapMax = 500ms;  // of a longer one, the rest was a standstill of ours
constexpr Duration kStallLogPeriod = 1min;
}  // namespace

DiskWatch::State DiskWatch::state() const {
  if (silence_ >= kHang) return State::hangs;
  return silence_ >= kStall ? State::stalls : State::works;
}

std::optional<LogLine> DiskWatch::look(std::optional<std::int64_t> progress, Instant now) {
  const State before = state();
  const Duration gap = std::min(now - std::exchange(looked_at_, now), kLookGapMax);
  const bool is_stuck = progress && progress == progress_;
  progress_ = progress;
  silence_ = is_stuck ? silence_ + gap : Duration{};
  if (state() == before) return std::nullopt;
  if (before == State::hangs)
    return LogLine{LogLevel::warning,
                   "Replies no longer wait for the disk that was not responding."};
  if (state() == State::hangs)
    return LogLine{
        LogLevel::warning,
        fmt::format("The disk of the append-only file has not responded for {} seconds. A primary "
                    "refuses writes until it does. Check the device that holds 'dir'.",
                    kHang / 1s)};
  if (state() == State::works || now < quiet_until_) return std::nullopt;
  quiet_until_ = now + kStallLogPeriod;
  return LogLine{LogLevel::warning,
                 fmt::format("Replies have waited {} ms for the disk of the append-only file. A "
                             "primary with replicas is replaced if this outlasts the failure "
                             "timeout.",
                             kStall / 1ms)};
}

}  // namespace banyan::storage
