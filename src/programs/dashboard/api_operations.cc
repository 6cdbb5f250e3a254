// Operations on servers, and the jobs that they become.

#include <fmt/format.h>

#include "programs/dashboard/api.h"

namespace banyan::dashboard {
namespace {

using Type = Field::Type;

// Returns an object that has `first`, followed by the members that describe the plan.
std::string write_preview(json::Members first, const Plan& plan) {
  return json::write([&](json::Writer& out) {
    out.begin_object();
    out.members(first);
    out.members({{"title", plan.title},
                 {"effects", plan.effects},
                 {"commands", plan.commands()},
                 {"plan", plan.id()}});
    if (plan.loss)
      out.member("confirm", json::object({{"count", plan.loss->count}, {"what", plan.loss->what}}));
    const auto write_load = [](json::Writer& to, const LoadChange& load) {
      to.object({{"group", load.group}, {"before", load.before}, {"after", load.after}});
    };
    if (!plan.loads.empty())
      out.members({{"measure", plan.measure}, {"loads", json::list(plan.loads, write_load)}});
    out.end_object();
  });
}

constexpr Field kPromotion[] = {{"node", Type::text, true, "The address of a replica."},
                                kPlanField};
constexpr Field kRemedy[] = {
    {"code", Type::text, true, "The code of a problem that is marked as mendable."},
    {"subject", Type::text, false, "Its subject."},
    kPlanField,
    kConfirmField};
constexpr Field kNumber = {"job", Type::number, true, "The number of the job."};
constexpr Field kBackup[] = {kPlanField};
constexpr Field kJob[] = {kNumber};
constexpr Field kUndo[] = {kNumber, kPlanField};

void promote(const Call& call) {
  show_or_start(call, "promote", plan_promotion(call.context.board.survey(), call.text("node")));
}

void mend(const Call& call) {
  show_or_start(call, "remedy",
                plan_remedy(call.context.board.survey(), call.text("code"), call.text("subject")));
}

void back_up(const Call& call) {
  show_or_start(call, "back up", plan_backup(call.context.board.survey()));
}

// Pausing, continuing and cancelling a job start no new change, so they need no plan.
void control_job(const Call& call, Bytes action,
                 Result<> (Jobs::*change_job)(std::uint64_t number, Jobs::OnKept on_kept)) {
  const std::int64_t number = call.number("job", 0);
  if (!call.record(action, {{"job", number}})) return;
  const Result<> done = (call.context.jobs.*change_job)(
      static_cast<std::uint64_t>(number), [call](const Result<>& kept) { call.finish(kept); });
  if (!done) call.refuse(http::Status::conflict, done.error().describe());
}

void undo(const Call& call) {
  after_asking_for_slots(call, [call] {
    show_or_start(call, "undo",
                  call.context.jobs.plan_undo(static_cast<std::uint64_t>(call.number("job", 0))));
  });
}

// This requires more than the role `look`, because the plan of banyan-deploy shows the values of
// settings.
void show_output(const Call& call) {
  const auto number = static_cast<std::uint64_t>(call.number("job", 0));
  for (const Jobs::Job& job : call.context.jobs.all())
    if (job.number == number) return call.reply({{"lines", job.progress.output}});
  call.refuse(http::Status::not_found, fmt::format("there is no job {}", number));
}

constexpr Route kOperationRoutes[] = {
    {"GET",
     "/api/jobs",
     Role::look,
     "Lists running and finished operations.",
     {},
     [](const Call& call) { call.reply_document(call.context.jobs.list()); }},
    {"POST", "/api/jobs/output", Role::operate,
     "Returns the last lines that banyan-deploy has printed for an operation.", kJob, show_output},
    {"POST", "/api/jobs/pause", Role::operate, "Pauses an operation after its current step.", kJob,
     [](const Call& call) { control_job(call, "pause", &Jobs::pause); }, Answerer::leader},
    {"POST", "/api/jobs/continue", Role::operate, "Continues a paused operation.", kJob,
     [](const Call& call) { control_job(call, "continue", &Jobs::go_on); }, Answerer::leader},
    {"POST", "/api/jobs/cancel", Role::operate, "Cancels a running operation.", kJob,
     [](const Call& call) { control_job(call, "cancel", &Jobs::cancel); }, Answerer::leader},
    {"POST", "/api/jobs/undo", Role::operate, "Reverses an operation that has ended.", kUndo, undo,
     Answerer::leader},
    {"POST", "/api/promote", Role::operate, "Makes a replica the primary of its group.", kPromotion,
     promote, Answerer::leader},
    {"POST", "/api/remedy", Role::operate, "Carries out the remedy of a problem.", kRemedy, mend,
     Answerer::leader},
    {"POST", "/api/backup", Role::operate, "Makes one server of each group write a snapshot.",
     kBackup, back_up, Answerer::leader},
};

}  // namespace

void show_or_start(const Call& call, Bytes action, Result<Plan> plan) {
  if (!plan) return call.refuse(http::Status::conflict, plan.error().describe());
  const bool is_confirmed = call.find("plan") != nullptr;
  if (!is_confirmed) return call.reply_document(write_preview({}, *plan));
  if (call.text("plan") != plan->id())
    return call.reply_document(
        write_preview(
            {{"error", "The servers have changed since the preview. This is the new plan."}},
            *plan),
        http::Status::conflict);
  if (plan->loss && call.number("confirm", -1) != plan->loss->count)
    return call.refuse(http::Status::bad_request,
                       fmt::format("'confirm' must be the number of {}", plan->loss->what));
  if (const Result<> idle = call.context.jobs.check_idle(); !idle && !plan->program.empty())
    return call.refuse(http::Status::conflict, idle.error().describe());
  const bool is_recorded =
      plan->loss
          ? call.record(action, {{"commands", plan->commands()}, {"confirmed", plan->loss->count}})
          : call.record(action, {{"commands", plan->commands()}});
  if (!is_recorded) return;
  call.context.offers.forget(call.text("plan"));
  call.context.jobs.start(*std::move(plan), call.user.name,
                          [call](const Result<std::uint64_t>& number) {
                            if (!number) return call.finish(std::unexpected(number.error()));
                            call.reply({{"job", *number}});
                          });
}

// All primaries are asked, because the new owner of a slot knows of it before the others do. One
// that hangs must not hold up the plan, so the wait ends soon after the first answer.
void after_asking_for_slots(const Call& call, const std::function<void()>& next) {
  static constexpr Duration kGrace = 250ms;
  Survey& survey = call.context.board.survey();
  Loop& loop = call.context.env.main_loop();
  std::vector<std::string> primaries;
  for (const auto& [number, group] : survey.groups())
    if (!group.primary.empty() && survey.nodes().at(group.primary).is_up())
      primaries.push_back(group.primary);
  if (survey.kind() != Survey::Kind::cluster || primaries.empty()) return next();
  const auto missing = std::make_shared<std::size_t>(primaries.size());
  const auto finish = [&survey, &loop, next, is_done = std::make_shared<bool>(false)] {
    if (std::exchange(*is_done, true)) return;
    survey.conclude(loop.unix_ms());
    next();
  };
  for (const std::string& primary : primaries)
    call.context.caller.call(primary, {{"CLUSTER", "NODES"}},
                             [&survey, &loop, primary, missing, finish](const auto& replies) {
                               if (replies && !replies->front().is_error())
                                 survey.on_cluster_nodes(primary,
                                                         read_cluster_nodes(replies->front().text),
                                                         loop.unix_ms());
                               loop.call_after(--*missing == 0 ? 0us : kGrace, finish);
                             });
}

std::span<const Route> operation_routes() { return kOperationRoutes; }

}  // namespace banyan::dashboard
