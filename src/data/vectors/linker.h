// Linker: makes and repairs the links of a graph. It is the only code that writes them.
//
// Vocabulary   A *sweep* visits all nodes, and replaces their links to *doomed* ones, which can
//              then be freed. An *orphan* is a live node to which no link of the lowest level
//              leads, so that no search would find it.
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
  explicit Linker(const GraphOptions& options) : nodes(options), width(options.build_width) {}

  // The node may have links already.
  void link(NodeId node);
  // Gives the nodes their saved links. Returns those that need better ones.
  using SavedLists = std::function<void(const SavedGraph::Visit&)>;
  std::vector<NodeId> restore(const SavedLists& lists, std::span<const NodeId> claimants);
  // Continues the sweep at the node `next`, and stops when it has spent `work`. Reading a list of
  // links costs 1, and repairing one costs 100. Returns the node at which the next call must
  // continue, or kNoNode when the sweep is complete.
  NodeId sweep(NodeId next, std::int64_t work);
  void free_buffers();

  // These are set between two calls. The last two have a place for each number of a node.
  Nodes nodes;
  std::size_t width;  // the candidates from which links are chosen
  std::vector<bool> is_linked, is_doomed;
  std::atomic<NodeId> entry = kNoNode;  // where searches begin

 private:
  void set_links(NodeId node, unsigned level, const std::vector<NodeId>& links);
  std::vector<NodeId> links_of(NodeId node, unsigned level) const;
  std::vector<Neighbour> rank(NodeId node, const std::vector<NodeId>& others);
  void choose(const std::vector<Neighbour>& ranked, std::size_t count, std::vector<NodeId>& chosen);
  void add_link(NodeId from, unsigned level, NodeId to);
  void find_links(NodeId node);
  void adopt_orphans();
  bool repair(NodeId node, unsigned level);
  void replace_doomed_entry();

  std::vector<NodeId> orphans_;  // perhaps
  Target target_, centre_;
  std::vector<Target> chosen_targets_;
};

}  // namespace banyan::vectors
