// Linker: makes and repairs the links of a graph. It is the only code that writes them.
//
// Vocabulary   A *sweep* visits all nodes, and replaces their links to *doomed* ones, which can
//              then be freed. An *audit* follows the links from the entry, and links the nodes anew
//              that it does not reach. One follows each sweep, and each load of saved links. An
//              *orphan* is a live node to which no link of the lowest level leads, so that no
//              search would find it.
// How it works Links are chosen by the Euclidean distance, which gives every node neighbours that
//              link back to it. With the inner product, a node gets its first links by that
//              measure. They lead to the few long vectors that are the best for most queries.
// Invariants   No new link leads to a node that was dead when the call began.
// Threads      One at a time, beside searches and beside the owner of the graph, which may add
//              nodes and mark them as dead.
#pragma once

#include <vector>

#include "data/vectors/saved_graph.h"
#include "data/vectors/walk.h"

namespace banyan::vectors {

class Linker {
 public:
  Linker(const Nodes& nodes, std::size_t its_width) : width(its_width), nodes_(nodes) {}

  // The owner calls these between the other calls. A node is known from before it is first linked.
  void know(NodeId node);
  bool knows(NodeId node) const { return node < is_known_.size() && is_known_[node]; }
  void forget(NodeId node);
  void forget_all();

  // The node may have links already.
  void link(NodeId node);
  // Gives nodes their saved links, and begins an audit. Returns those that have lost too many.
  using SavedLists = std::function<void(const SavedGraph::Visit&)>;
  std::vector<NodeId> restore(const SavedLists& lists);
  // Gives a node one of its saved links, unless its list is full.
  void restore_link(NodeId from, unsigned level, NodeId to);
  void end_restoring();
  // Appends all nodes that this audit cannot reach, without waiting for tidy().
  void add_unreached(std::vector<NodeId>& nodes);

  // Requires: !is_tidying().
  void begin_sweep(std::vector<NodeId> doomed);
  // Whether a sweep or an audit is under way.
  bool is_tidying() const { return phase_ != Phase::none; }
  // Continues it, until it has spent `work`. Reading a list of links costs 1.
  void tidy(std::int64_t work);
  // Returns the doomed nodes, once no link leads to them any more.
  std::vector<NodeId> take_swept();
  void free_buffers();

  std::size_t width;                    // the candidates from which links are chosen
  std::atomic<NodeId> entry = kNoNode;  // where searches begin

 private:
  enum class Phase : std::uint8_t { none, repairing, uncounting, auditing };

  void set_links(NodeId node, unsigned level, const std::vector<NodeId>& links);
  void uncount_links(NodeId node);
  std::vector<NodeId> links_of(NodeId node, unsigned level) const;
  bool uses_products() const { return nodes_.coder().space().metric == Metric::inner_product; }
  void aim(Target& target, NodeId node, bool is_product) const;
  void choose(std::vector<Neighbour> candidates, bool is_product, unsigned level,
              std::vector<NodeId>& chosen);
  void choose_among(NodeId node, const std::vector<NodeId>& others, unsigned level,
                    std::vector<NodeId>& chosen);
  void add_link(NodeId from, unsigned level, NodeId to);
  std::vector<std::vector<Neighbour>> search_around(NodeId node, bool is_product,
                                                    std::size_t its_width, const Admit& admit);
  void find_links(NodeId node, const Admit& admit = {});
  void adopt(NodeId orphan, const Admit& admit = {});
  void adopt_orphans();
  void consider_as_entry(NodeId node, NodeId& best) const;
  void bridge(NodeId node, unsigned level, NodeId doomed, std::vector<NodeId>& links) const;
  std::int64_t repair(NodeId node, unsigned level);
  std::int64_t repair_next();
  std::int64_t uncount_next();
  void begin_audit();
  void reach(NodeId node);
  void follow_next();
  std::int64_t audit_next();

  const Nodes& nodes_;
  std::vector<bool> is_known_, is_doomed_;
  std::vector<NodeId> orphans_;  // perhaps
  Target target_, centre_;
  std::vector<Target> chosen_targets_;

  Phase phase_ = Phase::none;
  NodeId next_ = 0;  // the node at which the phase continues, or its place in `doomed_`
  std::vector<NodeId> doomed_;
  NodeId next_entry_ = kNoNode;  // the best that the sweep has seen
  std::vector<bool> is_reached_;
  std::vector<NodeId> to_follow_;  // reached nodes whose links the audit has not read yet
};

}  // namespace banyan::vectors
