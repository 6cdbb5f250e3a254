#include "protocols/cluster/search.h"

#include <algorithm>

#include "protocols/cluster/links.h"
#include "protocols/cluster/members.h"

namespace banyan::cluster {
namespace {

constexpr Duration kSearchAfter = 1s;  // without an answer; also the shortest pause
constexpr Duration kSearchMax = 5s;    // the length of one search, and the longest pause

bool is_lost(const Node& node, const Step& step) {
  return node.waiting_since && step.now - *node.waiting_since >= kSearchAfter &&
         step.real - node.heard_at >= kSearchAfter && !node.has(kHandshake) &&
         (!node.is_connected || node.has(kSilent | kFailed));
}

void begin_search(Node& node, Step& step) {
  Address address = node.address;
  if (!node.labels.hostname.empty()) {
    address.host = node.labels.hostname;
  } else if (!node.has(kNoAddress)) {
    return;
  }
  if (address.host.empty() || address.bus_port == 0) return;
  node.search_link = ++step.state.last_link;
  node.searched_at = step.now;
  step.state.searches.emplace(node.search_link, node.id);
  step.out.push_back(Connect{{node.search_link}, std::move(address)});
}

bool is_search(LinkId link, const State& state) {
  return !link.is_inbound && state.searches.contains(link.number);
}

// Returns the member that was searched for, unless it was forgotten meanwhile.
Node* end_search(std::uint64_t link, State& state) {
  Node* node = state.find(state.searches.extract(link).mapped());
  if (node && node->search_link == link) node->search_link = 0;
  return node;
}

}  // namespace

void keep_searching(Step& step) {
  State& state = step.state;
  std::vector<std::uint64_t> overdue;
  for (const auto& [link, id] : state.searches)
    if (const Node* node = state.find(id); !node || step.now - node->searched_at >= kSearchMax)
      overdue.push_back(link);
  for (const std::uint64_t link : overdue) {
    end_search(link, state);
    step.out.push_back(Disconnect{{link}});
  }
  for (auto& [id, node] : state.nodes) {
    if (node.search_link != 0 || !is_lost(node, step)) continue;
    const Duration pause =
        std::clamp<Duration>((step.now - *node.waiting_since) / 8, kSearchAfter, kSearchMax);
    if (step.now - node.searched_at >= pause) begin_search(node, step);
  }
}

bool on_search_event(const Connected& event, Step& step) {
  if (!is_search(event.link, step.state)) return false;
  step.out.push_back(
      Send{event.link, std::make_shared<const Message>(gossip(MessageType::ping, nullptr, step))});
  return true;
}

bool on_search_event(const Closed& event, Step& step) {
  if (!is_search(event.link, step.state)) return false;
  end_search(event.link.number, step.state);
  return true;
}

bool on_search_event(const Received& event, Step& step) {
  if (!is_search(event.link, step.state)) return false;
  Node* node = end_search(event.link.number, step.state);
  step.out.push_back(Disconnect{event.link});
  const Header& header = event.message->header;
  if (node && header.sender == node->id && is_lost(*node, step))
    update_address(*node, header, event.peer_host, step);
  return true;
}

}  // namespace banyan::cluster
