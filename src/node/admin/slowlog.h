// SlowLog: the last commands that took longer than slowlog-log-slower-than, and the last ones
// with a large request or reply. It also reports commands that took longer than
// latency-monitor-threshold to the latency monitor.
//
// Invariants   Secrets among the arguments are replaced (redacted()). Long arguments and long lists
//              of them are cut, so that an entry stays small.
// Threads      on_slow(): the worker that ran the command, into its own list. The rest: under the
//              exclusive gate.
#pragma once

#include <array>
#include <atomic>
#include <deque>
#include <string>
#include <vector>

#include "dispatch/dispatcher.h"
#include "node/admin/latency_monitor.h"

namespace banyan::node {

struct SlowEntry {
  std::uint64_t id = 0;
  UnixMs time = 0;
  Ticks took = 0;  // of a large request or reply: its bytes
  std::vector<std::string> words;
  std::string peer, client_name;
};

enum class CommandLog : std::uint8_t { slow, large_request, large_reply };
inline constexpr std::size_t kCommandLogs = 3;

class SlowLog final : public dispatch::SlowCommands {
 public:
  // Either may be larger. Any thread.
  struct Thresholds {
    Ticks slow = 0, latency = 0;
  };
  explicit SlowLog(unsigned workers) : latency_(workers), lists_(workers) {}

  void set_thresholds(const Thresholds& thresholds, double ticks_per_us) {
    slow_ticks_ = thresholds.slow;
    latency_ticks_ = thresholds.latency;
    ticks_per_ms_ = ticks_per_us * 1000;
  }
  LatencyMonitor& latency() { return latency_; }

  void on_slow(unsigned worker, const commands::Session& session, const commands::CommandSpec& spec,
               std::span<const Bytes> words, Ticks took, UnixMs now) override;
  void on_slow_event(unsigned worker, std::string_view event, Ticks took, UnixMs now) override;

  void on_large(unsigned worker, const commands::Session& session,
                const commands::CommandSpec& spec, std::span<const Bytes> words,
                const dispatch::LargePart& part) override;

  void set_lengths_max(const std::array<std::uint64_t, kCommandLogs>& entries) {
    lengths_max_ = entries;
  }
  std::size_t size(CommandLog log = CommandLog::slow) const;
  std::vector<const SlowEntry*> newest(std::size_t count, CommandLog log = CommandLog::slow) const;
  void clear(CommandLog log = CommandLog::slow);

 private:
  struct alignas(64) List {
    std::array<std::deque<SlowEntry>, kCommandLogs> entries;  // oldest first
  };

  void add(unsigned worker, CommandLog log, SlowEntry entry);

  std::atomic<Ticks> slow_ticks_ = 0, latency_ticks_ = 0;
  std::atomic<double> ticks_per_ms_ = 1e6;
  LatencyMonitor latency_;
  std::array<std::uint64_t, kCommandLogs> lengths_max_ = {128, 128, 128};
  std::array<std::atomic<std::uint64_t>, kCommandLogs> next_ids_{};
  std::vector<List> lists_;
};

}  // namespace banyan::node
