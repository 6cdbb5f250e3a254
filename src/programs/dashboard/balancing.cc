#include "programs/dashboard/balancing.h"

#include "deploy/yaml/description_file.h"
#include "json/reader.h"

namespace banyan::dashboard {
namespace {

constexpr const char* kBalanceRecord = "balance";
constexpr const char* kBalancerUser = "balancer";

}  // namespace

balancer::Report stored_report(const Store& store) {
  const auto record = store.records().find(kBalanceRecord);
  if (record == store.records().end()) return {};
  return balancer::read_report(json::read(record->second).value_or(resp::Value()));
}

void Balancing::look() {
  Loop& loop = context_.env.main_loop();
  read_settings();
  if (!context_.store.leads() || (balancer_ != nullptr && balancer_->settings() != settings_))
    balancer_ = nullptr;
  if (context_.store.leads() && balancer_ == nullptr) take_lead();
  if (balancer_ != nullptr) {
    watch_job();
    carry_out(balancer_->look(context_.board.survey(), !context_.jobs.check_idle(), loop.now(),
                              loop.unix_ms()));
    keep(balancer_->report());
  }
  context_.board.set_balance_findings(stored_report(context_.store).findings);
}

void Balancing::read_settings() {
  constexpr Duration kReadingPeriod = 5s;
  const Instant now = context_.env.main_loop().now();
  if (options_.is_given || description_.empty() || now < next_reading_) return;
  next_reading_ = now + kReadingPeriod;
  const Result<deploy::Description> read =
      deploy::read_description_file(context_.env.files(), description_);
  if (read) settings_ = read->balance;
  context_.board.set_own_problem(
      "balance", read || settings_.mode == balancer::Mode::off
                     ? ""
                     : "The balancer keeps its last settings: " + read.error().describe());
}

void Balancing::take_lead() {
  const balancer::Report stored = stored_report(context_.store);
  job_ = 0;
  if (settings_.mode != balancer::Mode::off)
    balancer_ = std::make_shared<balancer::Balancer>(settings_, stored.decisions);
  else if (stored.mode != balancer::Mode::off)
    keep({.decisions = balancer::without_running(stored.decisions)});
}

void Balancing::carry_out(balancer::Balancer::Actions actions) {
  if (!actions.questions.empty())
    context_.caller.call_each(
        std::move(actions.questions), false,
        [this, asker = std::weak_ptr(balancer_)](const std::vector<resp::Value>& replies) {
          if (const auto its = asker.lock())
            its->on_replies(replies, context_.env.main_loop().now());
        });
  if (!actions.move) return;
  if (const Result<> started = start(*actions.move); !started)
    balancer_->on_move_failed(started.error().describe() + ".");
}

Result<> Balancing::start(const SlotMove& move) {
  TRY(Plan plan, plan_slot_move(context_.board.survey(), move.slots, move.to));
  TRY_DO(context_.audit.write(kBalancerUser, "", "move slots", {{"commands", plan.commands()}}));
  context_.jobs.start(std::move(plan), kBalancerUser,
                      [this, asker = std::weak_ptr(balancer_)](const Result<std::uint64_t>& job) {
                        const auto its = asker.lock();
                        if (its == nullptr) return;
                        job ? void(job_ = *job) : its->on_move_failed(job.error().describe() + ".");
                      });
  return {};
}

void Balancing::watch_job() {
  const auto job = std::ranges::find(context_.jobs.all(), job_, &Jobs::Job::number);
  if (job == context_.jobs.all().end() || job->ended == 0) return;
  job_ = 0;
  if (job->progress.state != Progress::State::done) balancer_->on_move_failed(job->progress.text);
}

// The Store reports its own failures, and the next look writes again.
void Balancing::keep(const balancer::Report& report) {
  std::string text = json::write([&](json::Writer& out) { write_report(out, report); });
  const auto record = context_.store.records().find(kBalanceRecord);
  if (is_writing_ || (record != context_.store.records().end() && record->second == text)) return;
  is_writing_ = true;
  context_.store.write({{kBalanceRecord, std::move(text)}},
                       [this](const Result<>&) { is_writing_ = false; });
}

}  // namespace banyan::dashboard
