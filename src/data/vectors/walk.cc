#include "data/vectors/walk.h"

#include <algorithm>

namespace banyan::vectors {

void Walk::forget_visits(std::size_t slots) {
  visited_.assign(slots, kNoNode);
  visits_ = 0;
}

// The table has room for the links of one node.
[[gnu::always_inline]] inline bool Walk::is_first_visit(NodeId node) {
  const std::size_t mask = visited_.size() - 1;
  for (std::size_t at = node * 0x9e3779b97f4a7c15 >> 32;; ++at) {
    NodeId& slot = visited_[at & mask];
    if (slot == node) return false;
    if (slot != kNoNode) continue;
    slot = node;
    ++visits_;
    return true;
  }
}

// Most of the time goes into waiting for the codes, so several are fetched ahead.
template <class Take>
void Walk::estimate_unvisited(NodeId node, unsigned level, const Take& take) {
  constexpr std::size_t kFetchedAhead = 2;
  if (3 * (visits_ + nodes_.capacity(0)) > visited_.size()) {
    const std::vector<NodeId> before = std::move(visited_);
    forget_visits(std::bit_ceil(4 * (visits_ + nodes_.capacity(0))));
    for (const NodeId each : before)
      if (each != kNoNode) (void)is_first_visit(each);
  }
  next_.clear();
  nodes_.for_each_link(node, level, [&](NodeId other) {
    if (!is_first_visit(other)) return;
    const char* const code = nodes_.code(other);
    next_.size() < kFetchedAhead ? nodes_.prefetch_code(code) : prefetch_line(code);
    next_.emplace_back(other, code);
  });
  estimates_ += next_.size();
  for (std::size_t i = 0; i < next_.size(); ++i) {
    if (i + kFetchedAhead < next_.size()) nodes_.prefetch_code(next_[i + kFetchedAhead].second);
    take(Neighbour{nodes_.coder().estimate(target_, next_[i].second), next_[i].first});
  }
}

Neighbour Walk::descend(NodeId entry, unsigned level) {
  next_.reserve(nodes_.capacity(0));
  forget_visits(512);
  Neighbour best{nodes_.coder().estimate(target_, nodes_.code(entry)), entry};
  for (unsigned above = nodes_.head(entry).level; above > level; --above)
    for (NodeId from = kNoNode; std::exchange(from, best.node) != best.node;)
      estimate_unvisited(from, above,
                         [&](const Neighbour& other) { best = std::min(best, other); });
  return best;
}

bool Walk::search(Neighbour start, unsigned level, std::size_t width, const Admit& admit,
                  std::vector<Neighbour>& found) {
  const auto is_farther = [](const Neighbour& a, const Neighbour& b) { return b < a; };
  forget_visits(std::bit_ceil(std::clamp<std::size_t>(32 * width, 1024, 8192)));
  found.clear();
  frontier_.clear();
  frontier_.reserve(128);
  const auto take = [&](const Neighbour& each) {
    if (found.size() == width && !(each < found.front())) return;
    prefetch_line(nodes_.start(each.node));
    frontier_.push_back(each);
    std::push_heap(frontier_.begin(), frontier_.end(), is_farther);
    if (!nodes_.is_live(each.node) || (admit && !admit(each.node))) return;
    if (found.size() == width) {
      std::pop_heap(found.begin(), found.end());
      found.pop_back();
    }
    found.push_back(each);
    std::push_heap(found.begin(), found.end());
  };
  (void)is_first_visit(start.node);
  take(start);
  while (!frontier_.empty() && !(found.size() == width && found.front() < frontier_.front())) {
    if (estimates_ > budget_) return false;
    const NodeId nearest = frontier_.front().node;
    std::pop_heap(frontier_.begin(), frontier_.end(), is_farther);
    frontier_.pop_back();
    estimate_unvisited(nearest, level, take);
  }
  return true;
}

}  // namespace banyan::vectors
