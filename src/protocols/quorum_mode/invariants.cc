// The checks of the invariants that the headers of the cores state (base/after_step.h).
#include <algorithm>

#include "base/check.h"
#include "protocols/quorum_mode/voter.h"

namespace banyan::quorum_mode {

Voter::Invariants::Invariants(const Voter& voter, const Data& data, const Actions& out)
    : voter_(voter),
      data_(data),
      actions_(out),
      promise_(voter.promise_),
      certain_(voter.certain()),
      voters_(voter.state_ == State::leading ? voter.voters() : Names()) {}

bool Voter::Invariants::has_majority_of(const Names& voters, std::int64_t offset) const {
  const auto holders = std::ranges::count_if(voters, [&](const std::string& name) {
    if (name == voter_.self_) return data_.rank.offset >= offset;
    const auto peer = voter_.peers_.all().find(name);
    return peer != voter_.peers_.all().end() && peer->second.confirmed >= offset &&
           peer->second.answer && peer->second.answer->promised.epoch >= promise_.epoch;
  });
  return 2 * holders > std::ssize(voters);
}

void Voter::Invariants::check() const {
  const bool leads = voter_.state_ == State::leading;
  const std::optional<std::int64_t>& marker_end = voter_.term_.marker_end();
  // An epoch is promised to only one candidate, and every new promise is persisted.
  if (voter_.promise_ != promise_)
    CHECK(voter_.promise_.epoch > promise_.epoch && actions_.has<Persist>());
  CHECK(voter_.state_ == State::asking || voter_.state_ == State::fetching ||
        voter_.votes_.empty());
  CHECK(leads ? voter_.is_sure_ && voter_.is_voter() : !marker_end);
  if (!leads) return;
  // Nothing is certain before the marker is, and what is certain stays so.
  CHECK(voter_.certain() == 0 || (marker_end && voter_.certain() >= *marker_end));
  if (voters_.empty() || voter_.promise_ != promise_) return;
  CHECK(voter_.certain() >= certain_);
  // A write becomes certain only when a majority of voters that have promised the epoch has it.
  CHECK(voter_.certain() == certain_ || has_majority_of(voters_, voter_.certain()));
  CHECK(count_changes(voters_, voter_.voters()) <= 1);
}

}  // namespace banyan::quorum_mode
