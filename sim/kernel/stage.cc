#include "sim/kernel/stage.h"

namespace banyan::sim {

void Stage::act(Task script) { actors_.emplace_back().script = std::move(script); }

void Stage::go_on(Actor& actor) {
  Actor* const before = std::exchange(acting_, &actor);
  if (actor.script)
    actor.fiber.run(std::exchange(actor.script, nullptr));
  else
    actor.fiber.resume();
  acting_ = before;
}

bool Stage::go_on_all() {
  bool is_any_left = false;
  for (Actor& actor : actors_) {  // an actor may let others begin
    if (actor.script || (actor.fiber.is_busy() && actor.holds())) go_on(actor);
    is_any_left = is_any_left || actor.fiber.is_busy();
  }
  return !is_any_left;
}

void Stage::play(Duration limit) {
  const bool all_done =
      world_.run_until([this] { return go_on_all() || !failure_.empty(); }, limit);
  if (!all_done) {
    std::string waits;
    for (const Actor& actor : actors_)
      if (actor.fiber.is_busy()) waits += (waits.empty() ? "" : "; ") + actor.what;
    fail("an actor still waits for " + waits);
  }
  is_over_ = true;
  // End the actors in reverse order: a later one may use objects of the one that started it.
  while (!actors_.empty()) {
    if (actors_.back().fiber.is_busy()) go_on(actors_.back());
    actors_.pop_back();
  }
  is_over_ = false;
}

void Stage::wait_until(std::string what, std::function<bool()> holds) {
  if (is_over_ || holds()) return;
  Actor& self = *acting_;
  self.what = std::move(what);
  self.holds = std::move(holds);
  self.fiber.suspend();
}

void Stage::pause(Duration length) {
  world_.after(length, [] {});  // or else, while no node runs, time would stand still
  wait_until("a moment to pass",
             [this, end = world_.now() + length] { return world_.now() >= end; });
}

void Stage::fail(std::string what) {
  if (!is_over_ && failure_.empty()) failure_ = std::move(what);
}

}  // namespace banyan::sim
