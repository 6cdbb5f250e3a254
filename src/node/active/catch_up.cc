#include "node/active/catch_up.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace banyan::node {

dispatch::SiteWait CatchUp::wait_for(const std::vector<Bytes>& sites) const {
  if (scope_ != Scope::nothing && !sites.empty()) {
    // A replica begins with PING, and a quorum group cannot confirm anything without its replicas.
    const bool refuses_ping =
        scope_ == Scope::data && !context_.node.settings().replication.needs_quorum();
    return {refuses_ping ? Scope::data_and_ping : scope_,
            fmt::format("LOADING This site may lack data, and is catching up with {}.",
                        fmt::join(sites, " and "))};
  }
  if (!context_.data.site().has_lost_data()) return {};
  return {Scope::home_keys,
          "LOADING This site has lost data, so keys with a home are closed until it has copied "
          "another site. If that site is lost too, use ACTIVE FORGET."};
}

dispatch::SiteWait CatchUp::before_leading(const std::list<SitePeer>& peers) {
  const dispatch::Policy& policy = context_.node.policy();
  const Instant now = heard_at_ = context_.now();
  if (policy.is_replica && policy.link_is_up) {
    scope_ = Scope::nothing;
    in_step_at_ = now;
    was_refused_at_start_ = false;
  } else if (scope_ != Scope::data) {
    scope_ = now - in_step_at_ < context_.node.settings().replication.timeout ? Scope::home_keys
                                                                              : Scope::data;
  }
  std::vector<Bytes> sites;
  for (const SitePeer& peer : peers)
    if (peer.is_awaited()) sites.emplace_back(peer.name());
  return wait_for(sites);
}

dispatch::SiteWait CatchUp::while_leading(const std::list<SitePeer>& peers) {
  const Instant now = in_step_at_ = context_.now();
  // The site that had the lost data may have lost them as well.
  SiteData& data = context_.data;
  if (data.site().has_lost_data() && context_.may_write() &&
      context_.served == data.site().own_slots() &&
      std::ranges::all_of(peers, [&](const SitePeer& each) {
        return !each.is_awaited() || each.has_nothing_more();
      }))
    data.alone([&] { data.site().write_lost({}, data); });
  if (std::ranges::any_of(peers, &SitePeer::is_awaited_and_linked))
    was_refused_at_start_ = false;
  else if (scope_ == Scope::data &&
           std::ranges::count(peers, SiteLink::State::refused, &SitePeer::state) > 0)
    was_refused_at_start_ = true;
  if (scope_ == Scope::nothing) return wait_for({});
  std::vector<Bytes> sites;
  for (const SitePeer& peer : peers) {
    if (!peer.is_awaited() || peer.has_nothing_more()) continue;
    sites.emplace_back(peer.name());
    if (peer.is_sending()) heard_at_ = now;
  }
  if (context_.data.site().has_lost_data()) scope_ = Scope::data;
  const Duration timeout = context_.node.settings().replication.active_catch_up_timeout;
  if (sites.empty() || (timeout > 0ms && now - heard_at_ > timeout)) {
    if (!sites.empty())
      context_.node.logger().warning(
          "This site could not catch up with {}, and now serves the data that it has.",
          fmt::join(sites, " and "));
    scope_ = Scope::nothing;
  }
  return wait_for(sites);
}

Result<> CatchUp::judge_refusals(const std::list<SitePeer>& peers) const {
  const bool has_link = std::ranges::any_of(peers, &SitePeer::is_awaited_and_linked);
  for (const SitePeer& peer : peers) {
    if (!peer.is_awaited() || peer.state() != SiteLink::State::refused) continue;
    const bool is_worse = was_refused_at_start_ || peer.refuses_one_way();
    if (std::ranges::any_of(peer.links(), &SiteLink::is_at_fault) || (is_worse && !has_link))
      return fail(Errc::custom, fmt::format("REFUSED This site cannot link to {}: {}", peer.name(),
                                            peer.failing().error.cause()));
  }
  return {};
}

}  // namespace banyan::node
