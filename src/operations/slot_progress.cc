// Computes the progress of a slot move from the migrations that the sources report and from the
// slot map of the cluster.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "operations/plan.h"

namespace banyan::operations {
namespace {

using resp::Value;

// What one source reports about its migration.
struct Migration {
  std::string state = {}, message = {};  // `state` is empty if the source has no such migration
  std::int64_t created = -1, keys = 0, keys_sent = 0, seconds_left = -1, pause_us = 0;
  std::int64_t bytes_sent = 0;
};

Migration find_migration(const Value& all, const std::string& slots, const std::string& to) {
  Migration latest;
  for (const Value& entry : all.items) {
    Migration its;
    std::string ranges, target, operation;
    const std::pair<Bytes, std::string*> texts[] = {{"state", &its.state},
                                                    {"message", &its.message},
                                                    {"slot_ranges", &ranges},
                                                    {"target_node", &target},
                                                    {"operation", &operation}};
    const std::pair<Bytes, std::int64_t*> numbers[] = {
        {"create_time", &its.created},       {"keys", &its.keys},
        {"keys_sent", &its.keys_sent},       {"bytes_sent", &its.bytes_sent},
        {"seconds_left", &its.seconds_left}, {"pause_us", &its.pause_us}};
    for (std::size_t i = 0; i + 1 < entry.items.size(); i += 2) {
      for (const auto& [name, field] : texts)
        if (entry.items[i].text == name) *field = entry.items[i + 1].text;
      for (const auto& [name, field] : numbers)
        if (entry.items[i].text == name) *field = entry.items[i + 1].integer;
    }
    const bool is_it = ranges == slots && target == to && operation == "EXPORT";
    if (is_it && its.created > latest.created) latest = its;
  }
  return latest;
}

bool has_arrived(const Survey& survey, const SlotMove& move) {
  const Group* group = survey.find_group(move.to);
  return group != nullptr &&
         count_slots(common_slots(move.slots, group->slots)) == count_slots(move.slots);
}

Migration find_migration(const Survey& survey, const SlotMove& move, const Value& all) {
  const auto target = survey.nodes().find(move.to);
  const std::string id = target == survey.nodes().end() ? "" : target->second.id;
  std::vector<std::string> ranges;  // in the format of GETSLOTMIGRATIONS
  for (const auto& [first, last] : move.slots) ranges.push_back(fmt::format("{}-{}", first, last));
  return find_migration(all, fmt::format("{}", fmt::join(ranges, " ")), id);
}

// A source that restarts forgets its migrations and does not resume them. Neither does a replica
// that has replaced the source.
Migration look_at_move(const Survey& survey, const SlotMove& move, const Value& all) {
  Migration its = find_migration(survey, move, all);
  if (!its.state.empty()) return its;
  const Group* home = survey.find_group(move.from);
  const bool is_replaced = home != nullptr && home->primary != move.from;
  if (has_arrived(survey, move)) {
    its.state = "success";
  } else if (!all.is_error() || is_replaced) {
    its.state = "failed";
    its.message =
        "the source has restarted or is no longer a primary, so these slots have not moved";
  } else {
    its.state = all.text;
  }
  return its;
}

// Assumes that the keys are spread evenly over the slots. The total number of keys is an estimate,
// so the number sent can exceed it.
double slots_sent(const SlotMove& move, const Migration& its) {
  if (its.state == "success") return count_slots(move.slots);
  if (its.keys <= 0) return 0;
  return count_slots(move.slots) * static_cast<double>(std::min(its.keys_sent, its.keys)) /
         static_cast<double>(its.keys);
}

// Adds up the progress of the moves for each route of the plan.
class RouteSums {
 public:
  explicit RouteSums(const Plan& plan)
      : routes_(plan.routes()), sent_(routes_.size()), progress_(routes_.size()) {}

  void add(const SlotMove& move, const Migration& its) {
    for (std::size_t i = 0; i < routes_.size(); ++i) {
      if (routes_[i].from != move.from || routes_[i].to != move.to) continue;
      sent_[i] += slots_sent(move, its);
      progress_[i].phase = its.state;
      progress_[i].percent = static_cast<int>(sent_[i] * 100 / count_slots(routes_[i].slots));
      progress_[i].bytes_sent += its.bytes_sent;
    }
  }
  const std::vector<RouteProgress>& progress() const { return progress_; }

 private:
  const std::vector<SlotMove> routes_;
  std::vector<double> sent_;
  std::vector<RouteProgress> progress_;
};

// Adds up the progress of all moves up to the current step.
struct Sum {
  std::size_t running = 0, failed = 0, cancelled = 0;
  int slots = 0;
  double sent_slots = 0;  // of moves that have not succeeded
  std::int64_t keys = 0, seconds = 0, pause_us = 0;
  std::vector<std::string> texts = {};  // of moves that have not succeeded

  void add(const SlotMove& move, const Migration& its) {
    pause_us = std::max(pause_us, its.pause_us);
    if (its.state == "success") {
      slots += count_slots(move.slots);
      keys += its.keys;
      return;
    }
    sent_slots += slots_sent(move, its);
    seconds = std::max(seconds, its.seconds_left);
    failed += its.state == "failed" ? 1 : 0;
    cancelled += its.state == "cancelled" ? 1 : 0;
    running += its.state == "failed" || its.state == "cancelled" ? 0 : 1;
    texts.push_back(fmt::format("{}: {}{}{}.", move.from, its.state,
                                its.message.empty() ? "" : ", ", its.message));
  }
};

}  // namespace

// A finished migration may belong to an earlier move of the same slots, so only the slot map shows
// whether this move has completed.
bool has_begun(const Survey& survey, const SlotMove& move, const Value& migrations) {
  if (migrations.is_error() || has_arrived(survey, move)) return true;
  const std::string state = find_migration(survey, move, migrations).state;
  return !state.empty() && state != "success" && state != "failed" && state != "cancelled";
}

Progress look_at_slots(const Plan& plan, std::size_t step, const Survey& survey,
                       const std::vector<Value>& replies) {
  Sum sum;
  RouteSums routes(plan);
  int all_slots = 0;
  for (std::size_t i = 0; i < plan.steps.size(); ++i)
    for (const SlotMove& move : plan.steps[i].moves) {
      all_slots += count_slots(move.slots);
      if (i > step) continue;
      const auto asked = std::ranges::find(plan.questions, move.from, &Order::address);
      const auto reply = static_cast<std::size_t>(asked - plan.questions.begin());
      const Migration its = look_at_move(survey, move, replies[reply]);
      sum.add(move, its);
      routes.add(move, its);
    }
  Progress progress{
      .text = fmt::format("{} of {} slots have moved, with {} keys; writes waited at most "
                          "{:.1f} ms.",
                          sum.slots, all_slots, sum.keys, static_cast<double>(sum.pause_us) / 1000),
      .percent = static_cast<int>((sum.slots + sum.sent_slots) * 100 / all_slots),
      .seconds_left = sum.seconds > 0 ? sum.seconds : -1,
      .routes = routes.progress()};
  if (sum.texts.empty()) {
    progress.state = Progress::State::done;
    return progress;
  }
  progress.text += fmt::format(" {}", fmt::join(sum.texts, " "));
  if (sum.running == 0)
    progress.state = sum.failed > 0 ? Progress::State::failed : Progress::State::cancelled;
  else if (sum.seconds > 0)
    progress.text += fmt::format(" This step will take about {} s more.", sum.seconds);
  return progress;
}

}  // namespace banyan::operations
