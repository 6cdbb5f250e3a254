#include "node/disk/spiller.h"

#include "node/clients/worker.h"
#include "node/search/search_driver.h"

namespace banyan::node {

// With a full disk, waiting would not end.
bool Spiller::must_hold(const MemoryLevel& level) const {
  return level.is_above_limit() && helps() && segments_.room() > 0;
}

std::int64_t Spiller::on_demand(unsigned worker) {
  MemoryLevel level = find_level_();
  if (level.limit == 0 || segments_.share() == 0) return INT64_MAX;
  if (!level.is_above_mark())
    return std::max((level.mark() - level.used) / std::ssize(node_.workers()), kDemandBytes);
  if (worker == 0 && node_.policy().loading) return catch_up(), kDemandBytes;
  if (worker == 0 && helps()) {
    (void)spill(level, kSlice);
    if (level.is_above_limit()) level = find_level_();
  }
  const bool begins_hold = must_hold(level) && !holds_writers_.exchange(true);
  holds_ += begins_hold ? 1 : 0;
  if (!is_wanted_.exchange(true) || begins_hold) node_.wake_main();
  return holds_writers_ ? 0 : kDemandBytes;
}

// The commands of an append-only file cannot be held, and no client is served meanwhile.
void Spiller::catch_up() {
  for (MemoryLevel level = find_level_(); level.is_above_mark() && helps(); level = find_level_()) {
    if (segments_.is_behind() && segments_.write_next()) continue;
    if (!spill(level, kSlice)) return;
  }
}

bool Spiller::on_turn() {
  doubt_findings();
  if (!is_wanted_.load(std::memory_order_relaxed) && !holds_writers_) [[likely]]
    return false;
  is_wanted_ = false;
  const MemoryLevel level = find_level_();
  if (holds_writers_ && !must_hold({level.used + level.limit / 50, level.limit})) release_writers();
  if (!level.is_above_mark() || !helps()) return false;
  const bool has_more = spill(level, kSlice);
  // The end of a write or of a compaction brings another turn.
  if (has_more || segments_.is_behind() || holds_writers_) is_wanted_ = true;
  return has_more;
}

void Spiller::release_writers() {
  holds_writers_ = false;
  for (const auto& worker : node_.workers())
    worker->dispatcher().host().post_inside(
        [&fetcher = worker->dispatcher().fetcher()] { fetcher.on_room(); });
}

// Returns true if the time was over first. The buffers count as used, but are about to be freed.
bool Spiller::spill(const MemoryLevel& level, Duration budget) {
  constexpr int kStepsMax = 64;  // in a simulation, the time stands still
  const Loop& loop = node_.env().main_loop();
  const Instant end = loop.precise_now() + budget;
  const auto spills = level.is_above_limit() ? Sweep::Spills::everything : Sweep::Spills::unused;
  std::int64_t excess = level.used - segments_.totals().buffer_bytes - level.mark();
  for (int steps = 0; excess > 0; ++steps) {
    if (segments_.is_behind() || !segments_.has_room() || !helps()) return false;
    if (steps == kStepsMax || (steps > 0 && loop.precise_now() >= end)) return true;
    excess -= step(spills, level).freed_bytes;
  }
  return false;
}

Sweep::Step Spiller::step(Sweep::Spills spills, const MemoryLevel& level) {
  const Sweep::Step step = sweep_.step(spills);
  if (!step.spillable_bytes) return step;
  movable_bytes_ = step.left_bytes;
  if (is_pass_under_pressure_) finds_little_ = *step.spillable_bytes <= level.limit / 10;
  is_pass_under_pressure_ = level.is_above_mark();
  doubt_findings();
  return step;
}

// The values that a failing build of an index holds are about to become movable again, so a pass
// that overlaps with that time proves nothing.
void Spiller::doubt_findings() {
  if (node_.search().passing_bytes() != 0) forget_findings();
}

void Spiller::forget_findings() { finds_little_ = is_pass_under_pressure_ = false; }

void Spiller::tick(bool hangs, std::uint64_t progress) {
  const Instant now = node_.env().main_loop().now();
  const MemoryLevel level = find_level_();
  if (level.used < level.limit / 5 * 4) forget_findings();
  const bool has_progressed = std::exchange(progress_, progress) != progress;
  if (has_progressed || !holds_writers_)
    stalled_since_.reset();
  else if (!stalled_since_)
    stalled_since_ = now;
  const bool is_blocked = !segments_.has_room();
  const bool has_stalled = stalled_since_ && now - *stalled_since_ >= kPatience;
  const bool is_stuck = hangs || (is_stuck_ ? is_blocked : has_stalled);
  if (!is_stuck_.exchange(is_stuck) && is_stuck && is_blocked && !hangs)
    node_.logger().warning(
        "The files with the cold values fill data-disk-size, and cannot be compacted now, for "
        "example because a snapshot is using them. Meanwhile, maxmemory-policy applies.");
  if (level.is_above_mark()) is_wanted_ = true;
  if (level.limit != 0 && segments_.share() != 0) age();
}

// If the sweep finds little, this is the only one, and it is faster so that a change is noticed.
void Spiller::age() {
  constexpr Duration kTick = 100ms, kBudget = 2ms;
  const store::Keyspace& keyspace = node_.keyspace();
  std::int64_t keys = 0;
  for (unsigned i = 0; i < keyspace.database_count(); ++i)
    keys += static_cast<std::int64_t>(keyspace.database(i).size());
  keys /= (finds_little_ ? kAgeingPass / 60 : kAgeingPass) / kTick;
  const Loop& loop = node_.env().main_loop();
  const Instant end = loop.precise_now() + kBudget;
  MemoryLevel level = find_level_();
  do {
    const bool spills = level.is_above_mark() && !segments_.is_behind();
    const Sweep::Step done = step(spills ? Sweep::Spills::unused : Sweep::Spills::nothing, level);
    level.used -= done.freed_bytes;
    keys -= std::max<std::int64_t>(done.keys, 1);
  } while (keys > 0 && loop.precise_now() < end);
}

}  // namespace banyan::node
