// The operator's commands that inspect and manage a site, and what /health and a shutdown ask of
// it.
#include <fmt/core.h>

#include "node/active/active_site.h"

namespace banyan::node {

static auto no_site(Bytes name) { return fail(fmt::format("No other site is called '{}'.", name)); }

void ActiveSite::verify(const DeferredReply& client, Bytes site) {
  const auto peer =
      site.empty() ? peers_.begin() : std::ranges::find(peers_, site, &SitePeer::name);
  if (site.empty() && peers_.size() > 1)
    return answer_error(client, "ERR There are several other sites. Name the one to compare with.");
  if (peer == peers_.end() && !site.empty())
    return answer_error(client, no_site(site).error().reply_line());
  if (peer == peers_.end() || peer->links().empty() || peer->state() != SiteLink::State::online)
    return answer_error(client, "ERR The other site is not connected.");
  if (check_)
    return answer_error(client, "ERR Another ACTIVE VERIFY is already running on this node.");
  check_.emplace(*context_, *peer, client);
}

Result<> ActiveSite::give_up(Bytes site) {
  const auto peer = std::ranges::find(peers_, site, &SitePeer::name);
  if (peer == peers_.end()) return no_site(site);
  if (!peer->links().empty() && peer->state() > SiteLink::State::down)
    return fail(
        fmt::format("The site {} is connected. Only a disconnected site can be forgotten.", site));
  if (!context_->may_write()) return fail(Errc::custom, "TRYAGAIN Writes are paused.");
  std::set<std::string> given_up = data().site().given_up();
  given_up.emplace(site);
  data().alone([&] {
    data().write_note(active::Note::given_up, active::pack_all(given_up));
    data().site().write_lost({}, data());
  });
  return {};
}

bool ActiveSite::is_in_step() {
  return leads_ && data().unread_bytes() == 0 && data().site().is_at_rest() &&
         std::ranges::all_of(
             peers_, [](const SitePeer& peer) { return peer.state() == SiteLink::State::online; });
}

// Looking up keys in the journal stops all workers. It is therefore done only for a site that is
// not online, which would not reach the end of our log soon.
Result<ActiveSite::Delivery> ActiveSite::delivery_to(const std::string& site, unsigned database,
                                                     std::span<const std::string> keys) {
  if (!is_on() || !has_started_ || !leads_) return fail("This node is not the primary of a site.");
  const auto peer = std::ranges::find(peers_, site, &SitePeer::name);
  if (peer == peers_.end()) return no_site(site.substr(0, 128));
  Delivery delivery{.needed = node_.log().next(), .reached = log::Offset(0)};
  read_log();
  if (data().peers().has_reported(site))
    delivery.reached = data().offset_reached(data().peers().has(site));
  if (delivery.reached >= delivery.needed || peer->state() == SiteLink::State::online)
    return delivery;
  data().alone([&] {
    const active::Site& ours = data().site();
    (void)data().index_some(SIZE_MAX);
    const auto has_writes = [&](Bytes key) { return ours.journal().has_writes(database, key); };
    if (ours.rested().has(ours.trimmed()) && std::ranges::none_of(keys, has_writes))
      delivery.needed = log::Offset(0);
  });
  return delivery;
}

// ---- Shutdown.

void ActiveSite::mark_last_writes() {
  if (!leads_) return;
  data().read();
  last_writes_ = data().site().has().only(context_->served);
}

// Writes at rest count as had by all sites, although one that is copying may still lack them.
bool ActiveSite::lacks_last_writes(const SitePeer& peer) {
  return peer.state() == SiteLink::State::exchanging ||
         !data().peers().has(peer.name()).has(last_writes_);
}

// A site without a direct link gets the writes from the others, also after this node has ended.
bool ActiveSite::do_sites_lag() {
  const Worker::Inside inside(node_.main_worker());
  return std::ranges::any_of(peers_, [&](const SitePeer& peer) {
    return peer.is_awaited_and_linked() && lacks_last_writes(peer);
  });
}

void ActiveSite::report_lagging_sites() {
  const Worker::Inside inside(node_.main_worker());
  if (peers_.empty()) return;
  std::size_t in_step = 0;
  for (SitePeer& peer : peers_) {
    if (peer.is_given_up()) continue;
    if (!lacks_last_writes(peer))
      ++in_step;
    else if (peer.state() == SiteLink::State::exchanging)
      node_.logger().notice("The full copy between this site and {} is not complete.", peer.name());
    else
      node_.logger().notice(
          "Lagging site {} has not acknowledged the last {} bytes (lag {} s, state {}).",
          peer.name(), peer.unsent_bytes(), peer.lag_ms() / 1000, peer.state_name());
  }
  node_.logger().notice("At shutdown, {} of {} other sites are in sync.", in_step, peers_.size());
}

std::string ActiveSite::info() {
  if (!is_on()) return "";
  if (has_started_) read_log();
  const active::Site& site = data().site();
  std::string peers;
  const SitePeer* worst = nullptr;
  int number = 0;
  for (SitePeer& peer : peers_) {
    if (peer.state() < (worst != nullptr ? worst->state() : SiteLink::State::online)) worst = &peer;
    peers += fmt::format(
        "active_peer{}:name={},state={},lag_ms={},unsent_bytes={},skew_ms={},protocol={}", number++,
        peer.name(), peer.state_name(), peer.lag_ms(), peer.unsent_bytes(), peer.skew_ms(),
        peer.protocol());
    std::string cause(peer.state() == SiteLink::State::refused ? peer.failing().error.cause() : "");
    std::ranges::replace(cause, ',', ';');  // clients split the line at each comma
    peers += (cause.empty() ? "" : ",error=" + cause) + "\r\n";
  }
  std::string out = fmt::format(
      "active_site:{}\r\nactive_state:{}\r\n{}active_fresh_bytes:{}\r\nactive_index_bytes:{}\r\n"
      "active_disk_bytes:{}\r\nactive_traced_keys:{}\r\nactive_merged:{}\r\nactive_locks_without_"
      "home:{}\r\n",
      site.name(),
      !leads_            ? "replica"
      : is_alone()       ? "alone"
      : worst != nullptr ? worst->state_name()
                         : "online",
      peers, site.journal().section_bytes() - site.journal().sections().section_bytes_on_disk(),
      site.journal().index_bytes(), data().disk().shelf()->disk_bytes(), site.traces().keys(),
      data().merged(), data().locks());
  for (std::size_t i = 0; i < active::Conflict::kKinds; ++i) {
    const auto kind = static_cast<active::Conflict::Kind>(i);
    out += fmt::format("active_conflicts_{}:{}\r\n", name_of(kind), data().count(kind));
  }
  return out + fmt::format("active_lost_data:{}\r\nactive_confirmed:{}\r\n",
                           site.has_lost_data() ? 1 : 0, active::is_confirmed(site) ? 1 : 0);
}

}  // namespace banyan::node
