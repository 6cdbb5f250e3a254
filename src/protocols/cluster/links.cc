#include "protocols/cluster/links.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocols/cluster/failures.h"

namespace banyan::cluster {
namespace {

constexpr Duration kReconnectPause = quorum::kRestartMax;
constexpr Duration kEndPause = quorum::kRefusalFresh / 2;  // between reports of it
constexpr Duration kUrgent = quorum::kReplacedWithin;
constexpr Duration kAnswerTime = 1s;                  // of a node that was stopped together with us
constexpr Duration kBeatPause = kTickLength * 3 / 2;  // so every second tick has a beat
constexpr Duration kPingReserve = 5s;  // of node_timeout, which a delayed ping leaves unused
static_assert(kBeatPause + kTickLength < quorum::kMissedAfter,
              "a deputy must always have a recent ping under way");
constexpr std::size_t kGossipMin = 3;
constexpr std::size_t kNewsShare = 10;    // of all nodes, one in so many at most
constexpr std::uint32_t kMentioned = 10;  // so often: it is no news any more

std::uint32_t seconds(const Step& step, Duration ago) {
  const auto length = std::chrono::duration_cast<std::chrono::milliseconds>(ago);
  return static_cast<std::uint32_t>((step.wall - length.count()) / 1000);
}

GossipEntry describe(const Node& node, const Step& step) {
  return {.id = node.id,
          .ping_sent_s = node.waiting_since ? seconds(step, step.now - *node.waiting_since) : 0,
          .pong_received_s = seconds(step, step.real - node.heard_at),
          .address = node.address,
          .flags = node.flags};
}

// Choose the nodes that were mentioned least since their last change, so that news, for example of
// a new node, spreads fast.
void choose_gossip(Step& step) {
  State& state = step.state;
  if (std::exchange(state.is_gossip_told, false))
    for (const GossipEntry& told : state.gossip)
      if (Node* node = state.find(told.id))
        node->mentions = std::min(node->mentions + 1, kMentioned);
  state.gossip.clear();
  std::vector<std::pair<std::uint64_t, const Node*>> others;
  std::size_t news = 0;
  for (const auto& [id, node] : state.nodes) {
    if (id == state.id || node.has(kHandshake)) continue;
    if (node.has(kSilent)) {
      state.gossip.push_back(describe(node, step));
      continue;
    }
    if (node.has(kNoAddress)) continue;
    others.emplace_back(std::uint64_t{node.mentions} << 32 | state.rng.next() >> 32, &node);
    if (step.now - node.changed_at < 2 * state.settings.node_timeout) ++news;
  }
  const std::size_t wanted =
      std::min(others.size(), std::max(kGossipMin, std::min(news, others.size() / kNewsShare)));
  std::ranges::partial_sort(others, others.begin() + static_cast<std::ptrdiff_t>(wanted));
  for (std::size_t i = 0; i < wanted; ++i)
    state.gossip.push_back(describe(*others[i].second, step));
}

// What we tell `to` of our shard, which must fit what we tell of our role. None: nothing, for our
// primary says nothing itself, and others have made up an id for it that we do not know.
NodeId shard_told(const Node& to, const State& state) {
  const Node& me = state.self();
  const Node* primary = state.find(state.told.primary);
  if (!primary) return me.shard.is_none() ? me.id : me.shard;
  const bool is_known = !state.leader_of(*primary).shard.is_none();
  return is_known || to.is_ours ? state.shard_of(*primary) : NodeId();
}

Marks marks_for(const Node* to, const Step& step) {
  const State& state = step.state;
  if (!to) return {.watches = state.settings.watches};
  const Node* its_primary = state.find(to->primary);
  // A voter disowns a primary for a while after an early vote against it. We never disown our own
  // primary for that reason, because it counts our answer as that of a deputy, not of a voter.
  const bool is_disowned = step.real < to->disowned_until && to->id != state.self().primary;
  return {.watches = state.settings.watches,
          .suspects = state.suspects_primary,
          .has_vanished = its_primary && its_primary->vanishing.has_vanished(),
          .disowns = !to->is_voter() || is_disowned,
          .is_deputy = step.real < to->appointed_until,
          .has_restarted = step.real < state.comeback_until,
          .is_behind = state.self().marks.is_behind};
}

void connect(Node& node, Step& step) {
  node.link = ++step.state.last_link;
  node.linked_at = step.now;
  node.pings.clear();
  step.state.links.emplace(node.link, node.id);
  if (!node.waiting_since) node.waiting_since = step.now;
  step.out.push_back(Connect{{node.link}, node.address});
}

// An error that this link has already had explains the silence better.
void note_timeout(Node& node, Step& step) {
  if (!node.link_error.is_set() || node.judged_link != node.link)
    note_link_error(node, node.is_connected ? kReplyTimedOut : kConnectTimedOut, step);
}

void judge_silence(Node& node, Step& step) {
  const Duration timeout = step.state.settings.node_timeout;
  const Duration patience = std::min<Duration>(timeout / 2, kAnswerTime);
  const bool is_silent = node.waiting_since && step.now - *node.waiting_since > patience &&
                         step.real - node.heard_at > timeout;
  if (!is_silent || step.is_late || node.has(kSilent | kFailed)) return;
  node.set(kSilent, true);
  if (!node.link_error.is_set() && !node.has(kNoAddress)) note_timeout(node, step);
  step.state.gossip.push_back(describe(node, step));
  ping_replicas(node, step);  // they need the news first
  judge_failure(node, step);
}

// Its replicas count the reports, or, if none of them is a server of ours, the first voter that is.
void tell_end(const Node& ended, Step& step) {
  ping_replicas(ended, step);
  Node* first_voter = nullptr;
  for (auto& [id, node] : step.state.nodes) {
    const bool counts = (node.is_ours || id == step.state.id) && node.is_working();
    if (counts && node.primary == ended.id) return;
    if (counts && node.is_voter() && id != ended.id && !first_voter) first_voter = &node;
  }
  if (first_voter) ping(*first_voter, step);
}

void judge_end(Node& node, Step& step) {
  if (!node.is_voter() || node.has(kFailed) || !has_ended(node, step.now)) return;
  std::vector<NodeId>& ended = step.state.ended;
  if (std::ranges::find(ended, node.id) == ended.end()) ended.push_back(node.id);
  if (step.now - node.end_told_at >= kEndPause) {
    node.end_told_at = step.now;
    step.log(Level::verbose,
             fmt::format("Node {} refuses connections: its process has ended.", node.label()));
    tell_end(node, step);
  }
  judge_failure(node, step);
}

void forget_link(Node& node, Step& step) {
  step.state.links.erase(node.link);
  node.link = 0;
  node.is_connected = false;
  if (!node.waiting_since) node.waiting_since = step.now;
}

void forget_break(Node& node) {
  node.has_broken = node.has_hung_up = false;
  node.refusals.end();
}

// Connecting may also hang. Messages on the link that the other node opened do not count as
// answers. When all nodes make their TLS handshakes at once, giving these up early only adds more.
bool is_stuck(const Node& node, const Step& step) {
  constexpr Duration kTlsHandshakeTime = 5s;
  if (node.link == 0 || !node.waiting_since) return false;
  Duration patience = step.state.settings.node_timeout / 2;
  if (*node.waiting_since <= node.linked_at && step.state.self().address.tls_port != 0)
    patience = std::max(patience, kTlsHandshakeTime);
  return step.now - std::max(*node.waiting_since, node.linked_at) > patience;
}

void miss_address(Node& node, Step& step) {
  if (!node.waiting_since) node.waiting_since = step.now;
  judge_silence(node, step);
  believe_failure(node, step);
}

// A ping is due when a node's last answer is older than `shortest`, and it is sent at the latest
// when that answer is older than `longest`.
struct PingPauses {
  Duration shortest, longest;
};

PingPauses ping_pauses(const State& state) {
  const Duration timeout = state.settings.node_timeout, wanted = state.settings.ping_pause;
  const Duration shortest = wanted > 0ms ? std::min(wanted, timeout / 3) : timeout / 3;
  // A node that does not serve yet may be waiting for the answers of a majority.
  if (wanted > 0ms || !state.is_ok) return {shortest, shortest};
  return {shortest, std::max(shortest, timeout - kPingReserve)};
}

// Each tick sends just enough pings to reach all nodes within the longest pause, and at least one.
// The answers are then spread evenly over that pause, so half of them are always recent.
void ping_due(std::vector<Node*> due, Duration longest, Step& step) {
  const auto others = static_cast<int>(step.state.nodes.size() - 1);
  auto left = (others * kTickLength + longest - Duration{1}) / longest;
  std::ranges::stable_sort(due, {}, &Node::answered_at);
  for (Node* node : due)
    if (left-- > 0 || step.real - node->answered_at > longest) ping(*node, step);
}

}  // namespace

void keep_links(Step& step) {
  const PingPauses pauses = ping_pauses(step.state);
  std::vector<Node*> due;
  choose_gossip(step);
  step.state.ended.clear();
  for (auto& [id, node] : step.state.nodes) {
    if (id == step.state.id) continue;
    if (node.has(kNoAddress)) {
      miss_address(node, step);
      continue;
    }
    if (is_stuck(node, step)) {
      note_timeout(node, step);
      drop_link(node, step);
    }
    if (node.link == 0 && step.now - node.linked_at >= kReconnectPause) connect(node, step);
    if (node.is_connected && !node.waiting_since && step.real - node.answered_at > pauses.shortest)
      due.push_back(&node);
    if (node.has(kHandshake)) continue;
    judge_silence(node, step);
    judge_end(node, step);
    believe_failure(node, step);
  }
  ping_due(std::move(due), pauses.longest, step);
}

void on_connected(std::uint64_t link, Step& step) {
  const auto found = step.state.links.find(link);
  if (found == step.state.links.end()) return;
  Node& node = step.state.nodes.at(found->second);
  node.is_connected = true;
  node.vanishing.end();
  ping(node, step);
}

void on_closed(const Closed& event, Step& step) {
  if (event.link.is_inbound) {
    for (auto& [id, node] : step.state.nodes) {
      if (node.its_link != event.link.number) continue;
      node.its_link = 0;
      node.has_hung_up |= !event.is_reset;
    }
    return;
  }
  const auto found = step.state.links.find(event.link.number);
  if (found == step.state.links.end()) return;
  Node& node = step.state.nodes.at(found->second);
  const bool breaks = node.is_connected;
  // If a link that has worked ends, the next attempt shows the cause.
  if (node.judged_link != node.link)
    note_link_error(node, breaks ? closed_before_reply(event.error) : event.error, step);
  forget_link(node, step);
  if (breaks) {
    node.has_hung_up |= !event.is_reset;
    node.has_broken = true;
    node.refusals.add(step.now);
    step.state.urgent_until = step.now + kUrgent;
    if (step.now - node.linked_at >= kReconnectPause) connect(node, step);
  } else if (event.is_refused && node.has_broken) {
    node.refusals.add(node.linked_at);
    judge_end(node, step);
  } else {
    node.refusals.end();
  }
}

void on_unreadable(const Unreadable& event, Step& step) {
  const auto found = step.state.links.find(event.link.number);
  if (event.link.is_inbound || found == step.state.links.end()) return;
  note_link_error(step.state.nodes.at(found->second), event.error, step);
}

void note_link_error(Node& node, Bytes cause, Step& step) {
  node.judged_link = node.link;
  if (node.link_error.set(cause, step.real))
    step.log(Level::warning,
             fmt::format("The link to the cluster bus at {}:{} fails: {}", node.address.host,
                         node.address.bus_port, node.link_error.cause()));
}

void drop_link(Node& node, Step& step) {
  if (node.link == 0) return;
  step.out.push_back(Disconnect{{node.link}});
  forget_link(node, step);
  forget_break(node);
}

void replace_link(Node& node, Step& step) {
  drop_link(node, step);
  node.has_broken = true;
  connect(node, step);
}

void on_unacknowledged(const Unacknowledged& event, Step& step) {
  const auto found = step.state.links.find(event.link.number);
  if (found == step.state.links.end()) return;
  Node& node = step.state.nodes.at(found->second);
  node.is_connected ? node.vanishing.report(event.length, step.now)
                    : node.vanishing.report_attempt(event.length);
}

void ping_replicas(const Node& primary, Step& step) {
  for (auto& [id, other] : step.state.nodes)
    if (other.primary == primary.id) ping(other, step);
}

void beat(Node& node, Step& step) {
  if (step.real - node.pinged_at >= kBeatPause) ping(node, step);
}

void ping(Node& node, Step& step) {
  if (!node.is_connected) return;  // one that is not sent would count as unanswered
  const MessageType type = node.has(kMeet) ? MessageType::meet : MessageType::ping;
  node.set(kMeet, false);
  node.pings.push_back(step.real);
  node.pinged_at = step.real;
  if (!node.waiting_since) node.waiting_since = step.now;
  step.send(node, gossip(type, &node, step));
}

Message gossip(MessageType type, const Node* to, Step& step) {
  State& state = step.state;
  // The beats within a shard would use up the mentions of news that other shards have not heard.
  if (!to || !(to->deputy_until || to->marks.is_deputy)) state.is_gossip_told = true;
  Gossip body{.entries = state.gossip, .labels = {.hostname = state.settings.labels.hostname}};
  if (to && to->has(kExtensions)) {
    body.labels = state.settings.labels;
    body.has_our_numbers = to->is_ours;
    if (!to->is_ours && !to->reads_client_ipv4) body.labels.client_ipv4.clear();
    body.shard = shard_told(*to, state);
    for (const auto& [id, until] : state.banned)
      if (until - step.now >= 1s)
        body.forgotten.push_back({id, static_cast<std::uint64_t>((until - step.now) / 1s)});
    if (to->is_ours) {
      body.priority = state.settings.priority;
      body.feeder = step.self().feeder;
      if (!to->primary.is_none() && to->primary == step.self().primary)
        body.copy = state.data.told_copy();
      body.ended = state.ended;
      if (state.data.lag) body.floor = state.data.lag->floor;
      if (to->floor) body.receivers_floor = static_cast<std::uint64_t>(to->floor->offset);
      if (state.data.saved && state.told.primary.is_none())
        body.unsaved = state.told.slots.without(*state.data.saved);
      if (to->primary == state.id) {
        body.open_slots = state.told.open_slots;
        body.left = state.data.left;
      }
    }
  }
  Message message = step.message(type);
  message.body = std::move(body);
  message.header.marks = marks_for(to, step);
  return message;
}

bool on_answer(Node& node, Step& step) {
  const bool is_new = !node.pings.empty() && node.pings.front() > node.shown_at;
  if (!node.pings.empty()) {
    node.answered_at = std::max(node.answered_at, node.pings.front());
    node.pings.erase(node.pings.begin());
  }
  node.waiting_since.reset();
  forget_break(node);  // not when connected: a process that ends may still take connections
  if (!node.pings.empty()) node.waiting_since = step.now;
  node.judged_link = node.link;
  if (node.link_error.clear())
    step.log(Level::notice, fmt::format("The link to the cluster bus at {}:{} works again.",
                                        node.address.host, node.address.bus_port));
  if (node.has(kSilent)) node.note_change(step.now);
  node.set(kSilent, false);
  if (node.has(kFailed)) judge_recovery(node, step);
  return is_new;
}

}  // namespace banyan::cluster
