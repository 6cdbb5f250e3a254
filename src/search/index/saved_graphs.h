// The graphs of one database as a snapshot carries them, in auxiliary fields after the keys.
//
// Layout    A field has the names of the index and of the vector field (base/packing.h), followed by
//           a piece of the graph (data/vectors/saved_graph.h).
// Threads   None. GraphWriter takes the mutex of the indexes itself.
// Failure   None. A field that cannot be read is left out.
#pragma once

#include <map>

#include "data/vectors/graph.h"

namespace banyan::search {

class Indexes;

class SavedGraphs {
 public:
  void add(Bytes saved_field);
  // Returns null if there is no such graph.
  std::shared_ptr<vectors::SavedGraph> find(Bytes index, Bytes field) const;

 private:
  std::map<std::pair<std::string, std::string>, std::shared_ptr<vectors::SavedGraph>> graphs_;
};

// The indexes may change between two calls.
class GraphWriter {
 public:
  // Returns an empty string after the last field.
  std::string next_field(const Indexes& indexes);

 private:
  std::string index_;  // the present one, or the first that may follow
  std::size_t field_ = 0;
  vectors::Graph::Saving saving_;
};

}  // namespace banyan::search
