#include "node/storage/defragmentation.h"

#include <algorithm>

#include "node/clients/worker.h"
#include "node/storage/eviction.h"

namespace banyan::node {
namespace {

constexpr Duration kLookPeriod = 1s, kRestAfterFutilePass = 10s;
constexpr int kFutilePassesMax = 3;
// The caches of the allocator's threads alone leave about so much.
constexpr std::int64_t kUnavoidableWaste = 2 * 1024 * 1024;

std::uint64_t waste_of(const ProcessStats& memory) {
  return memory.allocator_active_bytes -
         std::min(memory.allocator_active_bytes, memory.allocator_allocated_bytes);
}

}  // namespace

int defrag_effort(const config::Memory& settings, const ProcessStats& memory, std::int64_t limit) {
  const auto waste = static_cast<std::int64_t>(waste_of(memory));
  const auto allocated = static_cast<std::int64_t>(memory.allocator_allocated_bytes);
  const std::int64_t percent = waste * 100 / std::max<std::int64_t>(allocated, 1);
  const int lower = settings.defrag_threshold_lower, upper = settings.defrag_threshold_upper;
  const int least = settings.defrag_cycle_min, most = std::max(settings.defrag_cycle_max, least);
  // The machine was sized by the limit, so pages beyond it matter sooner than others.
  if (limit != 0 && allocated + waste > limit && waste >= kUnavoidableWaste && 2 * percent >= lower)
    return most;
  if (percent < lower || waste < settings.defrag_ignore_bytes) return 0;
  if (percent >= upper) return most;
  return least + static_cast<int>((percent - lower) * (most - least) / (upper - lower));
}

bool Defragmentation::must_wait() const {
  return node_.policy().loading || node_.keyspace().snapshots().is_walking();
}

bool Defragmentation::is_needed_for_budget(const ProcessStats& memory) const {
  const auto waste = static_cast<std::int64_t>(waste_of(memory));
  return node_.eviction().guard().is_short() &&
         waste >= std::max(kUnavoidableWaste, node_.eviction().budget().total / 100);
}

void Defragmentation::tick() {
  const bool may_run = node_.settings().memory.active_defrag || is_for_budget_ ||
                       node_.eviction().guard().is_short();
  if (mover_ == nullptr || !may_run) return stop();
  if (must_wait()) return;
  if (node_.env().main_loop().now() >= next_look_) look();
  if (pass_ && next_slice_ == TimerId::none) run_slice();
}

void Defragmentation::look() {
  const Instant now = node_.env().main_loop().now();
  next_look_ = now + kLookPeriod;
  const ProcessStats memory = node_.env().process_stats();
  const config::Memory& settings = node_.settings().memory;
  const bool is_needed = is_needed_for_budget(memory);
  int wanted = is_needed ? std::max(settings.defrag_cycle_min, settings.defrag_cycle_max) : 0;
  if (!is_needed && settings.active_defrag)
    wanted = defrag_effort(settings, memory, node_.eviction().budget().limit);
  if (!pass_) {
    if (wanted == 0 || (now < futile_until_ && waste_of(memory) <= futile_waste_)) return;
    pass_.emplace(node_.keyspace(), *mover_, keys_);
    began_ = now;
    waste_before_ = waste_of(memory);
  }
  is_for_budget_ |= is_needed;
  // A pass does not slow down as it succeeds, unless the operator lowers the limit.
  effort_ = std::max(std::min(effort_, settings.defrag_cycle_max), wanted);
}

void Defragmentation::run_slice() {
  next_slice_ = TimerId::none;
  Worker& main = node_.main_worker();
  const Worker::Inside inside(main);
  const Instant begin = main.loop().precise_now();
  const Duration length = node_.settings().memory.defrag_slice;
  Duration took{};
  do {
    if (must_wait()) return;  // a later tick goes on
    const store::LockSet lock = pass_->next_lock();
    if (lock.empty()) return end_pass();
    main.dispatcher().change(lock, [this] { pass_->step(); });
    took = main.loop().precise_now() - begin;
  } while (took < length);
  // If the slice took much longer, the thread has waited for a lock or for the processor.
  const Duration worked = std::min(took, length + 1ms);
  next_slice_ = main.loop().call_after(worked * (100 - effort_) / effort_, [this] { run_slice(); });
}

void Defragmentation::end_pass() {
  const std::uint64_t waste = waste_of(node_.env().process_stats());
  node_.logger().verbose("A defragmentation pass took {} ms; {} of {} wasted bytes remain.",
                         running_for() / 1ms, waste, waste_before_);
  // One pass proves nothing, because clients may have made as much waste meanwhile.
  futile_passes_ = waste > waste_before_ / 20 * 19 ? futile_passes_ + 1 : 0;
  futile_waste_ = futile_passes_ >= kFutilePassesMax ? std::min(waste, waste_before_) / 4 * 5 : 0;
  futile_until_ =
      node_.env().main_loop().now() + std::max(kRestAfterFutilePass, 10 * running_for());
  stop();
}

void Defragmentation::stop() {
  if (!pass_) return;
  node_.env().main_loop().cancel(std::exchange(next_slice_, TimerId::none));
  total_ += running_for();
  pass_.reset();
  effort_ = 0;
  is_for_budget_ = false;
}

Duration Defragmentation::running_for() const {
  return pass_ ? node_.env().main_loop().precise_now() - began_ : Duration{};
}

std::string Defragmentation::info_lines() const {
  return fmt::format(
      "active_defrag_hits:{}\r\nactive_defrag_misses:{}\r\nactive_defrag_key_hits:{}\r\n"
      "active_defrag_key_misses:{}\r\ntotal_active_defrag_time:{}\r\n"
      "current_active_defrag_time:{}\r\n",
      mover_ != nullptr ? mover_->hits : 0, mover_ != nullptr ? mover_->misses : 0, keys_.hits,
      keys_.misses, (total_ + running_for()) / 1ms, running_for() / 1ms);
}

void Defragmentation::reset_statistics() {
  if (mover_ != nullptr) mover_->hits = mover_->misses = 0;
  keys_ = {};
  total_ = {};
}

}  // namespace banyan::node
