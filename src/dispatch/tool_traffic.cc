#include "dispatch/tool_traffic.h"

#include "base/tools.h"

namespace banyan::dispatch {

ToolTraffic::ToolTraffic(const commands::Registry& registry, const WorkerStats& stats,
                         const commands::KeyCounters& keys)
    : stats_(stats), keys_(keys) {
  for (std::uint32_t id = 0; id < registry.id_count(); ++id)
    if (is_housekeeping(registry.by_id(id).name)) housekeeping_ids_.push_back(id);
}

std::uint64_t ToolTraffic::housekeeping_calls() const {
  std::uint64_t calls = 0;
  for (const std::uint32_t id : housekeeping_ids_) calls += stats_.by_command[id].calls;
  return calls;
}

ToolTraffic::Share ToolTraffic::without_housekeeping() const {
  return {.commands = stats_.commands - housekeeping_calls(),
          .hits = keys_.hits,
          .misses = keys_.misses};
}

ToolTraffic::Share ToolTraffic::of_runs() const {
  if (!before_run_) return ended_;
  const Share now = without_housekeeping();
  return {.commands = ended_.commands + now.commands - before_run_->commands,
          .hits = ended_.hits + now.hits - before_run_->hits,
          .misses = ended_.misses + now.misses - before_run_->misses};
}

void ToolTraffic::begin() {
  if (!before_run_) before_run_ = without_housekeeping();
}

void ToolTraffic::end() {
  ended_ = of_runs();
  before_run_.reset();
}

ToolTraffic::Share ToolTraffic::share() const {
  Share share = of_runs();
  share.commands += housekeeping_calls();
  return share;
}

void ToolTraffic::reset() {
  ended_ = {};
  if (before_run_) before_run_ = without_housekeeping();
}

}  // namespace banyan::dispatch
