#include "node/clients/metrics.h"

#include <limits>
#include <numeric>

namespace banyan::node {

Metrics::Metrics(Env& env)
    : env_(env), startup_bytes_(env.process_stats().allocated_bytes), peak_bytes_(startup_bytes_) {
  tick_rate_.measure(read_ticks(), env.main_loop().precise_now().time_since_epoch());
}

void Metrics::sample(std::span<const std::unique_ptr<Worker>> workers) {
  const Instant now = env_.main_loop().precise_now();
  tick_rate_.measure(read_ticks(), now.time_since_epoch());
  ticks_per_us_ = tick_rate_.per_us();
  note_used_bytes(env_.allocated_bytes());
  if (const std::uint64_t peak = peak_bytes(); std::exchange(sampled_peak_bytes_, peak) != peak)
    peak_time_ = env_.unix_ms();

  std::array<std::uint64_t, kRates> totals = {};
  for (const auto& worker : workers) {
    totals[static_cast<std::size_t>(Rate::commands)] += worker->dispatcher().stats().commands;
    totals[static_cast<std::size_t>(Rate::input)] += worker->traffic().input_bytes;
    totals[static_cast<std::size_t>(Rate::output)] += worker->traffic().output_bytes;
    totals[static_cast<std::size_t>(Rate::turns)] += worker->traffic().turns;
  }
  // Asking for the figures of the process would be most of what an idle server does.
  const auto commands = static_cast<std::size_t>(Rate::commands);
  if (totals[commands] != series_[commands].last || next_sample_ == 0) {
    const ProcessStats process = env_.process_stats();
    main_loop_busy_us_ = static_cast<std::uint64_t>(
        (process.main_thread_cpu_user_seconds + process.main_thread_cpu_system_seconds) * 1e6);
  }
  const auto elapsed_us = static_cast<std::uint64_t>((now - sampled_).count());
  for (std::size_t i = 0; i < kRates; ++i) {
    const std::uint64_t grown = totals[i] >= series_[i].last ? totals[i] - series_[i].last : 0;
    if (sampled_ != Instant{} && elapsed_us > 0)
      series_[i].samples[next_sample_] = grown * 1'000'000 / elapsed_us;
    series_[i].last = totals[i];
  }
  sampled_ = now;
  next_sample_ = (next_sample_ + 1) % kSamples;
}

std::uint64_t Metrics::per_second(Rate rate) const {
  const auto& samples = series_[static_cast<std::size_t>(rate)].samples;
  return std::accumulate(samples.begin(), samples.end(), std::uint64_t{0}) / kSamples;
}

void Metrics::reset() {
  series_ = {};
  sampled_ = {};
  busy_us_at_reset_ = main_loop_busy_us_;
  keys_freed = 0;
  connections_received.reset();
  connections_rejected.reset();
  clients_evicted.reset();
}

Ticks Metrics::slow_ticks(std::int64_t threshold_us) const {
  if (threshold_us < 0) return std::numeric_limits<Ticks>::max();
  const double ticks = static_cast<double>(threshold_us) * ticks_per_us();
  return ticks < 1e18 ? static_cast<Ticks>(ticks) : std::numeric_limits<Ticks>::max();
}

}  // namespace banyan::node
