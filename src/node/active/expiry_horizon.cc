#include "node/active/expiry_horizon.h"

namespace banyan::node {

// The clock of a site need only advance, because it may differ from ours. While the writes of an
// outage arrive, much of their data has expired, and its renewals and expiries are on their way.
bool ExpiryHorizon::is_away(SitePeer& peer, std::int64_t lag_ms) {
  constexpr Duration kPatience = 1s;
  const Instant now = context_.now();
  const active::Time time = context_.data.site().time_at(context_.data.now());
  Heard& heard = heard_.try_emplace(peer.name(), Heard{0, now, time}).first->second;
  const bool has_advanced = peer.clock() > heard.clock;
  const bool is_arriving = peer.state() == SiteLink::State::catching_up;
  heard.clock = peer.clock();
  if (is_arriving || (has_advanced && std::chrono::milliseconds(lag_ms) < kPatience))
    heard.at = now;
  if (is_arriving || has_advanced) heard.time = time;
  if (peer.state() > SiteLink::State::down && now - heard.at <= kPatience) return false;
  absence_.sites.push_back(peer.name());
  absence_.since = std::max(absence_.since, heard.time + (kPatience / 1ms) * active::kTimePerMs);
  return true;
}

// The versions are logged, because they must be known after a restart during an outage. Returns
// true if all linked sites are known to answer expiries.
bool ExpiryHorizon::note_protocols(const std::list<SitePeer>& peers) {
  const active::Site& site = context_.data.site();
  active::Protocols protocols;
  bool can_all_revive = true;
  for (const SitePeer& peer : peers) {
    if (peer.addresses().empty() || site.given_up().contains(peer.name())) continue;
    const auto known = site.protocols().find(peer.name());
    const unsigned version =
        peer.protocol() != 0 || known == site.protocols().end() ? peer.protocol() : known->second;
    if (version != 0) protocols[peer.name()] = version;
    can_all_revive = can_all_revive && version >= active::kProtocolOfRevivals;
  }
  if (protocols != site.protocols() && context_.may_write())
    context_.data.alone([&] { active::write_protocols(protocols, context_.data); });
  return can_all_revive;
}

// A site cannot renew data that have expired by its own clock, provided that it has the write which
// set their deadline. That write is not later than the deadline.
void ExpiryHorizon::advance(std::list<SitePeer>& peers, bool is_catching_up) {
  const UnixMs now = context_.data.now();
  const bool may_go_ahead = note_protocols(peers) && !is_catching_up;
  certain_ = of_deletions_ = store::kNever;
  absence_.sites.clear();
  for (SitePeer& peer : peers) {
    if (context_.data.site().given_up().contains(peer.name())) continue;
    const std::int64_t lag_ms = peer.lag_ms();
    const UnixMs its = std::min(peer.clock(), now - lag_ms);
    certain_ = std::min(certain_, its);
    if (!is_away(peer, lag_ms) || !may_go_ahead) of_deletions_ = std::min(of_deletions_, its);
  }
  if (of_deletions_ > certain_) deleted_until_ = std::min(of_deletions_, now);
}

// Only the last few writes to the key are searched, so the answer may be false although it is true.
bool ExpiryHorizon::Absence::has_begun_without_them(const active::Journal& journal,
                                                    unsigned database, Bytes key) const {
  active::Journal::Ref ref = journal.last_of(database, key);
  for (int left = 8; left > 0 && ref != 0 && journal.is_kept(ref); --left) {
    const active::Section section = journal.at(journal.number_of(ref));
    if (section.time <= since || std::ranges::count(sites, section.site) > 0) return false;
    active::Writes writes = journal.writes_from(ref, database);
    const active::Write& write = *writes.next();
    const std::size_t word = write.keys().first;
    if (word != 0 && write.words[word] == key && active::read_edit(write, word).begins_key)
      return true;
    ref = journal.before(ref);
  }
  return false;
}

// A site that was forgotten may return, with renewals of any age. Only the main worker may read the
// journal, and it is the one that deletes the keys which no client asks for.
void ExpiryHorizon::apply() {
  SiteData& data = context_.data;
  data.rules().expiries() = {
      .final_before = data.site().given_up().empty() ? certain_ : 0,
      .may_lack_keys = may_lack_keys(),
      .is_unshared = [&data, main = &context_.node.main_worker().dispatcher().context(),
                      certain = certain_, horizon = of_deletions_,
                      absence = absence_](const commands::Context& of, unsigned database, Bytes key,
                                          UnixMs deadline) {
        return deadline < certain ||
               (deadline < horizon && &of == main &&
                absence.has_begun_without_them(data.site().journal(), database, key));
      }};
}

}  // namespace banyan::node
