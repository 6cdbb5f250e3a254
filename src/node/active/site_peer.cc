#include "node/active/site_peer.h"

#include <ranges>

#include <fmt/core.h>

namespace banyan::node {

SiteLink::State SitePeer::state() const {
  if (addresses_.empty()) return SiteLink::State::online;
  active::Slots unlinked = context_.served;
  auto worst = SiteLink::State::online;
  for (const SiteLink& link : links_) {
    worst = std::min(worst, link.state());
    unlinked = unlinked.without(link.slots());
  }
  if (unlinked.empty()) return worst;
  return is_refused_ ? SiteLink::State::refused : std::min(worst, SiteLink::State::down);
}

bool SitePeer::is_sending() const {
  return failure_.starts_with("LOADING") || std::ranges::any_of(links_, &SiteLink::is_sending);
}

bool SitePeer::has_nothing_more() const {
  active::Slots left = context_.served;
  for (const SiteLink& link : links_)
    if (link.has_nothing_more()) left = left.without(link.slots());
  return left.empty();
}

// If two sites begin to refuse each other, one of them notices it a moment earlier.
bool SitePeer::refuses_one_way() const {
  constexpr Duration kMoment = 2s;
  return state() == SiteLink::State::refused &&
         feeds_.followed_at(name_) > std::max(unrefused_at_ + kMoment, context_.now() - kMoment);
}

const char* SitePeer::state_name() const {
  constexpr const char* kNames[] = {"refused", "down", "exchanging", "catching_up", "online"};
  if (is_given_up()) return "forgotten";
  return addresses_.empty() ? "indirect" : kNames[static_cast<std::size_t>(state())];
}

unsigned SitePeer::protocol() const {
  return links_.empty() ? 0 : std::ranges::min(links_ | std::views::transform(&SiteLink::protocol));
}

std::int64_t SitePeer::lag_ms() {
  const active::Site& site = context_.data.site();
  const active::Progress has = context_.data.peers().has(name_);
  active::Time time = UINT64_MAX;
  (void)site.has().only(context_.served).map(has, [&](const auto& ours, const auto& theirs) {
    for (const active::Dot& dot : ours.dots())
      if (!theirs.has(dot))
        time = std::min(time, site.journal().time_after(dot.writer, theirs.of(dot.writer)));
    return false;
  });
  const active::Progress behind = has.only(has.lacking(site.trimmed())).only(context_.served);
  for (const active::Progress::Span& span : behind.spans())
    if (span.seen.latest() != 0) time = std::min(time, span.seen.latest());
  if (time == UINT64_MAX) return 0;
  const active::Time now = site.time_at(context_.data.now());
  return static_cast<std::int64_t>((now - std::min(now, time)) / active::kTimePerMs);
}

std::uint64_t SitePeer::unsent_bytes() {
  std::uint64_t most = 0;
  const active::Progress has = context_.data.site().has().only(context_.served);
  (void)has.map(context_.data.peers().has(name_), [&](const auto& ours, const auto& theirs) {
    most = std::max(most, ours.bytes_beyond(theirs));
    return false;
  });
  return most;
}

void SitePeer::tick() {
  if (addresses_.empty()) return;
  ask_for_nodes();
  for (SiteLink& link : links_) link.tick();
  if (state() != SiteLink::State::refused) unrefused_at_ = context_.now();
  report_state();
}

void SitePeer::watch() {
  reported_state_.reset();
  failing_.error.clear();
  if (!addresses_.empty()) ask_for_nodes();
}

void SitePeer::ask_for_nodes() {
  asked_.remove_if([this](SiteConnection& its) {
    if (!its.has_failed()) return false;
    failure_ = its.failure();
    failed_ = its.address();
    is_refused_ = its.is_refused();
    return true;
  });
  if (context_.now() < asks_at_) return;
  std::vector<Address> all = addresses_;
  for (const auto& [address, time] : listed_)
    if (const Address its{address.first, address.second, {}}; std::ranges::count(all, its) == 0)
      all.push_back(its);
  const auto has_answered = [](const SiteConnection& its) { return its.awaited() == 0; };
  if (asked_.empty() || (!is_linked() && all.size() > 1)) {
    asked_.remove_if(has_answered);
    const Address& next = all[turn_++ % all.size()];
    if (std::ranges::count(asked_, next, &SiteConnection::address) > 0) return;
    asked_.emplace_front(context_.node, next);
  } else {
    const auto kept = std::ranges::find_if(asked_, has_answered);
    if (kept == asked_.end()) return;
    asked_.remove_if([&](const SiteConnection& its) { return &its != &*kept; });
  }
  asks_at_ = context_.now() + (is_linked() || is_refused_ ? 1s : 200ms);
  SiteConnection& asked = asked_.front();
  asked.ask({"NODES", name_},
            [this, from = asked.address()](const resp::Value& reply) { take_nodes(from, reply); });
}

void SitePeer::take_nodes(const Address& from, const resp::Value& reply) {
  active::Unpacker in(reply.text);
  std::vector<SiteNode> nodes;
  while (!in.is_at_end()) {
    SiteNode node{std::string(in.text()), static_cast<std::uint16_t>(in.number(UINT16_MAX)),
                  active::Progress::unpack(in).slots()};
    if (node.host.empty()) node = {from.host, from.port, std::move(node.slots)};
    nodes.push_back(std::move(node));
  }
  if (!in.is_good()) return;
  is_refused_ = false;
  failure_.clear();
  nodes_ = std::move(nodes);
  // A replica is missing from the replies while it connects again, and may then be promoted.
  constexpr Duration kRemembered = 30s;
  const Instant now = context_.now();
  for (const SiteNode& node : nodes_) listed_[{node.host, node.port}] = now;
  std::erase_if(listed_, [&](const auto& each) { return each.second + kRemembered < now; });
  make_links();
}

void SitePeer::make_links() {
  std::list<SiteLink> kept;
  active::Slots left = context_.served;
  for (const SiteNode& node : nodes_) {
    const active::Slots slots = left.only(node.slots);
    if (slots.empty()) continue;
    left = left.without(slots);
    const Address address{node.host, node.port, {}};
    const auto link = std::ranges::find_if(links_, [&](const SiteLink& each) {
      return each.address() == address && each.slots() == slots;
    });
    if (link != links_.end())
      kept.splice(kept.end(), links_, link);
    else
      kept.emplace_back(context_, feeds_, name_, address, slots);
  }
  links_ = std::move(kept);
}

// Returns true if the links fail for a new cause. While an attempt is in progress, the cause of the
// last one stays.
bool SitePeer::note_failure(SiteLink::State worst) {
  if (worst > SiteLink::State::down || is_given_up()) {
    failing_.error.clear();
    return false;
  }
  std::string cause = failure_;
  const Address* peer = &failed_;
  for (const SiteLink& link : links_) {
    if (link.state() != worst || link.failure().empty()) continue;
    cause = link.failure();
    peer = &link.address();
  }
  if (cause.empty()) return false;
  failing_.peer = peer->to_string();
  return failing_.error.set(cause, context_.now());
}

void SitePeer::report_state() {
  constexpr std::int64_t kSkewMaxMs = 10'000;
  if (std::exchange(is_skew_reported_, skew_ms() > kSkewMaxMs) < is_skew_reported_)
    context_.data.report_event("+clock-skew", fmt::format("{} is {} ms ahead", name_, skew_ms()));
  const SiteLink::State now = state();
  const bool is_new_cause = note_failure(now);
  const std::string& why = failing_.error.cause();
  if (is_new_cause && reported_state_ == now)
    context_.node.logger().warning("The link to the site {} at {} fails: {}", name_, failing_.peer,
                                   why);
  if (now == SiteLink::State::catching_up || reported_state_ == now) return;
  // The first connection attempt is still in progress.
  if (!reported_state_ && now == SiteLink::State::down && why.empty()) return;
  reported_state_ = now;
  constexpr const char* kEvents[] = {"-peer-refused", "-peer-down", "+peer-exchange", "",
                                     "+peer-online"};
  context_.data.report_event(kEvents[static_cast<std::size_t>(now)],
                             why.empty() ? name_ : name_ + ": " + why);
}

}  // namespace banyan::node
