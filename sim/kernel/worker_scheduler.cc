#include "sim/kernel/worker_scheduler.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/check.h"

namespace banyan::sim {

WorkerScheduler::WorkerScheduler(const Place& place, std::shared_ptr<Process> process)
    : place_(place), process_(std::move(process)) {}

unsigned WorkerScheduler::add() {
  members_.push_back(std::make_unique<Member>());
  return static_cast<unsigned>(members_.size() - 1);
}

void WorkerScheduler::run(unsigned worker, Task step) {
  Member& member = *members_[worker];
  go(member, [&] { member.fiber.run(std::move(step)); });
}

template <class Begin>
void WorkerScheduler::go(Member& member, const Begin& begin) {
  running_ = &member;
  yield_scheduler = this;
  begin();
  yield_scheduler = nullptr;
  running_ = nullptr;
  if (!is_finishing_) call_all();
}

void WorkerScheduler::go_on(Member& member) {
  member.what = nullptr;
  go(member, [&] { member.fiber.resume(); });
}

// The worker that runs stops here, and others go on.
void WorkerScheduler::stop() {
  CHECK(kYields && "in a build with NDEBUG the others could wait for its locks for ever");
  Member& self = *running_;
  self.free_at = place_.scheduler.now() + process_->take_spent();
  self.fiber.suspend();
}

void WorkerScheduler::go_on_later(Member& member, Duration delay) {
  const Instant when = std::max(place_.scheduler.now(), member.free_at) + delay;
  const auto number = static_cast<std::uint64_t>(
      std::find_if(members_.begin(), members_.end(), [&](auto& m) { return m.get() == &member; }) -
      members_.begin());
  member.has_event = true;
  member.event = place_.scheduler.at(std::max(when, paused_until_),
                                     {.kind = EventKind::step, .node = place_.node, .id = number},
                                     [this, &member, process = process_] {
                                       if (!process->is_alive()) return;
                                       member.has_event = false;
                                       if (place_.scheduler.now() < paused_until_)
                                         return go_on_later(member, Duration::zero());
                                       go_on(member);
                                     });
}

void WorkerScheduler::pass() {
  if (is_finishing_ || !place_.rng.chance(place_.faults.yield_point)) return;
  // Mostly short, as threads meet; now and then as long as one that the kernel took off its core.
  const Duration mean = place_.faults.yield_point_mean * (1 << 2 * place_.rng.below(4));
  hang(draw_exponential(place_.rng, mean));
}

void WorkerScheduler::hang(Duration length) {
  if (is_finishing_) return;
  process_->spend(length);
  running_->what = nullptr;
  stop();
}

void WorkerScheduler::wait(const char* what, bool (*holds)(const void*), const void* condition) {
  pass();
  Member& self = *running_;
  while (!holds(condition)) {
    self.what = what;
    self.holds = holds;
    self.condition = condition;
    stop();
  }
}

// Resume all workers that wait for nothing, or for a condition that holds now. Another worker may
// still run first.
void WorkerScheduler::call_all() {
  bool is_moving = false, is_stuck = false;
  for (const auto& member : members_) {
    if (!member->fiber.is_busy()) continue;
    if (!member->has_event && !member->is_stuck())
      go_on_later(*member, draw_up_to(place_.rng, place_.faults.cpu_step));
    (member->has_event ? is_moving : is_stuck) = true;
  }
  if (is_stuck && !is_moving && process_->is_alive()) report_deadlock();
}

bool WorkerScheduler::is_in_step() const {
  return std::any_of(members_.begin(), members_.end(),
                     [](const auto& member) { return member->fiber.is_busy(); });
}

void WorkerScheduler::finish() {
  is_finishing_ = true;
  for (bool has_moved = true; has_moved;) {
    has_moved = false;
    for (std::size_t number = 0; number < members_.size(); ++number) {  // a step may add workers
      Member& member = *members_[number];
      if (!member.fiber.is_busy() || member.is_stuck()) continue;
      if (std::exchange(member.has_event, false)) place_.scheduler.cancel(member.event);
      go_on(member);
      has_moved = true;
    }
  }
  if (is_in_step()) report_deadlock();
  is_finishing_ = false;
}

void WorkerScheduler::report_deadlock() const {
  for (std::size_t number = 0; number < members_.size(); ++number)
    if (members_[number]->fiber.is_busy())
      fmt::print(stderr, "{}: worker {} waits for {}\n", ip_of(place_.node), number,
                 members_[number]->what);
  CHECK(false && "the workers of a node wait for each other");
}

}  // namespace banyan::sim
