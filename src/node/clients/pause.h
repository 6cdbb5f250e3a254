// Pause: holds back the commands of clients, until a given time or until end().
//
// Vocabulary   Each *purpose* has a pause of its own: CLIENT UNPAUSE does not end the pause of a
//              failover.
// Invariants   policy.pause is the strictest kind of all pauses in force. If a purpose asks several
//              times, the latest end and the strictest kind count. During any pause, no key expires
//              and none is evicted.
// Threads      begin() and end() run alone on the node, on any worker's thread; the rest inside the
//              gate. The timer is the main loop's.
#pragma once

#include <array>
#include <string_view>

#include "node/clients/worker.h"

namespace banyan::node {

class Node;

enum class PausePurpose : std::uint8_t {
  client_command,
  shutdown,
  failover,
  slot_migration,
  restart,
  memory,
};

class Pause {
 public:
  static constexpr Duration kForEver = Duration::max();

  explicit Pause(Node& node) : node_(node) {}

  void begin(PausePurpose purpose, Instant now, Duration length, dispatch::PauseKind kind);
  void end(PausePurpose purpose);

  bool is_on(PausePurpose purpose) const { return of(purpose).kind != dispatch::PauseKind::none; }
  // Offsets are compared during such a pause, so they must not move: only what the pause itself
  // needs is added to the log.
  bool stills_log() const {
    return is_on(PausePurpose::client_command) || is_on(PausePurpose::failover) ||
           is_on(PausePurpose::slot_migration);
  }
  // For INFO: of the pauses of the kind in force, the one that ends last.
  struct Summary {
    std::string_view reason = "none", actions = "none";
    std::int64_t left_ms = 0;
  };
  Summary summary(Instant now) const;

 private:
  struct One {
    dispatch::PauseKind kind = dispatch::PauseKind::none;
    Instant until{};
  };
  const One& of(PausePurpose purpose) const { return all_[static_cast<std::size_t>(purpose)]; }
  void refresh();
  void set_timer();
  void on_timer();

  Node& node_;
  std::array<One, 6> all_;
  TimerId timer_ = TimerId::none;
};

}  // namespace banyan::node
