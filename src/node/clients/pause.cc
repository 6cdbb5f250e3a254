#include "node/clients/pause.h"

#include "base/check.h"
#include "node/clients/all_workers.h"
#include "node/node.h"

namespace banyan::node {

using dispatch::PauseKind;

namespace {
constexpr std::string_view kReasons[] = {"client_pause",         "shutdown_in_progress",
                                         "failover_in_progress", "slot_migration_in_progress",
                                         "waiting_for_replicas", "memory_budget"};
}

void Pause::begin(PausePurpose purpose, Instant now, Duration length, PauseKind kind) {
  CHECK(kind != PauseKind::none);
  One& pause = all_[static_cast<std::size_t>(purpose)];
  if (pause.kind == PauseKind::none && length <= Duration::zero()) return;
  if (node_.policy().pause == PauseKind::none) node_.policy().paused_since = now;
  // This pause is no mere delay, so the node reports at once that it takes no writes.
  if (purpose == PausePurpose::shutdown) node_.policy().paused_since = {};
  // So long that the sum would overflow: pause for ever.
  const Instant until = length > Instant::max() - now ? Instant::max() : now + length;
  pause.until = pause.kind == PauseKind::none ? until : std::max(pause.until, until);
  pause.kind = std::max(pause.kind, kind);
  refresh();
}

void Pause::end(PausePurpose purpose) {
  all_[static_cast<std::size_t>(purpose)] = {};
  refresh();
}

// Retry the clients that a stricter pause held: the remaining pause may not apply to them.
void Pause::refresh() {
  PauseKind strictest = PauseKind::none;
  for (const One& pause : all_) strictest = std::max(strictest, pause.kind);
  const PauseKind before = std::exchange(node_.policy().pause, strictest);
  node_.policy().awaits_memory = is_on(PausePurpose::memory);
  node_.policy().refresh();
  if (strictest < before) retry_paused_clients(node_);
  node_.main_worker().loop().post([this] { set_timer(); });
}

Pause::Summary Pause::summary(Instant now) const {
  const PauseKind strictest = node_.policy().pause;
  Summary found;
  if (strictest == PauseKind::none) return found;
  found.actions = strictest == PauseKind::all ? "all" : "write";
  Instant latest{};
  for (std::size_t i = 0; i < all_.size(); ++i) {
    if (all_[i].kind != strictest || all_[i].until < latest) continue;
    latest = all_[i].until;
    found.reason = kReasons[i];
  }
  CHECK(found.reason != "none");
  found.left_ms = std::max(latest - now, Duration::zero()) / 1ms;
  return found;
}

// Wait for the end of a very long pause in steps, so that no clock arithmetic overflows.
void Pause::set_timer() {
  Worker& main = node_.main_worker();
  const Worker::Inside inside(main);
  main.loop().cancel(timer_);
  timer_ = TimerId::none;
  Instant next = Instant::max();
  for (const One& pause : all_)
    if (pause.kind != PauseKind::none) next = std::min(next, pause.until);
  if (next == Instant::max()) return;
  constexpr Duration kStep = std::chrono::hours(24);
  timer_ = main.loop().call_at(std::min(next, main.loop().now() + kStep), [this] { on_timer(); });
}

void Pause::on_timer() {
  timer_ = TimerId::none;
  Worker& main = node_.main_worker();
  main.alone([&] {
    for (One& pause : all_)
      if (main.loop().now() >= pause.until) pause = {};
    refresh();
  });
}

}  // namespace banyan::node
