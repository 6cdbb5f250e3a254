// Stage: scripts of clients, written in straight lines, that act at the same time in one world.
//
// Vocabulary   A *script* is a function on a fiber of its own. Where it waits, the world goes on.
// Invariants   Scripts run between events, one at a time. When the play is over all of them come to
//              their ends at once: then nothing waits any more, and no failure counts.
// Threads      None. Must not outlive its World.
// Failure      failure() is the first thing that was wrong, or what a script still waited for when
//              the time was up; empty while all is well.
#pragma once

#include <list>

#include "sim/kernel/fiber.h"
#include "sim/kernel/world.h"

namespace banyan::sim {

class Stage {
 public:
  explicit Stage(World& world) : world_(world) {}

  // `script` begins when the play goes on.
  void act(Task script);
  // Runs the world until all scripts are over or one has failed.
  void play(Duration limit);
  bool is_over() const { return is_over_; }

  // For scripts. `what`: what it waits for, for people.
  void wait_until(std::string what, std::function<bool()> holds);
  void pause(Duration length);
  void fail(std::string what);

  const std::string& failure() const { return failure_; }
  World& world() { return world_; }

 private:
  struct Actor {
    Fiber fiber;
    Task script;  // until it begins
    std::string what;
    std::function<bool()> holds;
  };
  void go_on(Actor& actor);
  bool go_on_all();  // true when all are over

  World& world_;
  std::list<Actor> actors_;
  Actor* acting_ = nullptr;
  bool is_over_ = false;
  std::string failure_;
};

}  // namespace banyan::sim
