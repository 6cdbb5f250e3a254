// WorkerScheduler: schedules the workers of a simulated node with several workers.
//
// Each worker is a fiber, because real threads would need two context switches at every lock. The
// simulation cannot find races between two yield points, or the effects of weak memory ordering.
// The thread sanitizer looks for data races.
//
// Vocabulary   A *step* is one callback of a worker's loop: one event of the world. At a yield
//              point (base/yield_point.h) in the middle of a step, the worker may give way: the
//              rest of its step becomes another event, and other workers, nodes and clients run in
//              between.
// Invariants   One worker runs at a time. A worker that waits for a condition resumes when it
//              holds. The seed decides which worker gives way where, and for how long.
// Threads      None.
// Failure      If all workers in the middle of a step wait, the node is deadlocked: prints what
//              each of them waits for, and aborts.
#pragma once

#include <memory>
#include <vector>

#include "base/yield_point.h"
#include "sim/kernel/fiber.h"
#include "sim/kernel/place.h"

namespace banyan::sim {

class WorkerScheduler final : private YieldScheduler {
 public:
  WorkerScheduler(const Place& place, std::shared_ptr<Process> process);

  // Returns the number of a new worker.
  unsigned add();
  // Runs a step of `worker`, as far as it comes.
  void run(unsigned worker, Task step);
  bool is_in_step() const;  // a worker is in the middle of one
  // No worker resumes before `world_time`.
  void pause_until(Instant world_time) { paused_until_ = std::max(paused_until_, world_time); }
  // The worker that runs does nothing for so long.
  void hang(Duration length);
  // All come to the end of their steps, at once: the node is ending.
  void finish();

 private:
  struct Member {
    Fiber fiber;
    Instant free_at{};         // until then it does what blocking calls began
    Scheduler::EventId event;  // to go on, unless it waits
    bool has_event = false;
    const char* what = nullptr;  // it waits for this
    bool (*holds)(const void*) = nullptr;
    const void* condition = nullptr;
    bool is_stuck() const { return what != nullptr && !holds(condition); }
  };

  // YieldScheduler
  void pass() override;
  void wait(const char* what, bool (*holds)(const void*), const void* condition) override;

  template <class Begin>
  void go(Member& member, const Begin& begin);
  void go_on(Member& member);
  void go_on_later(Member& member, Duration delay);
  void stop();
  void call_all();
  void report_deadlock() const;

  Place place_;
  std::shared_ptr<Process> process_;
  std::vector<std::unique_ptr<Member>> members_;
  Member* running_ = nullptr;
  Instant paused_until_{};
  bool is_finishing_ = false;
};

}  // namespace banyan::sim
