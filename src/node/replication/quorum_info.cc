// The lines of quorum mode in INFO replication.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/clients/worker.h"
#include "node/replication/quorum_group.h"

namespace banyan::node {

std::string QuorumGroup::info() const {
  if (!is_on()) return "";
  const Instant now = node_.main_worker().loop().now();
  std::string out = fmt::format(
      "quorum_state:{}\r\nquorum_epoch:{}\r\nquorum_self:{}\r\nquorum_complete:{}\r\n",
      to_string(core_->state()), number(core_->promise().epoch), is_voter() ? core_->self() : "",
      (acks_disk() ? files_.stored().voter.is_complete && core_->is_sure() : core_->is_sure()) ? 1
                                                                                               : 0);
  const quorum_mode::Electorate& electorate = core_->electorate();
  out += fmt::format("quorum_group:{}\r\nquorum_members:{}\r\n",
                     electorate.roster().is_bound ? electorate.roster().group : "",
                     fmt::join(electorate.voters(), " "));
  if (!electorate.wish().empty())
    out += fmt::format("quorum_members_wanted:{}\r\n", fmt::join(electorate.wish(), " "));
  if (leads())
    out += fmt::format("quorum_majority:{}\r\nquorum_certain_offset:{}\r\n",
                       core_->certain() > 0 && has_majority() ? 1 : 0, core_->certain());
  int index = 0;
  for (const auto& [voter, peer] : core_->peers().all()) {
    if (!electorate.has(voter) || (!peer.answer && peer.confirmed == 0)) continue;
    const Instant heard_at = std::max(peer.answered_at, peer.confirmed_at);
    out += fmt::format("quorum_voter{}:name={},complete={},offset={},silent_ms={}\r\n", index++,
                       voter, peer.answer && peer.answer->is_sure ? 1 : 0,
                       std::max(peer.confirmed, peer.answer ? peer.answer->rank.offset : 0),
                       (now - heard_at) / 1ms);
  }
  return out;
}

}  // namespace banyan::node
