#include "protocols/quorum_mode/electorate.h"

#include <algorithm>

namespace banyan::quorum_mode {

Electorate::Electorate(Seat stored, const Names& setting, std::string new_group)
    : seat_(std::move(stored)), new_group_(std::move(new_group)) {
  assume(setting);
  const auto is_it = [&](const Names& list) { return are_same(list, setting); };
  if (std::ranges::none_of(seat_.former, is_it)) set_wish(setting, false);
}

Names Electorate::known() const {
  Names all = voters();
  for (const std::string& name : wish_)
    if (!has(name)) all.push_back(name);
  return all;
}

bool Electorate::is_other_group(const Roster& theirs) const {
  return roster().is_bound && !theirs.group.empty() && theirs.group != roster().group;
}

// A group that is not bound yet may have been founded twice, under two ids. Only one of the two ids
// can become bound.
bool Electorate::is_behind(const Roster& theirs) const {
  if (theirs.group == roster().group) return theirs.is_newer_than(roster());
  return !roster().is_bound && (theirs.is_bound || theirs.is_newer_than(roster()));
}

void Electorate::assume(Names voters) {
  if (roster().has_stamp()) return;
  seat_.roster.voters = std::move(voters);
  set_wish(wish_, is_ordered_);
}

void Electorate::set_wish(Names voters, bool is_ordered) {
  if (are_same(voters, this->voters())) voters.clear();
  wish_ = std::move(voters);
  is_ordered_ = is_ordered && !wish_.empty();
}

bool Electorate::hear(const Roster& theirs, bool names_us) {
  Roster& ours = seat_.roster;
  const bool is_our_group = theirs.group == ours.group;
  if (!is_our_group && !names_us) return false;
  const bool binds = is_our_group && theirs.is_bound && !ours.is_bound;
  if (binds) bind();
  if (!is_behind(theirs)) return binds;
  set_list(theirs.voters);
  ours = {theirs.group, theirs.is_bound || ours.is_bound, theirs.epoch, theirs.version,
          theirs.voters};
  return true;
}

void Electorate::issue_roster(Epoch epoch, Names voters) {
  Roster& ours = seat_.roster;
  set_list(std::move(voters));
  if (ours.group.empty()) ours.group = new_group_;
  ours.version = epoch == ours.epoch ? ours.version + 1 : 1;
  ours.epoch = epoch;
}

void Electorate::set_list(Names voters) {
  constexpr std::size_t kFormerMax = 16;
  if (are_same(voters, this->voters())) return;
  std::vector<Names>& former = seat_.former;
  std::erase_if(former, [&](const Names& list) { return are_same(list, voters); });
  if (!this->voters().empty()) former.push_back(this->voters());
  if (former.size() > kFormerMax) former.erase(former.begin());
  seat_.roster.voters = std::move(voters);
  set_wish({}, false);
}

}  // namespace banyan::quorum_mode
