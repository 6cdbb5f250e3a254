// Finds the elements of a vector set that are most similar to a vector.
//
// How it works  The graph proposes candidates, which are ranked by their exact distances. If a
//               filter rejects so many that the walk becomes expensive, all elements are compared
//               instead.
// Threads       The thread that holds the lock of the entry's partition.
#pragma once

#include "data/vector_sets/vector_set.h"

namespace banyan::vector_sets {

struct Likeness {
  std::size_t count = 10;
  std::size_t width = 100;
  bool compares_all = false;
  std::function<bool(const Element&)> accepts = {};
  // With `accepts`, a search ends after about so many nodes with what it has found. 0 is no limit.
  std::size_t effort = 0;
};

struct Match {
  float distance;
  const Element* element;
  bool operator<(const Match& other) const {
    return distance != other.distance ? distance < other.distance
                                      : element->name() < other.element->name();
  }
};

// `vector` is a stored one. The best match comes first.
std::vector<Match> find_similar(const VectorSet& set, Bytes vector, const Likeness& wanted);

}  // namespace banyan::vector_sets
