#include "node/active/expiry_horizon.h"

namespace banyan::node {

// The clock of a site need only advance, because it may differ from ours. While the writes of an
// outage arrive, much of their data has expired, and its renewals and expiries are on their way.
bool ExpiryHorizon::is_away(SitePeer& peer, std::int64_t lag_ms) {
  constexpr Duration kPatience = 1s;
  const Instant now = context_.now();
  Heard& heard = heard_.try_emplace(peer.name(), Heard{0, now}).first->second;
  const bool has_advanced = peer.clock() > heard.clock;
  const bool is_arriving = peer.state() == SiteLink::State::catching_up;
  heard.clock = peer.clock();
  if (is_arriving || (has_advanced && std::chrono::milliseconds(lag_ms) < kPatience))
    heard.at = now;
  if (peer.state() > SiteLink::State::down && now - heard.at <= kPatience) return false;
  if (!known_to_absent_) known_to_absent_.emplace();
  known_to_absent_->add(context_.data.peers().has(peer.name()));
  return true;
}

// A site cannot renew data that have expired by its own clock, provided that it has the write which
// set their deadline. That write is not later than the deadline.
void ExpiryHorizon::advance(std::list<SitePeer>& peers, bool is_catching_up) {
  const UnixMs now = context_.data.now();
  certain_ = of_deletions_ = store::kNever;
  known_to_absent_.reset();
  for (SitePeer& peer : peers) {
    if (context_.data.site().given_up().contains(peer.name())) continue;
    const std::int64_t lag_ms = peer.lag_ms();
    const UnixMs its = std::min(peer.clock(), now - lag_ms);
    certain_ = std::min(certain_, its);
    context_.data.site().parked().passed[peer.name()] = its;
    if (!is_away(peer, lag_ms) || is_catching_up) of_deletions_ = std::min(of_deletions_, its);
  }
  if (of_deletions_ > certain_) deleted_until_ = std::min(of_deletions_, now);
}

// A site that was forgotten may return with renewals of any age. Only the main worker may read the
// journal, and it deletes the keys that no client asks for.
void ExpiryHorizon::apply() {
  SiteData& data = context_.data;
  const active::Site& site = data.site();
  active::LifetimeLog& log = data.rules().lifetimes();
  data.read();
  const auto parks = std::make_shared<std::atomic<bool>>(!site.journal().parkings().empty());
  log.horizon = {site.given_up().empty() ? certain_ : 0, may_lack_keys(),
                 [parks] { return parks->load(); }};
  log.horizon.parks = [&data, main = &context_.node.main_worker().dispatcher().context(), parks,
                       known = known_to_absent_](const commands::Context& of, unsigned database,
                                                 Bytes key, bool is_field) {
    // Data that the absent sites never had need not be kept, but must end everywhere.
    if (&of == main && known &&
        site_of_last(data.site().journal(), database, key, &active::Edit::begins_key, *known,
                     is_field ? 8 : 1024) == data.site().name())
      return false;
    return *parks = true;
  };
}

}  // namespace banyan::node
