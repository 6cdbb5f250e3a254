#include "data/vectors/linker.h"

#include <algorithm>

#include "base/check.h"

namespace banyan::vectors {
namespace {

constexpr std::int64_t kWorkOfRepair = 200, kWorkOfLinking = 2000;

}  // namespace

void Linker::know(NodeId node) {
  if (node >= is_known_.size()) {
    is_known_.resize(nodes_.limit());
    is_doomed_.resize(nodes_.limit());
  }
  if (!is_known_[node]) reach(node);
  is_known_[node] = true;
}

void Linker::forget(NodeId node) { is_known_[node] = is_doomed_[node] = false; }

void Linker::forget_all() {
  entry.store(kNoNode);
  phase_ = Phase::none;
  is_known_ = is_doomed_ = is_reached_ = std::vector<bool>();
  orphans_ = doomed_ = to_follow_ = std::vector<NodeId>();
}

std::vector<NodeId> Linker::links_of(NodeId node, unsigned level) const {
  std::vector<NodeId> links;
  links.reserve(nodes_.capacity(level) + 1);
  nodes_.for_each_link(node, level, [&](NodeId other) { links.push_back(other); });
  return links;
}

void Linker::uncount_links(NodeId node) {
  nodes_.for_each_link(node, 0, [&](NodeId other) {
    if (--nodes_.head(other).incoming == 0) orphans_.push_back(other);
  });
}

void Linker::set_links(NodeId node, unsigned level, const std::vector<NodeId>& links) {
  const std::span<Link> list = nodes_.list(node, level);
  CHECK(links.size() <= list.size());
  if (level == 0) {
    for (const NodeId other : links) ++nodes_.head(other).incoming;
    uncount_links(node);
  }
  for (std::size_t i = 0; i < list.size(); ++i)
    list[i].store(i < links.size() ? links[i] : kNoNode, std::memory_order_release);
}

void Linker::aim(Target& target, NodeId node, bool is_product) const {
  nodes_.coder().unpack(nodes_.code(node), target);
  target.is_product = is_product;
}

// Fills the list `chosen`, the nearest candidates first. One is left out if a chosen node is nearer
// to it than the centre is, so that the links point in different directions.
//
// Of equal vectors only one is chosen, and always the same. All the others link to it, and so does
// the rest of the graph. A walk that begins among them therefore finds its way out.
void Linker::choose(std::vector<Neighbour> candidates, bool is_product, unsigned level,
                    std::vector<NodeId>& chosen) {
  std::ranges::sort(candidates, {},
                    [](const Neighbour& each) { return std::pair(each.estimate, each.node); });
  std::size_t unpacked = 0;
  chosen_targets_.resize(nodes_.capacity(0));
  for (const auto [estimate, node] : candidates) {
    if (chosen.size() == nodes_.capacity(level)) return;
    bool is_covered = false;
    for (std::size_t i = 0; i < chosen.size() && !is_covered; ++i) {
      if (i == unpacked) aim(chosen_targets_[unpacked++], chosen[i], is_product);
      is_covered = nodes_.head(chosen[i]).fingerprint == nodes_.head(node).fingerprint ||
                   nodes_.coder().estimate(chosen_targets_[i], nodes_.code(node)) < estimate;
    }
    if (!is_covered) chosen.push_back(node);
  }
}

// Dead nodes and `node` itself are left out.
void Linker::choose_among(NodeId node, const std::vector<NodeId>& others, unsigned level,
                          std::vector<NodeId>& chosen) {
  for (const NodeId other : others) nodes_.prefetch_code(nodes_.code(other));
  for (const bool is_product : {true, false}) {
    if (is_product && !uses_products()) continue;
    aim(centre_, node, is_product);
    std::vector<Neighbour> candidates;
    candidates.reserve(others.size());
    for (const NodeId other : others)
      if (other != node && nodes_.is_live(other))
        candidates.push_back({nodes_.coder().estimate(centre_, nodes_.code(other)), other});
    choose(std::move(candidates), is_product, level, chosen);
  }
}

void Linker::add_link(NodeId from, unsigned level, NodeId to) {
  std::vector<NodeId> links = links_of(from, level);
  if (std::ranges::count(links, to) > 0) return;
  if (links.size() < nodes_.capacity(level)) {
    nodes_.head(to).incoming += level == 0 ? 1 : 0;
    return nodes_.list(from, level)[links.size()].store(to, std::memory_order_release);
  }
  links.push_back(to);
  std::vector<NodeId> chosen;
  choose_among(from, links, level, chosen);
  set_links(from, level, chosen);
}

// Returns the nearest other nodes on each level that both the node and the entry have.
std::vector<std::vector<Neighbour>> Linker::search_around(NodeId node, bool is_product,
                                                          std::size_t its_width,
                                                          const Admit& admit) {
  aim(target_, node, is_product);
  Walk walk(nodes_, target_);
  walk.enter(entry.load());
  std::vector<std::vector<Neighbour>> found(std::min(nodes_.head(node).level + 1, walk.level()));
  while (walk.level() != 0) {
    walk.go_down({walk.level() > found.size() ? Walk::width_above(its_width) : its_width},
                 [node, &admit](NodeId each) { return each != node && (!admit || admit(each)); });
    (void)walk.advance();
    if (walk.level() < found.size()) found[walk.level()] = walk.found();
  }
  return found;
}

// The node gets all its own links before any link leads to it, or a search could end there.
void Linker::find_links(NodeId node, const Admit& admit) {
  const NodeId first = entry.load();
  if (first == kNoNode) return entry.store(node);
  std::vector<std::vector<Neighbour>> by_product;
  if (uses_products()) by_product = search_around(node, true, width, admit);
  auto by_distance = search_around(node, false, uses_products() ? width / 4 + 1 : width, admit);
  for (unsigned level = 0; level < by_distance.size(); ++level) {
    std::vector<NodeId> links;
    if (uses_products()) choose(std::move(by_product[level]), true, level, links);
    choose(std::move(by_distance[level]), false, level, links);
    set_links(node, level, links);
  }
  for (unsigned level = 0; level < by_distance.size(); ++level)
    for (const NodeId other : links_of(node, level)) add_link(other, level, node);
  const bool is_alone = nodes_.list(node, 0).front() == kNoNode;
  if (is_alone || nodes_.head(node).level > nodes_.head(first).level) entry.store(node);
  orphans_.push_back(node);
  if (entry.load() != first) orphans_.push_back(first);
}

void Linker::link(NodeId node) {
  if (nodes_.is_live(node)) find_links(node);
  adopt_orphans();
}

// The nearest node that has room links to the orphan. If none has, the nearest one gives up a link
// that is not the last to its target, or that the orphan can continue. The walk begins at the
// entry, since a node that is reached only through the orphan would be of no use. For that reason
// it also avoids equal vectors on the upper levels, for those are often each other's adopters.
void Linker::adopt(NodeId orphan, const Admit& admit) {
  const auto is_admitted = [&](NodeId each) { return !admit || admit(each); };
  aim(target_, orphan, false);
  Walk walk(nodes_, target_);
  for (walk.enter(entry.load()); walk.level() > 1; (void)walk.advance())
    walk.go_down({1}, [&](NodeId each) {
      return nodes_.head(each).fingerprint != nodes_.head(orphan).fingerprint && is_admitted(each);
    });
  walk.go_down({nodes_.capacity(0)},
               [&](NodeId each) { return each != orphan && is_admitted(each); });
  (void)walk.advance();
  std::vector<Neighbour> found = walk.found();
  // The first of equal vectors needs its room for the ways out, so it comes last here.
  std::ranges::sort(found, {},
                    [](const Neighbour& each) { return std::pair(each.estimate, ~each.node); });
  const auto roomy = std::ranges::find_if(
      found, [&](const Neighbour& each) { return nodes_.list(each.node, 0).back() == kNoNode; });
  if (roomy != found.end()) return add_link(roomy->node, 0, orphan);
  for (const Neighbour& each : found) {
    std::vector<NodeId> links = links_of(each.node, 0);
    if (std::ranges::count(links, orphan) != 0) return;
    NodeId& richest =
        *std::ranges::max_element(links.begin() + 1, links.end(), {},
                                  [&](NodeId other) { return nodes_.head(other).incoming; });
    if (nodes_.is_live(richest)) {
      if (nodes_.list(orphan, 0).back() == kNoNode) add_link(orphan, 0, richest);
      if (nodes_.head(richest).incoming < 2) continue;
    }
    richest = orphan;
    return set_links(each.node, 0, links);
  }
}

void Linker::adopt_orphans() {
  for (const NodeId orphan : std::exchange(orphans_, {}))
    if (knows(orphan) && nodes_.head(orphan).incoming == 0 && nodes_.is_live(orphan) &&
        entry.load() != kNoNode)
      adopt(orphan);
}

void Linker::free_buffers() {
  target_ = Target();
  centre_ = Target();
  chosen_targets_ = std::vector<Target>();
}

void Linker::consider_as_entry(NodeId node, NodeId& best) const {
  if (nodes_.list(node, 0).front() != kNoNode &&
      (best == kNoNode || nodes_.head(node).level > nodes_.head(best).level))
    best = node;
}

std::vector<NodeId> Linker::restore(const SavedLists& lists) {
  std::vector<NodeId> weak;
  NodeId best = entry.load();
  lists([&](NodeId node, unsigned level, const std::vector<NodeId>& links, std::size_t lost) {
    set_links(node, level, links);
    if (level != 0) return;
    if (2 * lost > links.size()) weak.push_back(node);
    consider_as_entry(node, best);
  });
  entry.store(best);
  begin_audit();
  return weak;
}

void Linker::restore_link(NodeId from, unsigned level, NodeId to) {
  for (Link& link : nodes_.list(from, level)) {
    const NodeId present = link.load(std::memory_order_relaxed);
    if (present == to) return;
    if (present != kNoNode) continue;
    link.store(to, std::memory_order_release);
    nodes_.head(to).incoming += level == 0 ? 1 : 0;
    NodeId best = entry.load(std::memory_order_relaxed);
    consider_as_entry(from, best);
    return entry.store(best, std::memory_order_release);
  }
}

// A sweep is followed by an audit anyway.
void Linker::end_restoring() {
  if (phase_ == Phase::none || phase_ == Phase::auditing) begin_audit();
}

void Linker::begin_sweep(std::vector<NodeId> doomed) {
  CHECK(!is_tidying() && doomed_.empty());
  doomed_ = std::move(doomed);
  for (const NodeId node : doomed_) is_doomed_[node] = true;
  phase_ = Phase::repairing;
  next_ = 0;
  next_entry_ = kNoNode;
}

// Adds a link to the first live node behind the doomed one, if there is room. choose() would
// usually leave out a link to another cluster, although it may be the only one. On the lowest
// level, a link to any of the first nodes there is enough.
void Linker::bridge(NodeId node, unsigned level, NodeId doomed, std::vector<NodeId>& links) const {
  constexpr std::size_t kPassedMax = 32;
  std::vector<NodeId> passed{doomed}, behind;
  for (std::size_t i = 0; i < passed.size() && behind.empty(); ++i)
    nodes_.for_each_link(passed[i], level, [&](NodeId each) {
      if (each == node) return;
      if (nodes_.is_live(each)) return behind.push_back(each);
      if (passed.size() < kPassedMax && !std::ranges::count(passed, each)) passed.push_back(each);
    });
  const auto is_linked = [&](NodeId each) { return std::ranges::count(links, each) != 0; };
  if (std::erase_if(behind, is_linked) != 0 && level == 0) return;
  if (!behind.empty() && links.size() < nodes_.capacity(level)) links.push_back(behind.front());
}

// The neighbours of the doomed nodes take their places, and link back. They can be more than those,
// because the doomed nodes have made other links unnecessary. Returns the work.
std::int64_t Linker::repair(NodeId node, unsigned level) {
  bool is_affected = false;
  nodes_.for_each_link(node, level, [&](NodeId other) { is_affected |= is_doomed_[other]; });
  if (!is_affected) return 1;
  std::vector<NodeId> links, lost, beyond;
  for (const NodeId other : links_of(node, level))
    (is_doomed_[other] ? lost : links).push_back(other);
  if (!nodes_.is_live(node)) return set_links(node, level, links), 1;
  for (const NodeId other : lost)
    nodes_.for_each_link(other, level, [&](NodeId each) { beyond.push_back(each); });
  std::ranges::sort(beyond);
  beyond.erase(std::unique(beyond.begin(), beyond.end()), beyond.end());
  const std::size_t kept = links.size();
  choose_among(node, beyond, level, links);
  for (const NodeId other : lost) bridge(node, level, other, links);
  set_links(node, level, links);
  for (const NodeId other : std::span(links).subspan(kept)) add_link(other, level, node);
  if (!links.empty() || level != 0) return kWorkOfRepair;
  find_links(node);
  return kWorkOfLinking;
}

std::int64_t Linker::repair_next() {
  std::int64_t work = 1;
  if (next_ == is_known_.size()) {
    if (entry.load() == kNoNode || is_doomed_[entry.load()]) entry.store(next_entry_);
    phase_ = Phase::uncounting;
    next_ = 0;
  } else if (const NodeId node = next_++; is_known_[node] && !is_doomed_[node]) {
    for (unsigned level = 0; level <= nodes_.head(node).level; ++level) work += repair(node, level);
    consider_as_entry(node, next_entry_);
  }
  return work;
}

// The links themselves stay, because a search may still be passing through the node.
std::int64_t Linker::uncount_next() {
  next_ < doomed_.size() ? uncount_links(doomed_[next_++]) : begin_audit();
  return 8;
}

std::vector<NodeId> Linker::take_swept() {
  if (phase_ == Phase::repairing || phase_ == Phase::uncounting) return {};
  return std::exchange(doomed_, {});
}

void Linker::begin_audit() {
  phase_ = Phase::auditing;
  next_ = 0;
  is_reached_.assign(is_known_.size(), false);
  to_follow_.clear();
  if (entry.load() != kNoNode) reach(entry.load());
}

// Nodes that are newer than the audit need none.
void Linker::reach(NodeId node) {
  if (node >= is_reached_.size() || is_reached_[node]) return;
  is_reached_[node] = true;
  to_follow_.push_back(node);
}

void Linker::follow_next() {
  const NodeId node = to_follow_.back();
  to_follow_.pop_back();
  nodes_.for_each_link(node, 0, [this](NodeId other) { reach(other); });
}

void Linker::add_unreached(std::vector<NodeId>& nodes) {
  while (!to_follow_.empty()) follow_next();
  for (NodeId node = 0; node < is_reached_.size(); ++node)
    if (is_known_[node] && !is_reached_[node]) nodes.push_back(node);
}

// Only reached nodes serve as new neighbours. The nearest ones are often cut off as well.
std::int64_t Linker::audit_next() {
  if (!to_follow_.empty()) return follow_next(), 2;
  if (next_ == is_reached_.size()) {
    phase_ = Phase::none;
    is_reached_ = std::vector<bool>();
    to_follow_ = std::vector<NodeId>();
    return 0;
  }
  const NodeId node = next_++;
  if (is_reached_[node] || !is_known_[node] || !nodes_.is_live(node)) return 1;
  const Admit is_reached = [this](NodeId each) {
    return each >= is_reached_.size() || is_reached_[each];
  };
  find_links(node, is_reached);
  const auto links_back = [&](NodeId other) {
    return std::ranges::count(links_of(other, 0), node);
  };
  if (std::ranges::none_of(links_of(node, 0), links_back)) adopt(node, is_reached);
  reach(node);
  return kWorkOfLinking;
}

void Linker::tidy(std::int64_t work) {
  while (work > 0 && is_tidying())
    work -= phase_ == Phase::repairing    ? repair_next()
            : phase_ == Phase::uncounting ? uncount_next()
                                          : audit_next();
  adopt_orphans();
}

}  // namespace banyan::vectors
