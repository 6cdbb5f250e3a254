#include "data/vector_sets/similar.h"

#include <algorithm>
#include <cmath>

namespace banyan::vector_sets {
namespace {

// The candidates are gathered in one slice. With more than these, all elements are compared.
constexpr std::size_t kCandidatesMax = 16384;
constexpr std::int64_t kWorkOfVisit = 50;

std::int64_t work_of_reading(std::size_t bytes) {
  return kWorkOfVisit + static_cast<std::int64_t>(bytes / 8);
}

// Returns an estimate beyond which no node can be among the best `count`. The margin covers the
// errors of two codes, and that a stored vector is normalised before it is rounded.
double farthest_of_use(const vectors::Nodes& nodes, const vectors::Target& target,
                       std::vector<vectors::Neighbour> found, std::size_t count) {
  constexpr double kDeviations = 5, kOfLength = 0.01;
  if (found.size() <= count) return INFINITY;
  const auto last = found.begin() + static_cast<std::ptrdiff_t>(count) - 1;
  std::nth_element(found.begin(), last, found.end());
  return last->estimate + kOfLength +
         kDeviations * nodes.coder().deviation(target, nodes.code(last->node), last->estimate);
}

}  // namespace

SimilarSearch::SimilarSearch(const VectorSet& set, std::string vector, Likeness wanted)
    : set_(set), vector_(std::move(vector)), wanted_(std::move(wanted)) {
  const vectors::Graph& graph = set_.graph();
  const std::size_t width = wanted_.count + wanted_.extra_width, of_scan = set_.size() / 4;
  if (wanted_.compares_all || width >= std::min(of_scan, kCandidatesMax) ||
      graph.entry() == vectors::kNoNode || !has_few_waiting())
    return;
  vectors::Admit admit;
  if (wanted_.accepts) {
    is_limited_ = wanted_.effort != 0 && wanted_.effort < of_scan / set.form().links;
    budget_ = is_limited_ ? wanted_.effort * set.form().links : of_scan;
    admit = [this](NodeId node) {
      const Element* const element = set_.unchanged_of(node);
      return element != nullptr && accepts(*element);
    };
  }
  candidates_.emplace().reserve(width);
  for (const NodeId node : graph.waiting()) propose(node);
  target_ = graph.nodes().coder().target_of(set.form().in_space(vector_));
  walk_.emplace(graph.nodes(), target_);
  walk_->begin(graph.entry(), {width, wanted_.count}, std::move(admit));
}

bool SimilarSearch::has_few_waiting() const {
  return set_.graph().waiting().size() < std::min(set_.size() / 4, kCandidatesMax);
}

bool SimilarSearch::accepts(const Element& element) {
  return !wanted_.accepts || wanted_.accepts(element, work_);
}

void SimilarSearch::propose(NodeId node) {
  if (const Element* const element = set_.unchanged_of(node)) candidates_->push_back(element);
}

void SimilarSearch::continue_walk() {
  if (set_.is_kept()) walk_->forget_removed();
  const std::int64_t work_of_estimate = work_of_reading(set_.graph().nodes().bytes_of_node());
  while (work_ > 0) {
    // A filter can take any time, so the walk then stops after each node.
    const std::size_t before = walk_->estimates();
    const bool is_complete = walk_->advance(before + (wanted_.accepts ? 0 : 256));
    work_ -= static_cast<std::int64_t>(walk_->estimates() - before) * work_of_estimate;
    if (is_complete || walk_->estimates() > budget_) return end_walk(is_complete);
  }
}

void SimilarSearch::end_walk(bool is_complete) {
  // A walk that ends early has met a part of the graph with no way out.
  bool suffices = is_limited_ || (is_complete && walk_->found().size() >= wanted_.count);
  // The set may have begun its graph anew, or may have lost much of it.
  if (set_.is_kept()) suffices &= has_few_waiting() && set_.former().size() < kCandidatesMax;
  if (suffices) {
    const bool may_repeat = !candidates_->empty() || set_.is_kept();
    // After a pause, the best nodes may be gone, or newer than the search.
    const double farthest = set_.is_kept() ? INFINITY
                                           : farthest_of_use(set_.graph().nodes(), target_,
                                                             walk_->found(), wanted_.count);
    for (const vectors::Neighbour& each : walk_->found())
      if (each.estimate <= farthest) propose(each.node);
    if (set_.is_kept()) {
      for (const NodeId node : set_.graph().waiting()) propose(node);
      for (const auto& [index, element] : set_.former()) candidates_->push_back(element);
    }
    if (may_repeat) {
      std::ranges::sort(*candidates_);
      candidates_->erase(std::ranges::unique(*candidates_).begin(), candidates_->end());
    }
  } else {
    candidates_.reset();
  }
  walk_.reset();
}

// The filter comes first only while it must be applied in any case.
void SimilarSearch::compare(const Element& element) {
  const bool is_full = best_.size() == wanted_.count;
  work_ -= kWorkOfVisit;
  if (!is_full && !accepts(element)) return;
  work_ -= work_of_reading(vector_.size());
  const Match match{set_.form().distance(vector_, element.vector()), &element};
  if (is_full) {
    if (!(match < best_.front()) || !accepts(element)) return;
    std::pop_heap(best_.begin(), best_.end());
    best_.pop_back();
  }
  best_.push_back(match);
  std::push_heap(best_.begin(), best_.end());
}

void SimilarSearch::continue_comparing() {
  constexpr std::size_t kFetchedAhead = 4, kFetchedBytes = 512;
  const std::size_t count = candidates_ ? candidates_->size() : set_.size();
  const auto element_at = [&](std::size_t i) {
    return candidates_ ? (*candidates_)[i] : &set_.at(i);
  };
  for (; compared_ < count && work_ > 0; ++compared_) {
    if (compared_ + kFetchedAhead < count) {
      const Element* const ahead = element_at(compared_ + kFetchedAhead);
      for (std::size_t at = 0; at < kFetchedBytes; at += 64) prefetch_line(ahead, at);
    }
    compare(*element_at(compared_));
  }
}

bool SimilarSearch::advance(std::int64_t work) {
  const std::unique_lock lock = set_.lock();
  work_ = work;
  if (walk_) continue_walk();
  if (work_ > 0) continue_comparing();
  for (; work_ > 0 && sorted_ < best_.size(); work_ -= 4 * kWorkOfVisit)
    std::pop_heap(best_.begin(), best_.end() - static_cast<std::ptrdiff_t>(sorted_++));
  if (work_ > 0) return true;
  set_.keep();
  return false;
}

std::vector<Match> find_similar(const VectorSet& set, Bytes vector, const Likeness& wanted) {
  SimilarSearch search(set, std::string(vector), wanted);
  (void)search.advance(INT64_MAX);
  return std::move(search.matches());
}

}  // namespace banyan::vector_sets
