#include "deploy/shape.h"

namespace banyan::deploy {

Step removal_of(const Seen& member) {
  return {.kind = Step::Kind::remove, .text = "Removing " + member.name + ".", .member = &member};
}

NextStep wait_for_absent(const View& view) {
  const Seen* const absent =
      first_where(view, [](const Seen& member) { return member.is_wanted && !member.is_up(); });
  if (absent == nullptr) return std::nullopt;
  return make_step(Step::Kind::wait, "Waiting for {}: {}", absent->name, absent->error);
}

NextStep wait_for_copy(const Seen& replica, const Seen& primary) {
  // Writes pause during a handover until the replica has applied what it lacks.
  constexpr std::int64_t kLagMax = 8 << 20;
  const operations::Facts& facts = replica.facts;
  if (!facts.copy_error.empty())
    return make_step(Step::Kind::wait, "Waiting for {}, which {}.", replica.name, facts.copy_error);
  if (!facts.is_replica || !facts.is_linked || facts.is_loading ||
      primary.facts.offset - facts.offset > kLagMax)
    return make_step(Step::Kind::wait, "Waiting for {} to copy {}.", replica.name, primary.name);
  return std::nullopt;
}

bool has_failed_disk(const Seen& member) {
  return member.leads() && member.why_no_writes() == operations::Refusal::disk;
}

NextStep wait_for_writes(const Seen& primary) {
  if (primary.serves_writes() || has_failed_disk(primary)) return std::nullopt;
  return make_step(Step::Kind::wait, "Waiting for {} to take writes: {}", primary.name,
                   primary.facts.writes_refusal);
}

}  // namespace banyan::deploy
