#include "data/vectors/linker.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::vectors {
namespace {

// Of equal vectors, the same one always comes first. All the others link to it, and so does the
// rest of the graph. A walk that begins among them therefore finds its way out.
void sort_nearest_first(std::vector<Neighbour>& all) {
  std::ranges::sort(all, {},
                    [](const Neighbour& each) { return std::pair(each.estimate, each.node); });
}

}  // namespace

std::vector<NodeId> Linker::links_of(NodeId node, unsigned level) const {
  std::vector<NodeId> links;
  links.reserve(nodes.capacity(level) + 1);
  nodes.for_each_link(node, level, [&](NodeId other) { links.push_back(other); });
  return links;
}

void Linker::set_links(NodeId node, unsigned level, const std::vector<NodeId>& links) {
  const std::span<Link> list = nodes.list(node, level);
  CHECK(links.size() <= list.size());
  if (level == 0) {
    for (const NodeId other : links) ++nodes.head(other).incoming;
    nodes.for_each_link(node, 0, [&](NodeId other) {
      if (--nodes.head(other).incoming == 0) orphans_.push_back(other);
    });
  }
  for (std::size_t i = 0; i < list.size(); ++i)
    list[i].store(i < links.size() ? links[i] : kNoNode, std::memory_order_release);
}

// Sorts the nodes in `others` by their estimated distance from `node`, the nearest first. Dead
// nodes and `node` itself are left out.
std::vector<Neighbour> Linker::rank(NodeId node, const std::vector<NodeId>& others) {
  for (const NodeId other : others) nodes.prefetch_code(nodes.code(other));
  nodes.coder().unpack(nodes.code(node), centre_);
  std::vector<Neighbour> ranked;
  for (const NodeId other : others)
    if (other != node && nodes.is_live(other))
      ranked.push_back({nodes.coder().estimate(centre_, nodes.code(other)), other});
  sort_nearest_first(ranked);
  return ranked;
}

// A candidate is left out if a chosen node is nearer to it than the centre is, so that the links
// point in different directions. Of equal vectors, only one is chosen.
void Linker::choose(const std::vector<Neighbour>& ranked, std::size_t count,
                    std::vector<NodeId>& chosen) {
  std::size_t unpacked = 0;
  chosen_targets_.resize(nodes.capacity(0));
  for (auto each = ranked.begin(); each != ranked.end() && chosen.size() < count; ++each) {
    bool is_covered = false;
    for (std::size_t i = 0; i < chosen.size() && !is_covered; ++i) {
      if (i == unpacked) nodes.coder().unpack(nodes.code(chosen[i]), chosen_targets_[unpacked++]);
      is_covered =
          nodes.head(chosen[i]).fingerprint == nodes.head(each->node).fingerprint ||
          nodes.coder().estimate(chosen_targets_[i], nodes.code(each->node)) < each->estimate;
    }
    if (!is_covered) chosen.push_back(each->node);
  }
}

void Linker::add_link(NodeId from, unsigned level, NodeId to) {
  std::vector<NodeId> links = links_of(from, level);
  if (std::ranges::count(links, to) > 0) return;
  if (links.size() < nodes.capacity(level)) {
    nodes.head(to).incoming += level == 0 ? 1 : 0;
    return nodes.list(from, level)[links.size()].store(to, std::memory_order_release);
  }
  links.push_back(to);
  const std::vector<Neighbour> ranked = rank(from, links);
  links.clear();
  choose(ranked, nodes.capacity(level), links);
  set_links(from, level, links);
}

// The node gets all its own links before any link leads to it, or a search could end there.
void Linker::find_links(NodeId node) {
  const NodeId first = entry.load();
  if (first == kNoNode) return entry.store(node);
  nodes.coder().unpack(nodes.code(node), target_);
  const unsigned top = std::min(nodes.head(node).level, nodes.head(first).level);
  Walk walk(nodes, target_);
  Neighbour start = walk.descend(first, top);
  const Admit is_other = [node](NodeId each) { return each != node; };
  std::vector<Neighbour> found;
  std::vector<NodeId> links;
  for (unsigned level = top + 1; level-- > 0;) {
    (void)walk.search(start, level, width, is_other, found);
    // A node that has lost its links would keep the search to itself.
    if (found.empty() && start.node != first)
      (void)walk.search(walk.descend(first, nodes.head(first).level), level, width, is_other,
                        found);
    sort_nearest_first(found);
    if (!found.empty()) start = found.front();
    links.clear();
    choose(found, nodes.capacity(level), links);
    set_links(node, level, links);
  }
  for (unsigned level = 0; level <= top; ++level)
    for (const NodeId other : links_of(node, level)) add_link(other, level, node);
  if (found.empty() || nodes.head(node).level > nodes.head(first).level) entry.store(node);
  orphans_.push_back(node);
  if (entry.load() != first) orphans_.push_back(first);
}

void Linker::link(NodeId node) {
  if (nodes.is_live(node)) find_links(node);
  adopt_orphans();
}

// The nearest node that has room links to the orphan. If none has, the nearest one gives up a link
// that is not the last to its target, or that the orphan can continue. The walk begins at the
// entry, since a node that is reached only through the orphan would be of no use.
void Linker::adopt_orphans() {
  std::vector<Neighbour> found;
  for (const NodeId orphan : std::exchange(orphans_, {})) {
    if (nodes.head(orphan).incoming != 0 || !nodes.is_live(orphan) || entry.load() == kNoNode)
      continue;
    nodes.coder().unpack(nodes.code(orphan), target_);
    Walk walk(nodes, target_);
    (void)walk.search(walk.descend(entry.load(), 0), 0, nodes.capacity(0), {}, found);
    std::erase_if(found, [orphan](const Neighbour& each) { return each.node == orphan; });
    // The first of equal vectors needs its room for the ways out, so it comes last here.
    std::ranges::sort(found, {},
                      [](const Neighbour& each) { return std::pair(each.estimate, ~each.node); });
    const auto roomy = std::ranges::find_if(
        found, [&](const Neighbour& each) { return nodes.list(each.node, 0).back() == kNoNode; });
    if (roomy != found.end()) add_link(roomy->node, 0, orphan);
    for (auto each = found.begin(); each != found.end() && nodes.head(orphan).incoming == 0;
         ++each) {
      std::vector<NodeId> links = links_of(each->node, 0);
      NodeId& richest =
          *std::ranges::max_element(links.begin() + 1, links.end(), {},
                                    [&](NodeId other) { return nodes.head(other).incoming; });
      if (nodes.list(orphan, 0).back() == kNoNode) add_link(orphan, 0, richest);
      if (nodes.head(richest).incoming < 2) continue;
      richest = orphan;
      set_links(each->node, 0, links);
    }
  }
}

// The neighbours of the doomed nodes take their places. Returns false if the list is unchanged.
bool Linker::repair(NodeId node, unsigned level) {
  bool is_affected = false;
  nodes.for_each_link(node, level, [&](NodeId other) { is_affected |= is_doomed[other]; });
  if (!is_affected) return false;
  std::vector<NodeId> links = links_of(node, level), beyond;
  const std::size_t count = links.size();
  for (const NodeId other : links)
    if (is_doomed[other] && nodes.is_live(node))
      nodes.for_each_link(other, level, [&](NodeId each) { beyond.push_back(each); });
  std::erase_if(links, [this](NodeId other) { return is_doomed[other]; });
  std::ranges::sort(beyond);
  beyond.erase(std::unique(beyond.begin(), beyond.end()), beyond.end());
  const std::vector<Neighbour> ranked = rank(node, beyond);
  choose(ranked, count, links);
  for (auto each = ranked.begin(); each != ranked.end() && 2 * links.size() < count; ++each)
    if (std::ranges::count(links, each->node) == 0) links.push_back(each->node);
  set_links(node, level, links);
  if (links.empty() && level == 0 && nodes.is_live(node)) find_links(node);
  return true;
}

void Linker::replace_doomed_entry() {
  if (entry.load() != kNoNode && !is_doomed[entry.load()]) return;
  NodeId best = kNoNode;
  for (NodeId node = 0; node < is_linked.size(); ++node)
    if (is_linked[node] && !is_doomed[node] && nodes.list(node, 0).front() != kNoNode &&
        (best == kNoNode || nodes.head(node).level > nodes.head(best).level))
      best = node;
  entry.store(best);
}

NodeId Linker::sweep(NodeId next, std::int64_t work) {
  constexpr std::int64_t kWorkOfRepair = 100;
  if (next == 0) replace_doomed_entry();
  for (; next < is_linked.size() && work > 0; ++next) {
    if (!is_linked[next] || is_doomed[next]) continue;
    for (unsigned level = 0; level <= nodes.head(next).level; ++level)
      work -= repair(next, level) ? kWorkOfRepair : 1;
  }
  const bool is_complete = next >= is_linked.size();
  for (NodeId node = 0; is_complete && node < is_doomed.size(); ++node)
    if (is_doomed[node]) set_links(node, 0, {});
  adopt_orphans();
  return is_complete ? kNoNode : next;
}

void Linker::free_buffers() {
  target_ = Target();
  centre_ = Target();
  chosen_targets_ = std::vector<Target>();
}

std::vector<NodeId> Linker::restore(const SavedLists& lists, std::span<const NodeId> claimants) {
  std::vector<bool> is_weak(is_linked.size()), is_reached(is_linked.size());
  NodeId best = kNoNode;
  lists([&](NodeId node, unsigned level, const std::vector<NodeId>& links, std::size_t lost) {
    set_links(node, level, links);
    if (level != 0) return;
    is_weak[node] = 2 * lost > links.size();
    if (!links.empty() && (best == kNoNode || nodes.head(node).level > nodes.head(best).level))
      best = node;
  });
  std::vector<NodeId> queue;
  const auto reach = [&](NodeId node) {
    if (!is_reached[node]) queue.push_back(node);
    is_reached[node] = true;
  };
  if (best != kNoNode) reach(best);
  for (std::size_t i = 0; i < queue.size(); ++i) nodes.for_each_link(queue[i], 0, reach);
  std::vector<NodeId> weak;
  for (const NodeId node : claimants) {
    if (is_weak[node] || !is_reached[node]) weak.push_back(node);
  }
  entry.store(best);
  return weak;
}

}  // namespace banyan::vectors
