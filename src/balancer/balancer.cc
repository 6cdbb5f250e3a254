#include "balancer/balancer.h"

#include <fmt/format.h>

#include "balancer/slot_counters.h"
#include "base/check.h"

namespace banyan::balancer {
namespace {

using operations::Code;
using operations::Finding;
using operations::Level;

// A name may be long, and may have any bytes.
std::string shown(Bytes name) {
  constexpr std::size_t kShownBytes = 100;
  std::string text;
  for (const char c : name.substr(0, kShownBytes))
    text += c >= ' ' && c <= '~' ? std::string(1, c)
                                 : fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
  return name.size() > kShownBytes ? text + "..." : text;
}

Finding finding_of(const Policy::Stuck& stuck, const HeavySlot& heavy, const Culprit& culprit) {
  Finding finding{Level::warn, Code::slot_too_heavy, stuck.shard, ""};
  std::string cause = fmt::format("Slot {}", heavy.slot);
  if (culprit.key()) {
    cause = fmt::format("The key '{}'", shown(*culprit.key()));
    finding.remedy.advice = stuck.measure == Measure::memory
                                ? "Divide the value among several keys."
                                : "If the key is mostly read, let the proxy or the clients cache "
                                  "it. Otherwise divide it among several keys.";
  } else if (culprit.tag()) {
    cause = fmt::format("The hash tag or pinned application '{}'", shown(*culprit.tag()));
    finding.remedy.advice =
        "Spread these keys over several tags, or give the application a "
        "deployment of its own.";
  }
  finding.text =
      fmt::format("{} takes more {} than a shard's share, so no move can even out the load.", cause,
                  name_of(stuck.measure));
  finding.evidence = fmt::format("Slot {} on {} has {:.0f} % of the cluster's {}.", heavy.slot,
                                 stuck.shard, 100 * heavy.share, name_of(stuck.measure));
  return finding;
}

Finding finding_of(const Policy::Stuck& stuck) {
  return {
      Level::warn, Code::skew_remains, stuck.shard,
      fmt::format("{} has much more {} than the other shards, and the balancer cannot mend that.",
                  stuck.shard, name_of(stuck.measure)),
      stuck.why};
}

Finding finding_of(const Sizer::Need& need, const Settings& settings) {
  return {Level::warn,
          Code::shards_needed,
          "",
          fmt::format("The shards use more than {:.0f} % of their {}.", 100 * Sizer::kHighUse,
                      name_of(need.measure)),
          fmt::format("This load needs {} shards.", need.shards),
          {settings.shards_max > settings.shards_min
               ? "Raise the upper end of 'shards', or give the servers more resources."
               : "Add shards, or give the servers more resources."}};
}

}  // namespace

Balancer::Actions Balancer::look(const operations::Survey& survey, bool is_occupied, Instant now,
                                 UnixMs unix_ms) {
  if (awaited_ != Awaited::nothing) return {};
  Sample sample = meter_.look(survey);
  sample.is_occupied = std::exchange(has_seen_migration_, false) || is_occupied;
  sample.now = now;
  sample.unix_ms = unix_ms;
  Policy::Actions decided = policy_.look(sample);
  Actions actions{.move = std::move(decided.move), .shards = decided.shards};
  if (sample.obstacle.empty()) shards_ = sample.shards.size();
  if (decided.reads_slots) {
    for (const Shard& each : sample.shards)
      actions.questions.push_back({each.name, {"CLUSTER", "GETSLOTMIGRATIONS"}});
    actions.questions.append_range(slot_stats_questions(survey));
    awaited_ = Awaited::slots;
  } else {
    actions.questions = ask_for_culprit(now);
  }
  update_findings();
  return actions;
}

std::vector<operations::Order> Balancer::ask_for_culprit(Instant now) {
  const std::optional<Policy::Stuck>& stuck = policy_.stuck();
  if (!stuck || !stuck->heavy) return culprit_.reset(), std::vector<operations::Order>();
  if (!culprit_ || !culprit_->concerns(stuck->heavy->slot, stuck->measure))
    culprit_.emplace(stuck->shard, stuck->heavy->slot, stuck->measure);
  std::vector<operations::Order> questions = culprit_->questions(now);
  if (!questions.empty()) awaited_ = Awaited::culprit;
  return questions;
}

void Balancer::on_replies(std::span<const resp::Value> replies, Instant now) {
  const Awaited awaited = std::exchange(awaited_, Awaited::nothing);
  CHECK(awaited != Awaited::nothing && !replies.empty());
  if (awaited == Awaited::culprit) return culprit_->on_replies(replies, now);
  CHECK(replies.size() >= shards_);
  has_seen_migration_ = std::ranges::any_of(replies.first(shards_), lists_running_migration);
  policy_.on_slots(read_slot_counters(replies.subspan(shards_)), now);
}

// A finding appears only when its culprit has been sought, so that its text does not change.
void Balancer::update_findings() {
  const std::optional<Policy::Stuck>& stuck = policy_.stuck();
  if (!stuck)
    skew_finding_.reset();
  else if (!stuck->heavy)
    skew_finding_ = finding_of(*stuck);
  else if (culprit_ && !culprit_->is_searching())
    skew_finding_ = finding_of(*stuck, *stuck->heavy, *culprit_);
  const std::optional<Sizer::Need>& need = policy_.need();
  const bool lacks_shards =
      need && std::cmp_greater(need->shards, shards_) &&
      (settings_.mode != Mode::load || std::cmp_greater_equal(shards_, settings_.shards_max));
  size_finding_ = lacks_shards ? std::optional(finding_of(*need, settings_)) : std::nullopt;
}

Report Balancer::report() const {
  Report report = policy_.report();
  for (const std::optional<Finding>& each : {skew_finding_, size_finding_})
    if (each) report.findings.push_back(*each);
  return report;
}

}  // namespace banyan::balancer
