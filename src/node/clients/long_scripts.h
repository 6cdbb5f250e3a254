// LongScripts: detects scripts that run for longer than busy-reply-threshold. From then on, other
// clients get BUSY replies, and the script can be killed.
//
// How it works  A separate thread checks periodically how long each worker's script has been
//               running. A script that takes too long is interrupted between two instructions every
//               few milliseconds, and its worker then answers the clients that are ready. Workers
//               that wait for the script do the same (base/long_wait.h).
// Threads       See the comment of each member.
#pragma once

#include <atomic>

#include "base/env.h"
#include "node/clients/worker.h"

namespace banyan::node {

class LongScripts final : public dispatch::ScriptHost {
 public:
  LongScripts(dispatch::Shared& shared, Logger& logger) : shared_(shared), logger_(logger) {}

  // The main worker calls this once, before any script runs. `loop` belongs to the separate thread.
  void start(Loop& loop);
  // Any thread. With 0, there is no threshold.
  void set_threshold(std::chrono::milliseconds threshold) { threshold_ = threshold; }

  // dispatch::ScriptHost. These are called by the script's worker.
  void on_begin() override;
  void log_of_script(LogLevel level, Bytes text) override;
  Result<> on_long_script(unsigned worker) override;

 private:
  void watch();
  void look();
  bool look_at(unsigned worker);

  struct Seen {
    std::uint32_t number = 0;  // from RunningScript::number()
    Instant since{};
    bool is_long = false;
  };

  dispatch::Shared& shared_;
  Logger& logger_;
  std::vector<Seen> seen_;  // by worker; used only on loop_
  Loop* loop_ = nullptr;
  std::atomic<std::chrono::milliseconds> threshold_{std::chrono::milliseconds(5000)};
  std::atomic<bool> is_watching_ = false;  // the next look() is scheduled
  std::atomic<bool> has_run_ = false;      // a script has begun since the flag was last cleared
};

}  // namespace banyan::node
