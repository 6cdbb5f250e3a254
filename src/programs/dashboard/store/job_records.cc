#include "programs/dashboard/store/job_records.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/number.h"
#include "programs/dashboard/core/json.h"

namespace banyan::dashboard {
namespace {

using resp::Value;

constexpr Bytes kJobs = "jobs/";

std::string write_words(const std::vector<std::string>& words) {
  return json_list(words, json_text);
}

// The address, then the command.
std::string write_orders(const std::vector<Order>& orders) {
  return json_list(orders, [](const Order& order) {
    std::vector<std::string> words = {order.address};
    words.insert(words.end(), order.words.begin(), order.words.end());
    return write_words(words);
  });
}

std::string write_moves(const std::vector<SlotMove>& moves) {
  return json_list(moves, [](const SlotMove& move) {
    std::vector<std::string> ranges;
    for (const auto& [first, last] : move.slots)
      ranges.push_back(fmt::format("{}-{}", first, last));
    return write_words({move.from, move.to, fmt::format("{}", fmt::join(ranges, ","))});
  });
}

std::vector<std::string> read_words(const Value& value) {
  std::vector<std::string> words;
  for (const Value& each : value.items) words.push_back(each.text);
  return words;
}

std::vector<Order> read_orders(const Value& value) {
  std::vector<Order> orders;
  for (const Value& each : value.items) {
    std::vector<std::string> words = read_words(each);
    if (words.size() < 2) continue;
    std::string address = std::move(words.front());
    words.erase(words.begin());
    orders.push_back({std::move(address), std::move(words)});
  }
  return orders;
}

std::vector<SlotMove> read_moves(const Value& value) {
  std::vector<SlotMove> moves;
  for (const Value& each : value.items) {
    const std::vector<std::string> words = read_words(each);
    if (words.size() != 3) continue;
    if (auto slots = read_slots(words[2]))
      moves.push_back({.from = words[0], .to = words[1], .slots = *std::move(slots)});
  }
  return moves;
}

Plan read_plan(const Value& record) {
  Plan plan{.title = member(record, "title").text,
            .newcomer = member(record, "newcomer").text,
            .leaver = member(record, "leaver").text,
            .is_backup = member(record, "backup").integer != 0,
            .questions = read_orders(member(record, "questions")),
            .withdrawal = read_orders(member(record, "withdrawal")),
            .patience = std::chrono::milliseconds(member(record, "patience_ms").integer)};
  for (const Value& step : member(record, "steps").items)
    plan.steps.push_back({.orders = read_orders(member(step, "orders")),
                          .moves = read_moves(member(step, "moves"))});
  const std::vector<std::string> promotion = read_words(member(record, "promotion"));
  if (promotion.size() == 2) plan.promotion = Promotion{.from = promotion[0], .to = promotion[1]};
  return plan;
}

// As Jobs rely on it.
bool is_whole(const Plan& plan) {
  const auto is_asked = [&](const SlotMove& move) {
    return std::ranges::find(plan.questions, move.from, &Order::address) != plan.questions.end();
  };
  return std::ranges::all_of(plan.steps, [&](const Step& step) {
    if (step.orders.empty()) return false;
    return !plan.moves_slots() ||
           (step.moves.size() == step.orders.size() && std::ranges::all_of(step.moves, is_asked));
  });
}

Progress::State read_state(Bytes name) {
  using State = Progress::State;
  for (const State each :
       {State::running, State::paused, State::done, State::failed, State::cancelled})
    if (name == name_of(each)) return each;
  return State::failed;
}

}  // namespace

std::string job_name(std::uint64_t number) { return fmt::format("{}{}", kJobs, number); }
std::string plan_name(std::uint64_t number) { return fmt::format("plans/{}", number); }

std::string write_plan(const Plan& plan) {
  const auto write_step = [](const Step& step) {
    return fmt::format(R"({{"orders":{},"moves":{}}})", write_orders(step.orders),
                       write_moves(step.moves));
  };
  return fmt::format(
      R"({{"title":{},"steps":{},"promotion":{},"newcomer":{},"questions":{},"withdrawal":{},)"
      R"("patience_ms":{},"leaver":{},"backup":{}}})",
      json_text(plan.title), json_list(plan.steps, write_step),
      plan.promotion ? write_words({plan.promotion->from, plan.promotion->to}) : "null",
      json_text(plan.newcomer), write_orders(plan.questions), write_orders(plan.withdrawal),
      plan.patience / 1ms, json_text(plan.leaver), plan.is_backup);
}

std::string write_job(const Jobs::Job& job) {
  return fmt::format(
      R"({{"user":{},"started":{},"ended":{},"step":{},"state":"{}","text":{},"percent":{},)"
      R"("paused":{},"withdrawn":{}}})",
      json_text(job.user), job.started, job.ended, job.step, name_of(job.progress.state),
      json_text(job.progress.text), job.progress.percent, job.is_paused, job.is_withdrawn);
}

std::deque<Jobs::Job> read_jobs(const Records& records) {
  std::deque<Jobs::Job> jobs;
  for (auto each = records.lower_bound(std::string(kJobs));
       each != records.end() && each->first.starts_with(kJobs); ++each) {
    const auto number = parse_unsigned(Bytes(each->first).substr(kJobs.size()));
    const auto plan = records.find(plan_name(number.value_or(0)));
    if (!number || plan == records.end()) continue;
    const Result<Value> its = read_json(each->second), planned = read_json(plan->second);
    if (!its || !planned) continue;
    Jobs::Job job{.number = *number,
                  .plan = read_plan(*planned),
                  .user = member(*its, "user").text,
                  .started = member(*its, "started").integer,
                  .ended = member(*its, "ended").integer,
                  .step = static_cast<std::size_t>(member(*its, "step").integer),
                  .progress = {.state = read_state(member(*its, "state").text),
                               .text = member(*its, "text").text,
                               .percent = static_cast<int>(member(*its, "percent").integer)},
                  .is_paused = member(*its, "paused").integer != 0,
                  .is_withdrawn = member(*its, "withdrawn").integer != 0};
    if (job.step < job.plan.steps.size() && is_whole(job.plan)) jobs.push_back(std::move(job));
  }
  std::ranges::sort(jobs, {}, &Jobs::Job::number);
  return jobs;
}

}  // namespace banyan::dashboard
