// The plan that carries out the remedy of a finding.
#include <fmt/format.h>

#include <algorithm>

#include "operations/judge.h"
#include "operations/plan.h"

namespace banyan::operations {
namespace {

constexpr Duration kMendingTime = 60s;

const Finding* finding_in(const Verdict& verdict, Bytes code, Bytes subject) {
  const auto found = std::ranges::find_if(verdict.findings, [&](const Finding& its) {
    return code_name(its.code) == code && its.subject == subject;
  });
  return found == verdict.findings.end() ? nullptr : &*found;
}

}  // namespace

Result<Plan> plan_remedy(const Survey& survey, Bytes code, Bytes subject) {
  const Verdict verdict = judge(survey);
  const Finding* const finding = finding_in(verdict, code, subject);
  if (finding == nullptr) return fail("there is no such finding at present");
  const Remedy& remedy = finding->remedy;
  if (remedy.orders.empty()) return fail("the dashboard cannot carry out this remedy");
  Plan plan{.title = "Remedy for: " + finding->text,
            .steps = {{.orders = remedy.orders}},
            .timeout = kMendingTime,
            .mended_code = std::string(code),
            .mended_subject = std::string(subject),
            .loss = remedy.loss};
  if (!remedy.advice.empty()) plan.effects.push_back(remedy.advice);
  return plan;
}

// A finding also disappears when its node falls silent, or when an outage takes its place.
Progress look_at_remedy(const Plan& plan, const Survey& survey) {
  const Verdict verdict = judge(survey);
  if (const Finding* const finding = finding_in(verdict, plan.mended_code, plan.mended_subject))
    return {.text = "The finding is still there: " + finding->text};
  for (const Order& order : plan.steps.front().orders)
    if (const auto node = survey.nodes().find(order.address);
        node == survey.nodes().end() || !node->second.is_up())
      return {.text = fmt::format("Waiting for {} to answer.", order.address)};
  const Group* const group = survey.find_group(plan.steps.front().orders.back().address);
  const std::optional<Code> code = code_named(plan.mended_code);
  const bool is_hidden = code == Code::critical_machine || code == Code::critical_zone
                             ? !verdict.headline.starts_with("Serving")
                             : group != nullptr && survey.leader_of(*group) == nullptr;
  if (verdict.is_searching || is_hidden) return {.text = verdict.headline};
  return {.state = Progress::State::done, .text = "The finding has gone."};
}

}  // namespace banyan::operations
