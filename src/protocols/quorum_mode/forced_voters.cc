#include "protocols/quorum_mode/forced_voters.h"

#include <algorithm>

namespace banyan::quorum_mode {

bool is_wish_shared(const GroupView& group, Instant now) {
  const Names& wish = group.electorate.wish();
  return has_name(wish, group.self) && std::ranges::all_of(wish, [&](const std::string& voter) {
           const Answer* const its = group.peers.recent_answer(voter, now);
           return voter == group.self || (its != nullptr && are_same(its->voters, wish));
         });
}

Names ForcedVoters::list(const GroupView& group, const Votes& votes, Instant stood_at,
                         Instant now) const {
  if (now - stood_at <= group.peers.silence_max()) return {};
  const auto is_silent = [&](const std::string& voter) {
    return group.peers.recent_answer(voter, now) == nullptr;
  };
  // All voters that the wish names must have promised, and those that it leaves out must be silent.
  const Names& wish = group.electorate.wish();
  const auto agrees = [&](const std::string& voter) {
    return has_name(wish, voter) ? votes.contains(voter) : is_silent(voter);
  };
  if (is_wish_shared(group, now) && std::ranges::all_of(group.electorate.known(), agrees))
    return wish;
  if (!takes_over(now)) return {};
  // A takeover never leaves out a voter that answers, because that voter may have more data.
  Names present{group.self};
  for (const std::string& voter : group.electorate.known()) {
    if (voter == group.self) continue;
    if (votes.contains(voter)) {
      present.push_back(voter);
    } else if (!is_silent(voter)) {
      return {};
    }
  }
  return present;
}

}  // namespace banyan::quorum_mode
