#include "programs/dashboard/store/job_records.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/number.h"
#include "json/reader.h"
#include "json/writer.h"

namespace banyan::dashboard {
namespace {

using json::member;
using resp::Value;

constexpr Bytes kJobs = "jobs/";

// Writes an array of the address followed by the words of the command.
void write_order(json::Writer& out, const Order& order) {
  out.begin_array();
  out.value(order.address);
  for (const std::string& word : order.words) out.value(word);
  out.end_array();
}

// The slots are one text, in the notation of read_slots().
void write_move(json::Writer& out, const SlotMove& move) {
  std::vector<std::string> ranges;
  for (const auto& [first, last] : move.slots) ranges.push_back(fmt::format("{}-{}", first, last));
  out.array({move.from, move.to, fmt::format("{}", fmt::join(ranges, ","))});
}

void write_step(json::Writer& out, const Step& step) {
  out.object({{"orders", json::list(step.orders, write_order)},
              {"moves", json::list(step.moves, write_move)}});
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
            .timeout = std::chrono::milliseconds(member(record, "patience_ms").integer),
            .program = member(record, "program").text,
            .mended_code = member(record, "mended_code").text,
            .mended_subject = member(record, "mended_subject").text};
  for (const Value& step : member(record, "steps").items)
    plan.steps.push_back({.orders = read_orders(member(step, "orders")),
                          .moves = read_moves(member(step, "moves"))});
  const std::vector<std::string> promotion = read_words(member(record, "promotion"));
  if (promotion.size() == 2) plan.promotion = Promotion{.from = promotion[0], .to = promotion[1]};
  return plan;
}

// Returns whether a stored plan has the structure that Jobs relies on.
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

void write_route(json::Writer& out, const RouteProgress& route) {
  out.array({route.phase, route.percent, route.bytes_sent});
}

Progress read_progress(const Value& record) {
  const Value& left = member(record, "seconds_left");
  Progress progress{.state = read_state(member(record, "state").text),
                    .text = member(record, "text").text,
                    .percent = static_cast<int>(member(record, "percent").integer),
                    .seconds_left = left.kind == Value::Kind::integer ? left.integer : -1,
                    .output = read_words(member(record, "output"))};
  for (const Value& route : member(record, "routes").items)
    if (route.items.size() == 3)
      progress.routes.push_back({.phase = route.items[0].text,
                                 .percent = static_cast<int>(route.items[1].integer),
                                 .bytes_sent = route.items[2].integer});
  return progress;
}

}  // namespace

std::string job_name(std::uint64_t number) { return fmt::format("{}{}", kJobs, number); }
std::string plan_name(std::uint64_t number) { return fmt::format("plans/{}", number); }

std::string write_plan(const Plan& plan) {
  const auto promotion = [&](json::Writer& out) {
    plan.promotion ? out.array({plan.promotion->from, plan.promotion->to}) : out.value(nullptr);
  };
  return json::write_object({{"title", plan.title},
                             {"steps", json::list(plan.steps, write_step)},
                             {"promotion", promotion},
                             {"newcomer", plan.newcomer},
                             {"questions", json::list(plan.questions, write_order)},
                             {"withdrawal", json::list(plan.withdrawal, write_order)},
                             {"patience_ms", plan.timeout / 1ms},
                             {"leaver", plan.leaver},
                             {"backup", plan.is_backup},
                             {"program", plan.program},
                             {"mended_code", plan.mended_code},
                             {"mended_subject", plan.mended_subject}});
}

std::string write_job(const Jobs::Job& job) {
  return json::write_object({{"user", job.user},
                             {"started", job.started},
                             {"ended", job.ended},
                             {"step", job.step},
                             {"state", name_of(job.progress.state)},
                             {"text", job.progress.text},
                             {"percent", job.progress.percent},
                             {"paused", job.is_paused},
                             {"withdrawn", job.is_withdrawn},
                             {"seconds_left", job.progress.seconds_left},
                             {"routes", json::list(job.progress.routes, write_route)},
                             {"output", job.progress.output}});
}

std::deque<Jobs::Job> read_jobs(const Records& records) {
  std::deque<Jobs::Job> jobs;
  for (auto each = records.lower_bound(std::string(kJobs));
       each != records.end() && each->first.starts_with(kJobs); ++each) {
    const auto number = parse_unsigned(Bytes(each->first).substr(kJobs.size()));
    const auto plan = records.find(plan_name(number.value_or(0)));
    if (!number || plan == records.end()) continue;
    const Result<Value> its = json::read(each->second), planned = json::read(plan->second);
    if (!its || !planned) continue;
    Jobs::Job job{.number = *number,
                  .plan = read_plan(*planned),
                  .user = member(*its, "user").text,
                  .started = member(*its, "started").integer,
                  .ended = member(*its, "ended").integer,
                  .step = static_cast<std::size_t>(member(*its, "step").integer),
                  .progress = read_progress(*its),
                  .is_paused = member(*its, "paused").integer != 0,
                  .is_withdrawn = member(*its, "withdrawn").integer != 0};
    const bool has_work = job.step < job.plan.steps.size() || !job.plan.program.empty();
    if (has_work && is_whole(job.plan)) jobs.push_back(std::move(job));
  }
  std::ranges::sort(jobs, {}, &Jobs::Job::number);
  return jobs;
}

}  // namespace banyan::dashboard
