#include "data/vector_sets/similar.h"

#include <algorithm>

namespace banyan::vector_sets {
namespace {

// Returns nullopt if all elements should be compared.
std::optional<std::vector<const Element*>> candidates_for(const VectorSet& set, Bytes vector,
                                                          const Likeness& wanted) {
  const std::size_t width = std::max(wanted.width, wanted.count);
  if (wanted.compares_all || set.size() / 4 <= width) return std::nullopt;
  const vectors::Nodes& nodes = set.graph().nodes();
  std::vector<const Element*> candidates;
  const vectors::Admit admit = [&](NodeId node) {
    const Element& element = set.at(nodes.owner(node));
    return wanted.accepts(element) && (candidates.push_back(&element), true);
  };
  const std::size_t of_scan = set.size() / 4;
  const bool is_limited = wanted.effort != 0 && wanted.effort < of_scan / set.form().links;
  const std::size_t budget = is_limited ? wanted.effort * set.form().links : of_scan;
  const auto found =
      set.graph().search(nodes.coder().target_of(set.form().in_space(vector)), width,
                         wanted.accepts ? admit : nullptr, wanted.accepts ? budget : SIZE_MAX);
  if (!found) return is_limited ? std::optional(std::move(candidates)) : std::nullopt;
  // A walk that ends early has met a part of the graph with no way out.
  if (found->size() < wanted.count && !is_limited) return std::nullopt;
  candidates.clear();
  for (const vectors::Neighbour& each : *found)
    candidates.push_back(&set.at(nodes.owner(each.node)));
  return candidates;
}

}  // namespace

std::vector<Match> find_similar(const VectorSet& set, Bytes vector, const Likeness& wanted) {
  const auto candidates = candidates_for(set, vector, wanted);
  const std::size_t count = candidates ? candidates->size() : set.size();
  const auto element_at = [&](std::size_t i) { return candidates ? (*candidates)[i] : &set.at(i); };
  constexpr std::size_t kFetchedAhead = 4, kFetchedBytes = 512;
  std::vector<Match> best;  // a heap with the worst on top
  for (std::size_t i = 0; i < count; ++i) {
    for (std::size_t at = 0; at < kFetchedBytes && i + kFetchedAhead < count; at += 64)
      prefetch_line(element_at(i + kFetchedAhead), at);
    const Match match{set.form().distance(vector, element_at(i)->vector()), element_at(i)};
    if (best.size() == wanted.count && !(match < best.front())) continue;
    if (!candidates && wanted.accepts && !wanted.accepts(*match.element)) continue;
    if (best.size() == wanted.count) {
      std::pop_heap(best.begin(), best.end());
      best.pop_back();
    }
    best.push_back(match);
    std::push_heap(best.begin(), best.end());
  }
  std::sort_heap(best.begin(), best.end());
  return best;
}

}  // namespace banyan::vector_sets
