#include "data/vectors/walk.h"

#include <algorithm>

namespace banyan::vectors {
namespace {

constexpr auto kIsFarther = [](const Neighbour& a, const Neighbour& b) { return b < a; };
constexpr std::size_t kWideningMax = 16;

}  // namespace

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

[[gnu::always_inline]] inline void Walk::keep(const Neighbour& each) {
  if (found_.size() == breadth_.width) {
    if (breadth_.count != 0) displaced_.push_back(found_.front());
    std::pop_heap(found_.begin(), found_.end());
    found_.pop_back();
  }
  found_.push_back(each);
  std::push_heap(found_.begin(), found_.end());
}

[[gnu::always_inline]] inline void Walk::take(const Neighbour& each) {
  if (found_.size() == breadth_.width && !(each < found_.front())) {
    if (breadth_.count != 0) passed_over_.push_back(each);
    return;
  }
  prefetch_line(nodes_.start(each.node));
  frontier_.push_back(each);
  std::push_heap(frontier_.begin(), frontier_.end(), kIsFarther);
  if (nodes_.is_live(each.node) && (!admit_ || admit_(each.node))) keep(each);
}

// Most of the time goes into waiting for the codes, so several are fetched ahead.
void Walk::estimate_unvisited(NodeId node) {
  constexpr std::size_t kFetchedAhead = 2;
  if (3 * (visits_ + nodes_.capacity(0)) > visited_.size()) {
    const std::vector<NodeId> before = std::move(visited_);
    forget_visits(std::bit_ceil(4 * (visits_ + nodes_.capacity(0))));
    for (const NodeId each : before)
      if (each != kNoNode) (void)is_first_visit(each);
  }
  next_.clear();
  nodes_.for_each_link(node, level_, [&](NodeId other) {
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

// With only the best node, a walk often ends in the wrong one of many separate clusters, which it
// cannot leave on the lowest level if the cluster is larger than the width.
std::size_t Walk::width_above(std::size_t width) {
  return std::clamp<std::size_t>(width / 6, 2, 16);
}

void Walk::enter(NodeId entry) {
  next_.reserve(nodes_.capacity(0));
  frontier_.reserve(128);
  found_.assign(1, {nodes_.coder().estimate(target_, nodes_.code(entry)), entry});
  level_ = nodes_.head(entry).level + 1;
}

void Walk::begin(NodeId entry, Breadth breadth, Admit admit) {
  for (enter(entry); level_ > 1; (void)advance()) go_down({width_above(breadth.width)});
  go_down(breadth, std::move(admit));
}

void Walk::go_down(Breadth breadth, Admit admit) {
  --level_;
  if (!found_.empty()) starts_.swap(found_);
  // What was too far on the level above is too far for an equal width.
  if (level_ == 0 || visited_.empty() || breadth.width != breadth_.width)
    forget_visits(std::bit_ceil(
        std::max(2 * starts_.size(), std::clamp<std::size_t>(32 * breadth.width, 512, 8192))));
  breadth_ = breadth;
  width_max_ = kWideningMax * breadth.width;
  // A client that asks for very few further candidates prefers speed.
  deviations_of_doubt_ = std::min(3.0, 0.3 * static_cast<double>(breadth.width - breadth.count));
  admit_ = std::move(admit);
  if (breadth.count != 0) {
    passed_over_.reserve(512);
    displaced_.reserve(128);
  }
  frontier_.clear();
  found_.clear();
  found_.reserve(std::min<std::size_t>(breadth.width, 256));
  for (const Neighbour& each : starts_) {
    (void)is_first_visit(each.node);
    take(each);
  }
}

bool Walk::advance(std::size_t budget) {
  do {
    while (!frontier_.empty() &&
           !(found_.size() == breadth_.width && found_.front() < frontier_.front())) {
      if (estimates_ > budget) return false;
      const NodeId nearest = frontier_.front().node;
      std::pop_heap(frontier_.begin(), frontier_.end(), kIsFarther);
      frontier_.pop_back();
      estimate_unvisited(nearest);
    }
  } while (widen());
  return true;
}

// Returns false if the walk is wide enough.
bool Walk::widen() {
  if (breadth_.count == 0 || breadth_.count > found_.size() || found_.size() < breadth_.width ||
      breadth_.width >= width_max_)
    return false;
  const Neighbour worst = found_.front();
  if (!nodes_.contains(worst.node)) return false;
  const double doubt = deviations_of_doubt_ *
                       nodes_.coder().deviation(target_, nodes_.code(worst.node), worst.estimate);
  const auto is_certain = [&](const Neighbour& each) {
    return each.estimate + doubt <= worst.estimate;
  };
  if (std::cmp_greater_equal(std::ranges::count_if(found_, is_certain), breadth_.count))
    return false;
  breadth_.width += breadth_.width / 4 + 1;
  // The displaced nodes have been admitted, and have been in the frontier.
  for (const Neighbour& each : std::exchange(displaced_, {}))
    found_.size() < breadth_.width || each < found_.front() ? keep(each)
                                                            : displaced_.push_back(each);
  for (const Neighbour& each : std::exchange(passed_over_, {})) take(each);
  return true;
}

// The links of a dead node may lead to nodes that have been erased.
void Walk::forget_removed() {
  const auto is_removed = [this](const Neighbour& each) {
    return !nodes_.contains(each.node) || !nodes_.is_live(each.node);
  };
  std::erase_if(passed_over_, is_removed);
  if (std::erase_if(frontier_, is_removed) != 0)
    std::make_heap(frontier_.begin(), frontier_.end(), kIsFarther);
}

}  // namespace banyan::vectors
