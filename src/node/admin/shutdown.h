// Shutdown: ends the node in order: lets replicas and other active sites catch up, saves the data,
// then stops the Env.
//
//   idle --begin--> waiting_for_replicas --in step or timeout--> saving --> over, or idle again
//
// Invariants   From begin() on, writes wait, so that every acknowledged write is on the replicas
//              and in the file. They continue only if the shutdown is cancelled.
// Threads      The main worker's.
// Failure      If the save fails, the node goes on, unless the shutdown is forced.
#pragma once

#include <functional>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "config/settings.h"
#include "node/admin/departure.h"
#include "node/admin/drain.h"

namespace banyan::node {

class Node;

struct ShutdownRequest {
  enum class Save : std::uint8_t { by_settings, yes, no };
  Save save = Save::by_settings;
  bool now = false;         // do not wait for replicas or sites
  bool force = false;       // stop even if saving fails
  bool is_safe = false;     // go on if this node still has slots, unless forced
  bool hands_over = false;  // also under Sentinels
  bool by_signal = false;   // see insist()
  bool at_tick = false;     // wait for the next tick, even if no replica lags
};

class Shutdown {
 public:
  explicit Shutdown(Node& node) : node_(node), departure_(node), drain_(node) {}

  // A replica takes over first: in a cluster always, under Sentinels if the request says so.
  // Then the clients are drained. `failed` is called if the shutdown is cancelled.
  void begin(const ShutdownRequest& request, std::move_only_function<void()> failed);
  // The second Ctrl-C: ends the node at once, even if data are lost. False if no signal has asked
  // for a shutdown before.
  bool insist();
  bool abort();  // false when there is nothing to wait for any more
  void tick();
  bool is_waiting() const { return state_ == State::waiting_for_replicas; }
  bool is_saving() const { return state_ == State::saving; }
  Duration left() const;

 private:
  enum class State : std::uint8_t { idle, waiting_for_replicas, saving, over };

  void start(const ShutdownRequest& request, std::move_only_function<void()> failed);
  void pause_writes();
  bool replicas_lag() const;
  bool file_lags() const;
  void report_replicas() const;
  bool must_save() const;
  void finish();
  void save();
  void on_saved(bool ok);
  void stop(int exit_code);
  void go_on();

  Node& node_;
  Departure departure_;
  Drain drain_;
  ShutdownRequest request_;
  std::vector<std::move_only_function<void()>> failed_;
  State state_ = State::idle;
  Instant deadline_{};
  std::int64_t end_ = 0;  // of the log: what replicas should have
};

}  // namespace banyan::node
