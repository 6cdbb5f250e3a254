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

class Walk {
 public:
  // The walk gives up after `budget` estimates.
  Walk(const Nodes& nodes, const Target& target, std::size_t budget = SIZE_MAX)
      : nodes_(nodes), target_(target), budget_(budget) {}

  // Returns the node at which a search of this level should begin.
  Neighbour descend(NodeId entry, unsigned level);
  // Fills `found` with the best nodes, in no order. Returns false if it has given up.
  bool search(Neighbour start, unsigned level, std::size_t width, const Admit& admit,
              std::vector<Neighbour>& found);

 private:
  bool is_first_visit(NodeId node);
  void forget_visits(std::size_t slots);
  template <class Take>
  void estimate_unvisited(NodeId node, unsigned level, const Take& take);

  const Nodes& nodes_;
  const Target& target_;
  const std::size_t budget_;
  std::size_t estimates_ = 0, visits_ = 0;
  std::vector<NodeId> visited_;  // a hash table
  std::vector<std::pair<NodeId, const char*>> next_;
  std::vector<Neighbour> frontier_;
};

}  // namespace banyan::vectors
