#include "balancer/policy.h"

#include <fmt/format.h>

#include <cmath>

#include "base/amounts.h"
#include "base/check.h"
#include "options/period.h"

namespace banyan::balancer {
namespace {

using operations::common_slots;
using operations::count_slots;
using State = Decision::State;

// The nodes need a moment to report the new owner of slots.
constexpr Duration kMoveReportTime = 5s;

std::vector<Holding> layout_of(const Sample& sample) {
  return {sample.shards.begin(), sample.shards.end()};
}

std::string period_text(Duration time) { return options::exact_period_text(time / 1ms); }

std::string peak_text(const Sample& sample, Measure measure) {
  const Shard& peak = *std::ranges::max_element(
      sample.shards, {}, [&](const Shard& its) { return its.load[measure]; });
  return fmt::format("{} has {:.2f} times the mean {}", peak.name,
                     peak.load[measure] / std::max(mean_of(sample.shards, measure), 1e-9),
                     name_of(measure));
}

std::string use_text(const Sample& sample, Measure measure) {
  return fmt::format("{} shards use {:.0f} % of their {}", sample.shards.size(),
                     100 * use_of(sample.shards, measure), name_of(measure));
}

std::string action_of(const Relief& relief, const Sample& sample) {
  int slots = 0;
  double bytes = 0;
  for (const Move& each : relief.moves) {
    slots += count_slots(each.slots);
    bytes += each.bytes;
  }
  const Move& first = relief.moves.front();
  const std::string route = relief.moves.size() == 1
                                ? fmt::format("from {} to {}", sample.shards[first.from].name,
                                              sample.shards[first.to].name)
                                : fmt::format("in {} moves", relief.moves.size());
  return fmt::format("Move {} with about {} {}, which should leave {:.2f} times the mean.",
                     counted(slots, "slot"), memory_text(std::llround(bytes)), route,
                     relief.peak_after);
}

}  // namespace

Policy::Policy(const Settings& settings, std::vector<Decision> earlier)
    : settings_(settings), sizer_(settings), decisions_(without_running(std::move(earlier))) {}

Policy::Actions Policy::look(const Sample& sample) {
  if (plan_) return continue_plan(sample);
  if (!sample.obstacle.empty() || sample.is_occupied) {
    rest(sample.obstacle.empty() ? "An operation is under way." : sample.obstacle);
    return {};
  }
  CHECK(!sample.shards.empty());
  if (trial_) return measure_effect(sample), Actions();
  note_skews(sample);
  need_ = sizer_.look(sample.shards, sample.now);
  if (const std::optional<int> wanted = wanted_shards(sample)) return resize(sample, *wanted);
  const std::optional<Measure> begun = measure_skewed_for(settings_.patience / 2, sample.now);
  activity_ = begun ? fmt::format("Watching whether the skew of the {} lasts.", name_of(*begun))
                    : "Watching the load.";
  if (!begun) return readings_.clear(), Actions();
  if (readings_.empty() && reading_error_.empty()) return {.reads_slots = true};
  if (!measure_skewed_for(settings_.patience, sample.now)) return {};
  if (readings_.size() == 1) return {.reads_slots = true};
  plan_moves(sample);
  return plan_ ? continue_plan(sample) : Actions();
}

void Policy::on_slots(Result<std::vector<Load>> counters, Instant now) {
  if (counters) return readings_.push_back({*std::move(counters), now});
  readings_.clear();
  reading_error_ = counters.error().describe();
}

void Policy::on_move_failed(Bytes why) {
  if (!plan_ || !plan_->is_moving) return;
  stuck_ = {layout_[plan_->moves[plan_->next].from].name, plan_->measure,
            fmt::format("A move has not succeeded: {}", why)};
  stop(stuck_->why);
}

void Policy::on_blocked(Bytes why) {
  if (trial_ && trial_->shards && !trial_->settled_since) stop(why);
}

Report Policy::report() const {
  return {.mode = settings_.mode,
          .activity = activity_,
          .shards_needed = need_ ? need_->shards : static_cast<int>(layout_.size()),
          .time_until_full = sizer_.time_until_full(),
          .decisions = decisions_};
}

// Whatever has been seen so far must be seen anew.
void Policy::rest(std::string activity) {
  activity_ = "Resting. " + std::move(activity);
  sizer_.rest();
  std::ranges::fill(skewed_since_, ByMeasure<std::optional<Instant>>());
  readings_.clear();
  reading_error_.clear();
  if (trial_) trial_->settled_since.reset();
}

void Policy::note_skews(const Sample& sample) {
  if (std::vector<Holding> layout = layout_of(sample); layout != layout_) {
    layout_ = std::move(layout);
    skewed_since_.assign(layout_.size(), {});
    readings_.clear();
  }
  ByMeasure<bool> has_skew;
  for (const Measure measure : kMeasures) {
    const double limit = kSkew * mean_of(sample.shards, measure);
    for (std::size_t i = 0; i < layout_.size(); ++i) {
      const Shard& shard = sample.shards[i];
      const bool is_skewed =
          shard.load[measure] > limit && shard.use(measure) >= settings_.busy_share();
      std::optional<Instant>& since = skewed_since_[i][measure];
      since = is_skewed ? std::optional(since.value_or(sample.now)) : std::nullopt;
      has_skew[measure] = has_skew[measure] || is_skewed;
    }
  }
  if (stuck_ && !has_skew[stuck_->measure]) stuck_.reset();
  if (!std::ranges::contains(has_skew.all, true)) reading_error_.clear();
}

std::vector<bool> Policy::skewed_for(Measure measure, Duration time, Instant now) const {
  std::vector<bool> all;
  all.reserve(skewed_since_.size());
  for (const auto& since : skewed_since_)
    all.push_back(since[measure] && now - *since[measure] >= time);
  return all;
}

std::optional<Measure> Policy::measure_skewed_for(Duration time, Instant now) const {
  for (const Measure measure : kMeasures)
    if (std::ranges::contains(skewed_for(measure, time, now), true)) return measure;
  return std::nullopt;
}

// The number changes by one at a time, because the load of a shard is not quite proportional.
std::optional<int> Policy::wanted_shards(const Sample& sample) const {
  if (!need_ || settings_.shards_min == settings_.shards_max) return std::nullopt;
  const int count = static_cast<int>(sample.shards.size());
  if (need_->shards > count)
    return count < settings_.shards_max ? std::optional(count + 1) : std::nullopt;
  return count > settings_.shards_min ? std::optional(count - 1) : std::nullopt;
}

Policy::Actions Policy::resize(const Sample& sample, int wanted) {
  const int count = static_cast<int>(sample.shards.size());
  const bool grows = wanted > count;
  activity_ = "Watching the load.";
  const bool is_listed = !decisions_.empty() && decisions_.back().state == State::proposed;
  const std::string action = fmt::format("Change from {} to {} shards.", count, wanted);
  if (is_listed && decisions_.back().action == action) return {};
  add_decision(
      sample, action,
      fmt::format("The {}, and have stayed {} {:.0f} % for {}.", use_text(sample, need_->measure),
                  grows ? "above" : "below", 100 * (grows ? Sizer::kHighUse : Sizer::kLowUse),
                  period_text(grows ? settings_.patience : settings_.patience_to_shrink())));
  if (settings_.mode == Mode::dry_run) return {};
  trial_ = {need_->measure, wanted};
  need_.reset();
  activity_ = "Changing the number of shards.";
  return {.shards = wanted};
}

// If one measure cannot be mended, the next one that has lasted gets its turn.
void Policy::plan_moves(const Sample& sample) {
  const std::vector<Reading> readings = std::exchange(readings_, {});
  ReliefRequest request{sample.shards, {}, {}, {}, {}, {}};
  std::vector<Load> rates;
  if (!readings.empty()) {
    rates = readings.back().slots;
    const std::chrono::duration<double> time = readings.back().time - readings.front().time;
    for (std::size_t slot = 0; slot < rates.size(); ++slot)
      for (const Measure each : {Measure::processor, Measure::traffic})
        rates[slot][each] = std::max(rates[slot][each] - readings.front().slots[slot][each], 0.0) /
                            std::max(time.count(), 1e-3);
  }
  request.slots = rates;
  request.is_resting.resize(rates.size());
  std::erase_if(moved_at_, [&](const auto& its) {
    return sample.now - its.second >= settings_.rest_of_moved_slots();
  });
  for (const auto& [slot, time] : moved_at_)
    if (slot < std::ssize(rates)) request.is_resting[static_cast<std::size_t>(slot)] = true;
  for (const Measure each : kMeasures)
    request.is_contended[each] = std::ranges::any_of(
        sample.shards, [&](const Shard& its) { return its.use(each) >= settings_.busy_share(); });
  stuck_.reset();
  for (const Measure each : kMeasures) {
    request.measure = each;
    request.is_skewed = skewed_for(each, settings_.patience, sample.now);
    if (std::ranges::contains(request.is_skewed, true) && relieve(sample, request)) break;
  }
  reading_error_.clear();
  std::ranges::fill(skewed_since_, ByMeasure<std::optional<Instant>>());
}

// Returns whether there is something to move.
bool Policy::relieve(const Sample& sample, const ReliefRequest& request) {
  const Relief relief = request.slots.empty() ? Relief() : plan_relief(request);
  if (!stuck_ && (relief.heavy || relief.moves.empty())) {
    const auto skewed = std::ranges::find(request.is_skewed, true) - request.is_skewed.begin();
    const std::size_t shard = relief.heavy ? relief.heavy->shard : static_cast<std::size_t>(skewed);
    stuck_ = {sample.shards[shard].name, request.measure, why_stuck(relief), relief.heavy};
  }
  if (relief.moves.empty()) return false;
  add_decision(sample, action_of(relief, sample),
               fmt::format("{}, and the skew has lasted for {}.",
                           peak_text(sample, request.measure), period_text(settings_.patience)));
  if (settings_.mode == Mode::load)
    plan_ = {.measure = request.measure, .moves = relief.moves, .progressed = sample.now};
  return true;
}

std::string Policy::why_stuck(const Relief& relief) const {
  if (relief.heavy) return "";
  if (!reading_error_.empty())
    return fmt::format("The load of its slots is unknown: {}.", reading_error_);
  if (relief.lacks_room)
    return fmt::format("No other shard could take its slots and stay below {:.0f} % of its memory.",
                       100 * kRoomShare);
  if (relief.peak_after <= kSkew)
    return "Its slots do not explain that load, which may come from commands without keys, or from "
           "snapshots.";
  return "The slots that cause it are too large for the other shards, or have moved only recently.";
}

Policy::Actions Policy::continue_plan(const Sample& sample) {
  if (plan_->is_moving && !await_move(sample)) return {};
  if (plan_->next == plan_->moves.size()) {
    trial_ = {std::exchange(plan_, std::nullopt)->measure};
    return {};
  }
  if (!sample.obstacle.empty() || sample.is_occupied || layout_of(sample) != layout_) {
    if (sample.now - plan_->progressed > settings_.patience)
      stop(sample.obstacle.empty() ? "Somebody else has changed the shards." : sample.obstacle);
    return {};
  }
  const Move& move = plan_->moves[plan_->next];
  const Shard &source = sample.shards[move.from], &target = sample.shards[move.to];
  if (!has_room(target, move.bytes)) return stop(target.name + " has no room any more."), Actions();
  plan_->is_moving = true;
  plan_->progressed = sample.now;
  activity_ = fmt::format("Moving {} from {} to {}.", counted(count_slots(move.slots), "slot"),
                          source.name, target.name);
  return {.move = operations::SlotMove{source.name, target.name, move.slots}};
}

// Returns true when the slots have arrived.
bool Policy::await_move(const Sample& sample) {
  const Move& move = plan_->moves[plan_->next];
  Holding &source = layout_[move.from], &target = layout_[move.to];
  const auto present = std::ranges::find(sample.shards, target.name, &Shard::name);
  if (present == sample.shards.end() || common_slots(present->slots, move.slots) != move.slots) {
    if (sample.is_occupied) plan_->progressed = sample.now;
    if (sample.now - plan_->progressed > kMoveReportTime)
      stop(fmt::format("A move has ended, but {} is not the primary of its slots.", target.name));
    return false;
  }
  for (const auto& [first, last] : move.slots)
    for (int slot = first; slot <= last; ++slot) moved_at_[slot] = sample.now;
  target.slots.append_range(move.slots);
  target.slots = operations::join_slots(std::move(target.slots));
  source.slots = operations::slots_without(source.slots, move.slots);
  plan_->is_moving = false;
  plan_->progressed = sample.now;
  ++plan_->next;
  return true;
}

void Policy::measure_effect(const Sample& sample) {
  if (trial_->shards && *trial_->shards != std::ssize(sample.shards))
    return stop(fmt::format("The cluster has {} shards.", sample.shards.size()));
  activity_ = "Measuring the effect of the last decision.";
  const Instant since = trial_->settled_since.value_or(sample.now);
  trial_->settled_since = since;
  if (sample.now - since < settings_.settling_time()) return;
  decisions_.back().state = State::done;
  decisions_.back().effect = trial_->shards
                                 ? fmt::format("The {}.", use_text(sample, trial_->measure))
                                 : fmt::format("Afterwards, {}, and no shard has more.",
                                               peak_text(sample, trial_->measure));
  trial_.reset();
}

// A dry run comes to much the same decision again and again, so it lists only the last one.
void Policy::add_decision(const Sample& sample, std::string action, std::string reason) {
  if (!decisions_.empty() && decisions_.back().state == State::proposed) decisions_.pop_back();
  if (decisions_.size() >= Report::kDecisionsMax) decisions_.erase(decisions_.begin());
  decisions_.push_back({sample.unix_ms,
                        settings_.mode == Mode::load ? State::running : State::proposed,
                        std::move(action), std::move(reason)});
}

void Policy::stop(Bytes why) {
  Decision& decision = decisions_.back();
  CHECK(decision.state == State::running);
  decision.state = State::stopped;
  decision.effect = why;
  if (plan_)
    decision.effect +=
        fmt::format(" {} of {} had ended.", plan_->next, counted(plan_->moves.size(), "move"));
  plan_.reset();
  trial_.reset();
  rest("The last decision could not be carried out.");
}

}  // namespace banyan::balancer
