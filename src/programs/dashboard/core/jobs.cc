#include "programs/dashboard/core/jobs.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/check.h"
#include "json/writer.h"

namespace banyan::dashboard {

using State = Progress::State;

namespace {

constexpr auto kIgnored = [](const Result<>&) {};

std::string kind_of(const Plan& plan) {
  if (!plan.program.empty()) return plan.program;
  return plan.promotion ? "promotion" : plan.is_chore() || plan.mends() ? "chore" : "slots";
}

// The routes of a finished job are left out, because they can be long and the page does not draw
// them.
void write_routes(json::Writer& out, const Jobs::Job& job) {
  const std::vector<SlotMove> routes = job.ended == 0 ? job.plan.routes() : std::vector<SlotMove>();
  const auto write_range = [](json::Writer& to, const std::pair<int, int>& range) {
    to.array({range.first, range.second});
  };
  out.begin_array();
  for (std::size_t i = 0; i < routes.size(); ++i) {
    const RouteProgress its =
        i < job.progress.routes.size() ? job.progress.routes[i] : RouteProgress();
    out.object({{"from", routes[i].from},
                {"to", routes[i].to},
                {"slots", json::list(routes[i].slots, write_range)},
                {"phase", its.phase},
                {"percent", its.percent},
                {"bytes_sent", its.bytes_sent}});
  }
  out.end_array();
}

}  // namespace

const char* name_of(State state) {
  constexpr std::array kNames = {"running", "paused", "done", "failed", "cancelled"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::vector<const char*> Jobs::Job::actions() const {
  const bool has_moved = plan.moves_slots() || (plan.promotion && progress.state == State::done);
  if (ended != 0) return has_moved ? std::vector{"undo"} : std::vector<const char*>();
  std::vector<const char*> all;
  if (is_withdrawn) return all;
  if (is_paused) all.push_back("continue");
  if (!is_paused && plan.timeout == 0s && step + 1 < plan.steps.size()) all.push_back("pause");
  if (!plan.withdrawal.empty() || !plan.program.empty()) all.push_back("cancel");
  return all;
}

void Jobs::start(Plan plan, std::string user, OnStarted on_started) {
  const auto oldest = std::ranges::find_if(jobs_, [](const Job& job) { return job.ended != 0; });
  if (jobs_.size() >= kJobsMax && oldest != jobs_.end()) jobs_.erase(oldest);
  jobs_.push_back({.number = ++last_number_,
                   .plan = std::move(plan),
                   .user = std::move(user),
                   .started = loop_.unix_ms(),
                   .progress = {.text = "Begun."},
                   .run = ++last_run_});
  begin_step(jobs_.back(), [this, number = last_number_, run = last_run_,
                            on_started = std::move(on_started)](const Result<>& kept) mutable {
    if (kept) return on_started(number);
    std::erase_if(jobs_, [run](const Job& job) { return job.run == run; });
    on_started(std::unexpected(kept.error()));
  });
}

Jobs::Job* Jobs::find_running(std::uint64_t run) {
  const auto job = std::ranges::find(jobs_, run, &Job::run);
  return job == jobs_.end() || job->ended != 0 ? nullptr : &*job;
}

void Jobs::begin_step(Job& job, OnKept on_kept) {
  listener_.keep(job, [this, run = job.run, on_kept = std::move(on_kept)](Result<> kept) mutable {
    const bool is_kept = kept.has_value();
    const bool is_unknown = !is_kept && kept.error().code() == Errc::timed_out;
    const std::string why = is_kept ? "" : kept.error().describe();
    on_kept(std::move(kept));
    Job* begun = find_running(run);
    if (begun == nullptr) return;
    if (is_kept && !begun->plan.program.empty()) return run_program(*begun);
    if (is_kept) {
      give_orders(*begun);
    } else {
      begun->is_paused = true;
      begun->progress.state = State::paused;
      begun->progress.text += is_unknown ? " The store did not confirm that the job was recorded: "
                                         : " Cannot record the job in the store: ";
      begun->progress.text += why;
    }
    listener_.on_change(list());
  });
}

void Jobs::give_orders(const Job& job) {
  // After a promotion each server rewrites its file, whatever the others answer.
  const bool stops_at_error = !job.plan.is_chore() && !(job.plan.promotion && job.step > 0);
  caller_.call_each(
      job.plan.steps[job.step].orders, stops_at_error,
      [this, run = job.run](const std::vector<resp::Value>& replies) {
        Job* begun = find_running(run);
        if (begun == nullptr) return;
        const Plan& plan = begun->plan;
        const std::vector<Order>& given = plan.steps[begun->step].orders;
        std::size_t obeyed = 0;
        while (obeyed < replies.size() && !is_refusal(given[obeyed], replies[obeyed])) ++obeyed;
        if (obeyed == replies.size()) return look(run, kIntervalMin);
        std::vector<Order> withdrawal;
        for (std::size_t i = 0; i < obeyed; ++i)
          for (const Order& each : plan.withdrawal)
            if (each.address == given[i].address) withdrawal.push_back(each);
        caller_.call_each(withdrawal, false, [](const std::vector<resp::Value>&) {});
        std::string text = fmt::format("{}: {}", given[obeyed].address, replies[obeyed].text);
        if (plan.promotion && begun->step > 0)
          text =
              "The roles have changed, but a restart would undo that. CONFIG REWRITE failed on " +
              text;
        update(*begun, {.state = State::failed, .text = std::move(text)}, kIgnored);
      });
}

void Jobs::look(std::uint64_t run, Duration interval) {
  const Job* asked = find_running(run);
  if (asked == nullptr) return;
  if (asked->is_withdrawn)  // cancel() cannot send these, as they could overtake the orders
    caller_.call_each(asked->plan.withdrawal, false, [](const std::vector<resp::Value>&) {});
  caller_.call_each(asked->plan.questions_at(asked->step), false,
                    [this, run, interval](const std::vector<resp::Value>& replies) {
                      if (Job* job = find_running(run)) check_progress(*job, replies, interval);
                    });
}

bool Jobs::is_late(const Job& job) const {
  const UnixMs limit = job.plan.timeout / 1ms;
  return limit != 0 && job.started + limit <= loop_.unix_ms();
}

// Applies only to a plan without a timeout, which would otherwise wait forever for a lost server.
bool Jobs::is_unanswered(Job& job, const std::vector<resp::Value>& replies) const {
  if (job.plan.timeout != 0s || std::ranges::none_of(replies, &resp::Value::is_error)) {
    job.unanswered_since.reset();
    return false;
  }
  if (!job.unanswered_since) job.unanswered_since = loop_.now();
  return loop_.now() - *job.unanswered_since >= kUnansweredMax;
}

// The servers estimate only the present step, so the pace so far is applied to the rest.
void Jobs::estimate_time_left(Job& job, Progress& progress) const {
  if (!job.paced_from) job.paced_from = {loop_.now(), progress.percent};
  const auto [since, percent] = *job.paced_from;
  if (progress.percent <= percent) return;
  const Duration left =
      (loop_.now() - since) * (100 - progress.percent) / (progress.percent - percent);
  progress.seconds_left = std::max<std::int64_t>(progress.seconds_left, left / 1s);
}

void Jobs::roll_back(const Job& job, const std::vector<Order>& orders, Progress failure) {
  caller_.call_each(orders, false,
                    [this, run = job.run, orders, failure = std::move(failure)](
                        const std::vector<resp::Value>& replies) mutable {
                      Job* const failed = find_running(run);
                      if (failed == nullptr) return;
                      std::size_t i = 0;
                      while (i < replies.size() && !is_refusal(orders[i], replies[i])) ++i;
                      failure.text +=
                          i == replies.size()
                              ? " The server is an empty primary again, as it was before."
                              : fmt::format(" The change could not be rolled back on {}: {}",
                                            orders[i].address, replies[i].text);
                      update(*failed, std::move(failure), kIgnored);
                    });
}

void Jobs::check_progress(Job& job, const std::vector<resp::Value>& replies, Duration interval) {
  Progress progress = job.plan.look(job.step, survey_, replies);
  if (job.plan.moves_slots()) estimate_time_left(job, progress);
  if (progress.state == State::running && !progress.is_advancing && is_late(job)) {
    progress = {.state = State::failed, .text = "The operation timed out. " + progress.text};
  } else if (is_unanswered(job, replies) && progress.state == State::running) {
    progress.state = State::failed;
    progress.text += fmt::format(
        " A server has not reported its progress for {} seconds. It may still finish this step.",
        kUnansweredMax / 1s);
  }
  if (progress.state == State::failed)
    if (const auto orders = rollback_of(job.plan, job.step, survey_, replies); !orders.empty())
      return roll_back(job, orders, std::move(progress));
  const bool has_next = progress.state == State::done && job.step + 1 < job.plan.steps.size();
  if (has_next) {
    ++job.step;
    job.unanswered_since.reset();
    progress.state = job.is_withdrawn ? State::cancelled
                     : job.is_paused  ? State::paused
                                      : State::running;
  }
  const bool goes_on = progress.state == State::running;
  if (has_next && goes_on) {
    job.progress = std::move(progress);
    return begin_step(job, kIgnored);
  }
  if (progress != job.progress) update(job, std::move(progress), kIgnored);
  if (!goes_on) return;
  loop_.call_after(
      interval, [this, run = job.run, interval] { look(run, std::min(interval * 2, kInterval)); });
}

void Jobs::update(Job& job, Progress progress, OnKept on_kept) {
  DCHECK(job.ended == 0);  // A job ends once.
  job.progress = std::move(progress);
  if (job.progress.state != State::running && job.progress.state != State::paused) {
    job.ended = loop_.unix_ms();
    listener_.on_end(job);
  }
  listener_.keep(job, std::move(on_kept));
  listener_.on_change(list());
}

Result<Jobs::Job*> Jobs::find(std::uint64_t number, Bytes action) {
  const auto job = std::ranges::find(jobs_, number, &Job::number);
  if (job == jobs_.end()) return fail(fmt::format("there is no job {}", number));
  for (const char* each : job->actions())
    if (action == each) return &*job;
  return fail(
      fmt::format("this job is {}, so '{}' is not possible", name_of(job->progress.state), action));
}

Result<> Jobs::pause(std::uint64_t number, OnKept on_kept) {
  TRY(Job * job, find(number, "pause"));
  job->is_paused = true;
  update(*job, job->progress, std::move(on_kept));
  return {};
}

Result<> Jobs::go_on(std::uint64_t number, OnKept on_kept) {
  TRY(Job * job, find(number, "continue"));
  job->is_paused = false;
  if (job->progress.state == State::paused) {
    job->progress.state = State::running;
    job->paced_from.reset();
    begin_step(*job, std::move(on_kept));
  } else {
    update(*job, job->progress, std::move(on_kept));
  }
  return {};
}

Result<> Jobs::cancel(std::uint64_t number, OnKept on_kept) {
  TRY(Job * job, find(number, "cancel"));
  job->is_withdrawn = true;
  if (job->program != nullptr) job->program->stop();
  Progress progress = job->progress;
  if (progress.state == State::paused) progress.state = State::cancelled;
  update(*job, std::move(progress), std::move(on_kept));
  return {};
}

Result<Plan> Jobs::plan_undo(std::uint64_t number) {
  TRY(const Job* job, find(number, "undo"));
  return operations::plan_undo(survey_, job->plan);
}

Result<> Jobs::check_idle() const {
  const auto job = std::ranges::find(jobs_, UnixMs{0}, &Job::ended);
  if (job != jobs_.end()) return fail("another operation must finish first: " + job->plan.title);
  return {};
}

std::string Jobs::list() const {
  return json::write(json::list(jobs_, [](json::Writer& out, const Job& job) {
    const Progress& progress = job.progress;
    const bool will_pause = job.is_paused && progress.state == State::running;
    const bool has_estimate = progress.state == State::running && progress.seconds_left >= 0;
    out.object(
        {{"number", job.number},
         {"title", job.plan.title},
         {"user", job.user},
         {"started", job.started},
         {"ended", job.ended},
         {"state", name_of(progress.state)},
         {"text", progress.text + (will_pause ? " It pauses after this step." : "")},
         {"percent", progress.percent < 0 ? std::nullopt : std::optional(progress.percent)},
         {"actions", job.actions()},
         {"kind", kind_of(job.plan)},
         {"seconds_left", has_estimate ? std::optional(progress.seconds_left) : std::nullopt},
         {"routes", [&job](json::Writer& to) { write_routes(to, job); }}});
  }));
}

}  // namespace banyan::dashboard
