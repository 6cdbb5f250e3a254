#include "node/active/site_feeds.h"

namespace banyan::node {

constexpr Duration kSendPeriod = 2ms, kFeedTimeout = 60s;
// Expired keys wait for the clocks that a heartbeat carries.
constexpr Duration kHeartbeatPeriod = 200ms;
// In a failover or a slot move, two primaries of one site can overlap for a moment.
constexpr Duration kOverlapMax = 2s;
constexpr std::size_t kAnswerBytes = 64 * 1024, kAnswerBytesMax = 1024 * 1024,
                      kSectionsLookedAt = 512;
constexpr const char* kFollowAnew = "TRYAGAIN The slots or the role of this node have changed";

SiteFeeds::~SiteFeeds() { context_.node.env().main_loop().cancel(timer_); }

void SiteFeeds::end_all() {
  for (const auto& [client, feed] : std::exchange(feeds_, {}))
    if (feed.pull) answer_error(*feed.pull, kFollowAnew, true);
}

void SiteFeeds::follow(std::uint64_t client, std::string site, std::uint64_t node,
                       active::Progress has) {
  feeds_[client] = {.site = std::move(site),
                    .node = node,
                    .has = std::move(has),
                    .end = context_.data.site().journal().end(),
                    .pulled_at = context_.now(),
                    .unsent = context_.new_charge()};
}

void SiteFeeds::pull(const DeferredReply& client) {
  const auto feed = feeds_.find(client.id);
  if (feed == feeds_.end()) return answer_error(client, kFollowAnew, true);
  feed->second.pull = client;
  feed->second.pulled_at = context_.now();
}

void SiteFeeds::on_section(const std::string& site, std::uint64_t node,
                           const active::Section& section) {
  for (auto& [client, feed] : feeds_)
    if (feed.site == site && feed.node == node)
      feed.has.add(section.had->only(feed.has), section.last(), section.floor);
}

void SiteFeeds::find_namesake(const std::string& site, std::uint64_t node,
                              const active::Slots& slots) {
  const Instant now = context_.now();
  for (auto& [client, feed] : feeds_) {
    if (feed.node == node || feed.site != site || feed.has.only(slots).empty()) continue;
    if (now - std::exchange(feed.namesake_at, now) > kOverlapMax) feed.namesake_since = now;
    feed.has_namesake = now - feed.namesake_since > kOverlapMax;
  }
}

Instant SiteFeeds::followed_at(const std::string& site) const {
  Instant last{};
  for (const auto& [client, feed] : feeds_)
    if (feed.site == site && !feed.has.empty() && feed.sent_report.is_complete)
      last = std::max(last, feed.pulled_at);
  return last;
}

bool SiteFeeds::on_turn() {
  const Instant now = context_.now();
  bool more = false;
  std::erase_if(feeds_, [&](const auto& each) {
    return !each.second.pull && now - each.second.pulled_at > kFeedTimeout;
  });
  for (auto& [client, feed] : feeds_) {
    if (!feed.pull) continue;
    if (const Instant due = feed.sent_at + kSendPeriod; now < due) {
      if (timer_ == TimerId::none)
        timer_ =
            context_.node.main_worker().loop().call_at(due, [this] { timer_ = TimerId::none; });
      continue;
    }
    (void)context_.node.log().arm();  // so that writes of other workers wake this one
    const bool has_news = feed.version != context_.version || context_.data.unread_bytes() > 0 ||
                          !feed.uses.empty() || feed.next < context_.data.site().journal().end();
    if (has_news || now >= feed.sent_at + kHeartbeatPeriod)
      context_.data.run_and_measure([&] { more = send(feed) || more; });
  }
  return more;
}

void SiteFeeds::queue_use(active::Slot slot, Bytes use) {
  constexpr std::size_t kUsesBytesMax = 128 * 1024;
  for (auto& [client, feed] : feeds_)
    if (feed.uses.size() < kUsesBytesMax && feed.has.at(slot) != nullptr) feed.uses += use;
}

// Returns true if there are sections that it has not examined yet.
bool SiteFeeds::send(Feed& feed) {
  const active::Slots sent = context_.served.without(context_.copying).without(context_.copied);
  if (!feed.has.without(sent).empty()) {
    answer_error(*std::exchange(feed.pull, std::nullopt), kFollowAnew, true);
    return false;
  }
  context_.data.read();
  const active::Journal& journal = context_.data.site().journal();
  active::Packer out;
  feed.next = std::max(feed.next, journal.first());
  // The reply grows with the sections added since the last one. The feed thus sends faster than the
  // journal grows, however much clients write in a turn.
  std::size_t bytes = kAnswerBytes;
  for (auto added = std::max(feed.next, std::exchange(feed.end, journal.end()));
       added < journal.end() && bytes < kAnswerBytesMax; ++added)
    if (const active::Section each = journal.at(added); each.site != feed.site)
      bytes += 2 * each.bytes.size();
  const auto end = std::min(journal.end(), feed.next + kSectionsLookedAt);
  for (; feed.next < end && out.bytes.size() < bytes; journal.sections().pass(feed.next++)) {
    const active::Section section = journal.at(feed.next);
    if (section.is_in(feed.has)) continue;
    const active::Slots lacking = section.lacking_in(feed.has).only(feed.has);
    if (lacking.empty()) continue;
    out.number(1);
    section.had->without(lacking).empty() ? section.pack(out) : section.narrowed(lacking).pack(out);
  }
  active::Report report = context_.data.peers().report(feed.has, context_.kept);
  const bool is_complete = report.is_complete = feed.next == journal.end();
  feed.version = context_.version;
  const Instant now = context_.now();
  const active::HomeMoves& moves = context_.data.site().home_moves();
  const bool has_news =
      report != feed.sent_report || moves != feed.sent_moves || !feed.uses.empty();
  if (out.bytes.empty() && !(has_news && is_complete) && now < feed.sent_at + kHeartbeatPeriod)
    return !is_complete;
  out.add(0, report, context_.data.now());
  // The clocks advance only with the ticks, so most reports can do without them.
  const bool has_ticked =
      is_complete && std::exchange(feed.sent_clock, context_.clock) != context_.clock;
  out.add(has_ticked ? context_.data.peers().clocks(feed.has, context_.clock) : active::BySite());
  out.add(feed.has_namesake && now - feed.namesake_at <= kOverlapMax);
  out.add(has_ticked ? context_.data.site().protocols() : active::Protocols());
  // The move of a home is sent after all earlier writes, so the new home knows the locks that the
  // old one has granted.
  if (is_complete) (feed.sent_moves = moves).pack(out);
  if (is_complete && !feed.uses.empty()) out.text(std::exchange(feed.uses, {}));
  feed.sent_report = std::move(report);
  feed.sent_at = is_complete ? now : now - kSendPeriod;
  context_.answer(*std::exchange(feed.pull, std::nullopt), std::move(out.bytes), feed.unsent);
  return false;
}

}  // namespace banyan::node
