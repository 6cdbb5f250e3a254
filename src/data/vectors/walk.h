// Walk: finds the nodes of a graph that are nearest to a target, by following links. The method is
// HNSW (Yu. Malkov and D. Yashunin, 2016).
//
// Vocabulary   The *width* is the number of the best nodes so far that the walk keeps. It ends when
//              it has followed the links of all of them. A node that is not *admitted* is passed
//              through, but is not among the results.
// Threads      None. The links may change meanwhile (nodes.h).
#pragma once

#include <functional>
#include <vector>

#include "data/vectors/nodes.h"

namespace banyan::vectors {

using Admit = std::function<bool(NodeId node)>;

struct Breadth {
  std::size_t width;
  // So many of the nodes are wanted in the end. The walk widens itself while their codes are too
  // coarse to tell them from the nodes that it leaves out.
  std::size_t count = 0;
};

class Walk {
 public:
  Walk(const Nodes& nodes, const Target& target) : nodes_(nodes), target_(target) {}

  // Goes down from the entry of the graph, and begins to search the lowest level.
  void begin(NodeId entry, Breadth breadth, Admit admit = {});
  // These two do the same level by level. The first puts the walk above the entry's highest level.
  // The second begins to search the next lower one, from the nodes that have been found.
  void enter(NodeId entry);
  void go_down(Breadth breadth, Admit admit = {});
  // The width for the levels that only lead to a search of this width.
  static std::size_t width_above(std::size_t width);
  // Returns true when the search of the level is complete, and false as soon as estimates() exceeds
  // `budget`. It can then be continued.
  bool advance(std::size_t budget = SIZE_MAX);
  // Must be called before a walk continues, if nodes may have been erased meanwhile. found() can
  // still name those.
  void forget_removed();

  const std::vector<Neighbour>& found() const { return found_; }  // in no order
  std::size_t estimates() const { return estimates_; }
  unsigned level() const { return level_; }
  std::size_t width() const { return breadth_.width; }

 private:
  bool is_first_visit(NodeId node);
  void forget_visits(std::size_t slots);
  void estimate_unvisited(NodeId node);
  void take(const Neighbour& each);
  void keep(const Neighbour& each);
  bool widen();

  const Nodes& nodes_;
  const Target& target_;
  unsigned level_ = 0;
  Breadth breadth_{1};
  std::size_t width_max_ = 1;
  double deviations_of_doubt_ = 0;  // estimates that are closer than this cannot be told apart
  Admit admit_;
  std::size_t estimates_ = 0, visits_ = 0;
  std::vector<NodeId> visited_;  // a hash table
  std::vector<std::pair<NodeId, const char*>> next_;
  std::vector<Neighbour> found_, frontier_;  // heaps
  std::vector<Neighbour> starts_;            // of the level
  // A wider walk resumes with the nodes that were too far, and those that better ones displaced.
  std::vector<Neighbour> passed_over_, displaced_;
};

}  // namespace banyan::vectors
